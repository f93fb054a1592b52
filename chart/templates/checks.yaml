{{- /* Mistakes that the schema can't explain. This file makes no object. */}}
{{- $database := .Values.database }}
{{- $name := include "kumki.name" . }}
{{- if eq (toString .Values.enabled) "false" }}
{{- fail (printf "enabled = false: only a parent chart can leave this chart out; add \"condition: %s.enabled\" to its dependency" .Chart.Name) }}
{{- end }}
{{- /* The schema admits removed values, because Helm brings a release's stored ones into each upgrade. */}}
{{- if and .Release.IsInstall (not (kindIs "invalid" .Values.edition)) }}
{{- fail (printf "edition = %v: this chart has no editions, and every release gets the same defaults; remove it. On OpenShift, an existing release that runs with the IDs 999 needs keepUserIds=true" .Values.edition) }}
{{- end }}
{{- if and .Release.IsInstall (not (kindIs "invalid" .Values.etcd.closeOldPorts)) }}
{{- fail (printf "etcd.closeOldPorts = %v: this chart has no such value, because its etcd always requires a certificate; remove it" .Values.etcd.closeOldPorts) }}
{{- end }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,44}$" $name) }}
{{- fail (printf "%s %s can't be part of a Service's name; begin with a letter, and use at most 45 letters, digits and hyphens" (empty .Values.fullnameOverride | ternary "the release's name" "fullnameOverride =") $name) }}
{{- end }}
{{- if and .Values.standalone .Values.etcd.hosts }}
{{- fail "standalone = true: a single server uses no etcd; remove it or etcd.hosts" }}
{{- end }}
{{- $reserved := list "postgres" "kumki" "kumki_pooler" "kumki_exporter" "replicator" "authenticator" "anon" }}
{{- range $role, $settings := $database.roles }}
{{- if or (has $role $reserved) (eq $role $database.user) (hasPrefix "pg_" $role) }}
{{- fail (printf "database.roles.%s: the chart or PostgreSQL manages this role itself; choose another name" $role) }}
{{- end }}
{{- if and $.Values.cluster.standby_cluster (dig "login" true $settings) (not $settings.existingSecret) }}
{{- fail (printf "database.roles.%s: a standby cluster has the passwords of its source; set this role's existingSecret" $role) }}
{{- end }}
{{- if and (not (dig "login" true $settings)) (or $settings.existingSecret $settings.database) }}
{{- fail (printf "database.roles.%s: login = false, so it has no use for existingSecret and database; remove them" $role) }}
{{- end }}
{{- end }}
{{- range $other, $settings := $database.databases }}
{{- if has $other (list "postgres" "template0" "template1" $database.name) }}
{{- fail (printf "database.databases.%s: the chart or PostgreSQL manages this database itself; choose another name" $other) }}
{{- end }}
{{- if not (default dict $database.roles | keys | concat (list $database.user) | has ($settings.owner | default $database.user)) }}
{{- fail (printf "database.databases.%s.owner = %s: there is no such role; add it to database.roles" $other $settings.owner) }}
{{- end }}
{{- end }}
{{- if and (.Values.tls).existingSecret (or (.Values.tls).extraNames (.Values.tls).renewal) }}
{{- fail (printf "tls.existingSecret = %s: the chart doesn't issue this certificate; remove tls.extraNames and tls.renewal" .Values.tls.existingSecret) }}
{{- end }}
{{- if and .Values.cluster.standby_cluster $database.passwordRotation (not $database.existingSecret) }}
{{- fail "database.passwordRotation: a standby cluster has the passwords of its source; remove it" }}
{{- end }}
{{- if has $database.user $reserved }}
{{- fail (printf "database.user = %s: the chart uses this role itself; choose another name for the application's role" $database.user) }}
{{- end }}
{{- if has $database.name (list "postgres" "template0" "template1") }}
{{- fail (printf "database.name = %s: the application must not own this database; choose another name" $database.name) }}
{{- end }}
{{- if and $database.existingSecret (or $database.password $database.userPassword) }}
{{- fail (printf "database.existingSecret = %s: it holds all passwords; remove database.password and database.userPassword" $database.existingSecret) }}
{{- end }}
{{- if and $database.resetPassword (not (or $database.password $database.existingSecret)) }}
{{- fail "database.resetPassword = true: there is no new password; set database.password" }}
{{- end }}
{{- if and $database.autoUpgrade (not $database.version) }}
{{- fail "database.autoUpgrade = true: there is no target; set database.version" }}
{{- end }}
{{- if or (dig "postgresql" "parameters" "" .Values.cluster) (dig "bootstrap" "dcs" "" .Values.configuration) }}
{{- fail "the chart sets cluster.postgresql.parameters and configuration.bootstrap.dcs itself; use database.config and cluster" }}
{{- end }}
{{- range $key := list "certfile" "keyfile" }}
{{- if dig "restapi" $key "" $.Values.configuration }}
{{- fail (printf "configuration.restapi.%s: the members and Jobs verify the REST API with the chart's own CA; remove it" $key) }}
{{- end }}
{{- end }}
{{- $verifyClient := dig "restapi" "verify_client" "" .Values.configuration | default "none" | toString }}
{{- if ne $verifyClient "none" }}
{{- fail (printf "configuration.restapi.verify_client = %s: the chart's probes and Jobs have no client certificate; remove it" $verifyClient) }}
{{- end }}
{{- with .Values.walg }}
{{- if and .enabled (ne 1 (list .s3.bucket .gcs.bucket .azure.container | compact | len)) }}
{{- fail "walg.enabled = true: set exactly one of walg.s3.bucket, walg.gcs.bucket and walg.azure.container" }}
{{- end }}
{{- if and .enabled $.Values.withoutBackups }}
{{- fail "withoutBackups = true: walg.enabled turns backups on; remove one of them" }}
{{- end }}
{{- if and .enabled (not (include "kumki.hasCredentials" $)) }}
{{- fail "walg.enabled = true: without credentials, WAL would fill the volume; set walg.existingSecret, or a key type in walg.options" }}
{{- end }}
{{- end }}
{{- if and (not .Values.walg.enabled) (.Values.walg.verify | default dict | values | compact) }}
{{- fail "walg.verify: there are no backups to verify; set walg.enabled" }}
{{- end }}
{{- $from := .Values.fromBackup | default dict }}
{{- if values $from | compact }}
{{- if not (and $from.mode .Values.walg.enabled) }}
{{- fail "fromBackup needs a mode and a bucket; set fromBackup.mode and walg.enabled" }}
{{- end }}
{{- $own := get (include "kumki.repository" . | fromYaml) "repo1-path" }}
{{- if and (eq $from.mode "clone") (eq ($from.path | default $own) $own) (eq ($from.stanza | default $name) $name) }}
{{- fail (printf "fromBackup.mode = clone: its own backups in %s would go into its source; name the source in fromBackup.stanza and fromBackup.path, and not in walg.path" $own) }}
{{- end }}
{{- if and (eq $from.mode "recovery") (or $from.path $from.stanza) }}
{{- fail "fromBackup.mode = recovery: it continues its own backups; remove fromBackup.stanza and fromBackup.path, and use the lost release's name and walg.path" }}
{{- end }}
{{- end }}
{{- $store := include "kumki.store" . }}
{{- $members := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- if and .Release.IsUpgrade (not $members) }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
{{- $notes := .metadata.annotations | default dict }}
{{- if and (hasKey $notes "kumki.io/store") (eq (get $notes "meta.helm.sh/release-name") $.Release.Name) (eq (dig "kumki.io/alias" "kumki" $notes) $.Chart.Name) }}
{{- fail (printf "this release's cluster is named %s, and under the name %s it would start empty; set fullnameOverride = %[1]s" .metadata.name $name) }}
{{- end }}
{{- end }}
{{- end }}
{{- if and $members (ne (len $members.spec.volumeClaimTemplates) (empty (.Values.walPersistence).size | ternary 1 2)) }}
{{- fail "walPersistence.size: Kubernetes can't add a volume to a release, or remove one; restore the value, or see \"Add a WAL volume\" in docs/tasks/machines.md" }}
{{- end }}
{{- $before := $members | dig "metadata" "annotations" "kumki.io/store" $store }}
{{- if ne $before $store }}
{{- fail (printf "this release uses %s, and new pods with %s would start a second primary; restore standalone and etcd.hosts, or see \"Move to another etcd\" in docs/tasks/machines.md" $before $store) }}
{{- end }}
{{- $etcd := lookup "apps/v1" "StatefulSet" .Release.Namespace (print $name "-etcd") }}
{{- if and $etcd (eq $store "its own etcd") (ne "closed" (dig "metadata" "annotations" "kumki.io/old-ports" "" $etcd)) }}
{{- fail "this release's etcd admits every client on the ports 2379 and 2380; upgrade to the chart 0.7.0, then again with etcd.closeOldPorts=true, and then to this chart" }}
{{- end }}
{{- if and (include "kumki.onOpenShift" .) (not .Values.keepUserIds) }}
{{- range $running := list (list $members .Values) (list $etcd .Values.etcd) }}
{{- $used := dig "spec" "template" "spec" "securityContext" dict (first $running) }}
{{- $wanted := (last $running).podSecurityContext | default dict }}
{{- range $id := list "runAsUser" "runAsGroup" "fsGroup" }}
{{- if and (eq (get $used $id | int) 999) (eq (get $wanted $id | int) 999) }}
{{- fail (printf "keepUserIds = false: the files of %s have the owner 999, and OpenShift would start its pods as another user; set keepUserIds=true" (first $running).metadata.name) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- /* Without the key keepUserIds, the defaults are an earlier chart's, so the user may never have named this mode. */}}
{{- if and .Release.IsUpgrade .Values.pgbouncer.enabled (eq (toString .Values.pgbouncer.poolMode) "transaction") (not (hasKey .Values "keepUserIds")) }}
{{- if not (lookup "v1" "Service" .Release.Namespace (print $name "-pooler")) }}
{{- fail "pgbouncer.poolMode = transaction: --reuse-values may have taken this from an earlier chart, and some frameworks lose commits in this mode; upgrade with --reset-then-reuse-values" }}
{{- end }}
{{- end }}
