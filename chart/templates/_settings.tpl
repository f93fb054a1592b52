{{/* Turns the values into Kumki's settings and variables. */}}

{{- define "kumki.store" -}}
{{ if .Values.standalone }}no etcd{{ else if .Values.etcd.hosts }}an existing etcd{{ else }}its own etcd{{ end }}
{{- end }}

{{- define "kumki.replicas" -}}
{{ .Values.standalone | ternary 1 (int .Values.replicas) }}
{{- end }}

{{- define "kumki.secret" -}}
{{ .Values.database.existingSecret | default (print (include "kumki.name" .) "-passwords") }}
{{- end }}

{{/* The Secret that files/keys.sh makes. */}}
{{- define "kumki.keys" -}}
{{ include "kumki.name" . }}-generated-keys
{{- end }}

{{/* Empty under "helm template". A real cluster answers with a list, even before the namespace exists. */}}
{{- define "kumki.byHelm" -}}
{{ if lookup "apps/v1" "StatefulSet" .Release.Namespace "" }}true{{ end }}
{{- end }}

{{/* Those of all databases. */}}
{{- define "kumki.allExtensions" -}}
{{ include "kumki.extensionNames" .Values.extensions.enabled }}
{{- range .Values.database.databases }} {{ include "kumki.extensionNames" .extensions }}{{ end }}
{{- end }}

{{/* Takes a list or a text, and gives the names in SQL, separated by spaces. */}}
{{- define "kumki.extensionNames" -}}
{{- $names := list }}
{{- range join "," . | replace " " "," | splitList "," | compact }}
{{- $names = append $names (eq . "pgvector" | ternary "vector" .) }}
{{- end }}
{{- join " " $names }}
{{- end }}

{{- define "kumki.parameters" -}}
{{- $parameters := dict }}
{{- range $name, $value := .Values.database.config }}
{{- if not (kindIs "invalid" $value) }}{{ $_ := set $parameters $name $value }}{{ end }}
{{- end }}
{{- $extensions := include "kumki.allExtensions" . | splitList " " }}
{{- $libraries := list }}
{{- range list "citus" "timescaledb" "pg_stat_statements" "pg_stat_monitor" "pgaudit" "pg_cron" "pgsodium" }}
{{- if has . $extensions }}{{ $libraries = append $libraries . }}{{ end }}
{{- end }}
{{- with get $parameters "shared_preload_libraries" | nospace | splitList "," | concat $libraries | compact | uniq }}
{{- $_ := set $parameters "shared_preload_libraries" (join "," .) }}
{{- end }}
{{- if has "pg_cron" $extensions }}
{{- /* Its jobs have no password, so they need the socket. */}}
{{- $_ := merge $parameters (dict "cron.database_name" .Values.database.name "cron.host" "/var/run/postgresql") }}
{{- end }}
{{- toJson $parameters }}
{{- end }}

{{/* What the first start and the Jobs apply. A change of these replaces no pod. */}}
{{- define "kumki.contents" -}}
POSTGRES_DB: {{ quote .Values.database.name }}
PGDATABASE: {{ quote .Values.database.name }}
SETUP_EXTENSIONS: {{ include "kumki.extensionNames" .Values.extensions.enabled | quote }}
{{- range list "roles" "memberships" "databases" }}
SETUP_{{ upper . }}: {{ include (print "kumki." .) $ | trim | quote }}
{{- end }}
SETUP_OWNER: {{ quote .Values.database.user }}
SETUP_OWNER_PASSWORD_FILE: /etc/passwords/user-password
SETUP_POSTGRES_PASSWORD_FILE: /etc/passwords/postgres-password
{{- if .Values.postgrest.enabled }}
SETUP_POSTGREST_PASSWORD_FILE: /etc/passwords/postgrest-password
{{- end }}
{{- if not .Values.standalone }}
{{- $parameters := dict "postgresql" (dict "parameters" (include "kumki.parameters" . | fromJson)) }}
SETUP_DYNAMIC: {{ mergeOverwrite (deepCopy .Values.cluster) $parameters | toJson | quote }}
{{- end }}
{{- end }}

{{/* Variables for both the agent and kumkictl. */}}
{{- define "kumki.access" -}}
- {name: KUMKI_SCOPE, value: {{ quote (include "kumki.name" .) }}}
{{- if .Values.standalone }}
- {name: PATRONI_ENABLE, value: "false"}
{{- else }}
- {name: KUMKI_NAMESPACE, value: /kumki/{{ .Release.Namespace }}/}
{{- with .Values.etcd.hosts }}
- {name: KUMKI_ETCD3_HOSTS, value: {{ join "," . | quote }}}
{{- else }}
- name: KUMKI_ETCD3_HOSTS
  value: {{ printf "%[1]s-etcd-0.%[2]s,%[1]s-etcd-1.%[2]s,%[1]s-etcd-2.%[2]s" (include "kumki.name" .) (print .Release.Namespace ".svc:2389") | quote }}
- {name: KUMKI_ETCD3_PROTOCOL, value: https}
- {name: KUMKI_ETCD3_CACERT, value: /etc/kumki-keys/etcd-ca.crt}
- {name: KUMKI_ETCD3_CERT, value: /etc/kumki-keys/etcd.crt}
- {name: KUMKI_ETCD3_KEY, value: /etc/kumki-keys/etcd.key}
{{- end }}
{{- end }}
- {name: KUMKI_SUPERUSER_USERNAME, value: kumki}
- {name: KUMKI_SUPERUSER_PASSWORD_FILE, value: /etc/kumki-keys/agent-password}
- {name: KUMKI_RESTAPI_USERNAME, value: admin}
- {name: KUMKI_RESTAPI_PASSWORD_FILE, value: /etc/kumki-keys/rest-password}
{{- end }}

{{/* With --reuse-values, the value may be missing. */}}
{{- define "kumki.restHasTls" -}}
{{ if ne (toString (.Values.tls).rest) "false" }}true{{ end }}
{{- end }}

{{/*
How the agent and kumkictl verify a member. Members publish their pods' addresses, which no certificate can name.
Together with a certfile, "insecure" skips only the check of that name, and the chart's CA must still have signed the certificate.
It is also set without tls.rest, because the pods change one by one.
*/}}
{{- define "kumki.ctl" -}}
ctl: {cacert: /etc/kumki-keys/ca.crt, certfile: /etc/kumki-keys/server.crt, keyfile: /etc/kumki-keys/server.key, insecure: true}
{{- end }}

{{/* Takes the root and the name of a variable with an IP address. */}}
{{- define "kumki.host" -}}
{{ printf (eq (first .).Values.service.ipFamily "IPv6" | ternary "[$(%s)]" "$(%s)") (last .) }}
{{- end }}

{{/* A member's local configuration. Kubernetes expands its $(NAME). */}}
{{- define "kumki.configuration" -}}
{{- $host := include "kumki.host" (list . "POD_IP") }}
{{- $ipv6 := eq .Values.service.ipFamily "IPv6" }}
{{- $any := $ipv6 | ternary "[::]" "0.0.0.0" -}}
restapi:
  listen: "{{ $any }}:8008"
  connect_address: "{{ $host }}:8008"
  {{- if include "kumki.restHasTls" . }}
  certfile: /etc/kumki-keys/server.crt
  keyfile: /etc/kumki-keys/server.key
  {{- end }}
{{ include "kumki.ctl" . }}
postgresql: {listen: "{{ $ipv6 | ternary "*" $any }}:5432", connect_address: "{{ $host }}:5432"}
tags: {template: "@TEMPLATE@"}
{{- if not .Values.standalone }}
bootstrap: {dcs: "@DYNAMIC@"}
endpoint_slices:
  api_server: "{{ include "kumki.host" (list . "KUBERNETES_SERVICE_HOST") }}:$(KUBERNETES_SERVICE_PORT)"
  account_dir: /var/run/secrets/kubernetes.io/serviceaccount
  primary: {{ include "kumki.name" . }}-primary
  standbys: {{ include "kumki.name" . }}-standbys
  {{- if include "kumki.keepsEtcdSites" . }}
  etcd_selector: app.kubernetes.io/name=kumki,app.kubernetes.io/instance={{ include "kumki.name" . }},app.kubernetes.io/component=etcd
  {{- end }}
{{- end }}
{{- if .Values.pgbouncer.enabled }}
pgbouncer:
  enabled: true
  listen: "{{ $any }}:6432"
  {{- with .Values.pgbouncer.poolMode }}
  pool_mode: {{ . }}
  {{- end }}
  {{- with .Values.pgbouncer.maxClientConn }}
  max_client_conn: {{ int . }}
  {{- end }}
  {{- with .Values.pgbouncer.defaultPoolSize }}
  default_pool_size: {{ int . }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The options of pgBackRest. */}}
{{- define "kumki.repository" -}}
{{- with .Values.walg -}}
repo1-path: {{ .path | default (printf "/%s/%s" $.Release.Namespace (include "kumki.name" $)) | quote }}
{{- if .s3.bucket }}
repo1-type: s3
repo1-s3-bucket: {{ quote .s3.bucket }}
repo1-s3-region: {{ quote .s3.region }}
repo1-s3-endpoint: {{ .s3.endpoint | default (printf "s3.%s.amazonaws.com" .s3.region) | quote }}
repo1-s3-uri-style: {{ .s3.uriStyle }}
{{- else if .gcs.bucket }}
repo1-type: gcs
repo1-gcs-bucket: {{ quote .gcs.bucket }}
{{- else }}
repo1-type: azure
repo1-azure-container: {{ quote .azure.container }}
{{- end }}
{{- if .caSecret }}
repo1-storage-ca-file: /etc/backup-ca/ca.crt
{{- end }}
{{- end }}
{{- end }}

{{/* Not empty if pgBackRest gets a key, a key type, a repository host, or a file that may hold those. */}}
{{- define "kumki.hasCredentials" -}}
{{- $variables := list }}
{{- range .Values.env }}{{ $variables = append $variables .name }}{{ end }}
{{- range $option, $_ := .Values.walg.options }}
{{- $variables = append $variables (print "PGBACKREST_" (upper $option | replace "-" "_")) }}
{{- end }}
{{- range $variables }}{{ regexFind "^(PGBACKREST_(CONFIG|REPO1?_(HOST|TYPE|(S3|GCS|AZURE)_KEY))|KUMKI_BACKUP_CONFIG)" . }}{{ end }}
{{- range .Values.extraVolumeMounts }}{{ regexFind "^/etc/pgbackrest" .mountPath }}{{ end }}
{{- or .Values.walg.existingSecret (dig "backup" "config" "" .Values.configuration) }}
{{- end }}
