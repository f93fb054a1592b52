{{/* Members publish this checksum as a tag, which shows the Job that all pods have been replaced. */}}
{{- define "kumki.template" -}}
{{ include "kumki.member" . | sha256sum | trunc 8 }}
{{- end }}

{{/* The members' pod template. Every change of it replaces all pods. */}}
{{- define "kumki.member" -}}
{{- $member := list . "member" }}
{{- $certificate := include "kumki.certificate" . | fromYaml }}
{{- $scheme := include "kumki.restHasTls" . | empty | ternary "HTTP" "HTTPS" }}
{{- $backups := .Values.walg.enabled | ternary .Values.walg dict -}}
metadata: {{- include "kumki.podMetadata" $member | nindent 2 }}
spec:
  {{- include "kumki.pod" $member | nindent 2 }}
  {{- include "kumki.placement" $member | nindent 2 }}
  serviceAccountName: {{ include "kumki.name" . }}-member
  terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
  {{- if or (include "kumki.readsNodes" .) (include "kumki.growsVolumes" .) }}
  initContainers:
    {{- if include "kumki.readsNodes" . }}
    - {{- include "kumki.zoneReader" . | nindent 6 }}
    {{- end }}
    {{- if include "kumki.growsVolumes" . }}
    - {{- include "kumki.volumeGrower" . | nindent 6 }}
    {{- end }}
  {{- end }}
  containers:
    - name: kumki
      {{- include "kumki.container" $member | nindent 6 }}
      {{- if .Values.standalone }}
      args:
        - postgres
        {{- range $name, $value := include "kumki.parameters" . | fromJson }}
        - {{ include "kumki.literal" (printf "--%s=%s" $name (include "kumki.text" $value)) }}
        {{- end }}
      {{- end }}
      resources: {{ toJson .Values.resources }}
      ports:
        - {name: postgresql, containerPort: 5432}
        - {name: rest, containerPort: 8008}
        {{- if .Values.pgbouncer.enabled }}
        - {name: pooler, containerPort: 6432}
        {{- end }}
      envFrom:
        - configMapRef: {name: {{ include "kumki.name" . }}-contents}
        {{- with $backups.existingSecret }}
        - secretRef: {name: {{ quote . }}}
        {{- end }}
      env:
        - {name: KUMKI_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - name: STORE_IS_UNCHANGED
          valueFrom:
            configMapKeyRef: {name: {{ include "kumki.name" . }}-fixed-store, key: {{ include "kumki.store" . | replace " " "-" }}}
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        {{- include "kumki.access" . | nindent 8 }}
        - {name: KUMKI_REPLICATION_PASSWORD_FILE, value: /etc/kumki-keys/replication-password}
        {{- if not .Values.standalone }}
        - {name: KUMKI_REPLICATION_NEXT_PASSWORD_FILE, value: /etc/kumki-keys/replication-next-password}
        - {name: KUMKI_SUPERUSER_NEXT_PASSWORD_FILE, value: /etc/kumki-keys/agent-next-password}
        {{- end }}
        {{- if include "kumki.readsNodes" . }}
        - {name: DEFAULT_SITE_FILE, value: /etc/kumki-zone/zone}
        {{- else if not .Values.standalone }}
        - {name: DEFAULT_SITE, valueFrom: {{ include "kumki.podZone" . }}}
        {{- end }}
        {{- if (.Values.tls).existingSecret }}
        - {name: SSL_CERT_FILE, value: /etc/kumki-tls/tls.crt}
        - {name: SSL_KEY_FILE, value: /etc/kumki-tls/tls.key}
        {{- end }}
        {{- if (.Values.tls).required }}
        - {name: FORCE_SSL, value: "true"}
        {{- end }}
        {{- if (.Values.walPersistence).size }}
        - {name: POSTGRES_INITDB_WALDIR, value: /wal/pg_wal}
        {{- end }}
        {{- $own := toJson .Values.configuration | replace "$" "$$" | fromJson }}
        - name: KUMKI_CONFIGURATION
          value: {{ mergeOverwrite (include "kumki.configuration" . | fromYaml) $own | toJson | replace `"@DYNAMIC@"` "$(SETUP_DYNAMIC)" | quote }}
        {{- with .Values.database.version }}
        - {name: PG_VERSION, value: {{ quote . }}}
        {{- end }}
        {{- if and .Values.standalone .Values.database.autoUpgrade }}
        - {name: AUTO_UPGRADE, value: "true"}
        {{- end }}
        {{- if .Values.withoutBackups }}
        - {name: BACKUP_ENABLED, value: "false"}
        {{- end }}
        {{- if $backups }}
        - {name: BACKUP_ENABLED, value: "true"}
        {{- range $prefix, $values := dict "BACKUP_VERIFY" $backups.verify "FROM_BACKUP" .Values.fromBackup }}
        {{- range $name, $value := $values }}
        {{- if $value }}
        - {name: {{ $prefix }}_{{ snakecase $name | upper }}, value: {{ include "kumki.literal" $value }}}
        {{- end }}
        {{- end }}
        {{- end }}
        {{- range $name, $value := mergeOverwrite (include "kumki.repository" . | fromYaml) $backups.options }}
        {{- if kindIs "bool" $value }}{{ $value = ternary "y" "n" $value }}{{ end }}
        - {name: PGBACKREST_{{ upper $name | replace "-" "_" }}, value: {{ include "kumki.literal" $value }}}
        {{- end }}
        {{- end }}
        {{- range .Values.env }}
        - {{ toJson . }}
        {{- end }}
      {{- /* Not /health, which would end a long base backup. The liveness probe allows two ttl. */}}
      startupProbe:
        httpGet: {path: /liveness, port: rest, scheme: {{ $scheme }}}
        periodSeconds: 2
        timeoutSeconds: 2
        failureThreshold: 300
      livenessProbe:
        httpGet: {path: /liveness, port: rest, scheme: {{ $scheme }}}
        periodSeconds: 10
        timeoutSeconds: 5
        failureThreshold: {{ div (default 30 .Values.cluster.ttl) 5 | add1 | max 7 }}
      readinessProbe:
        httpGet: {path: /readiness, port: rest, scheme: {{ $scheme }}}
        periodSeconds: 2
        timeoutSeconds: 2
      volumeMounts:
        - {name: data, mountPath: /var/lib/postgresql}
        - {name: shm, mountPath: /dev/shm}
        - {name: socket, mountPath: /var/run/postgresql}
        - {name: tmp, mountPath: /tmp}
        - {name: backup-log, mountPath: /var/log/pgbackrest}
        - {name: backup-spool, mountPath: /var/spool/pgbackrest}
        - {name: passwords, mountPath: /etc/passwords, readOnly: true}
        - {name: kumki-keys, mountPath: /etc/kumki-keys, readOnly: true}
        {{- if include "kumki.readsNodes" . }}
        - {name: kumki-zone, mountPath: /etc/kumki-zone, readOnly: true}
        {{- end }}
        {{- with $certificate.path }}
        - {name: kumki-tls, mountPath: {{ . }}, readOnly: true}
        {{- end }}
        {{- if (.Values.walPersistence).size }}
        - {name: wal, mountPath: /wal}
        {{- end }}
        - {name: scripts, mountPath: /docker-entrypoint-initdb.d, readOnly: true}
        {{- if $backups.caSecret }}
        - {name: backup-ca, mountPath: /etc/backup-ca, readOnly: true}
        {{- end }}
        {{- range .Values.extraVolumeMounts }}
        - {{ toJson . }}
        {{- end }}
    {{- if (.Values.monitoring.exporter).enabled }}
    - {{- include "kumki.exporter" . | nindent 6 }}
    {{- end }}
    {{- range .Values.extraContainers }}
    - {{ toJson . }}
    {{- end }}
  volumes:
    - {name: shm, emptyDir: {medium: Memory}}
    - {name: socket, emptyDir: {medium: Memory}}
    - {name: tmp, emptyDir: {}}
    - {name: backup-log, emptyDir: {}}
    - {name: backup-spool, emptyDir: {}}
    {{- if include "kumki.readsNodes" . }}
    - {name: kumki-zone, emptyDir: {}}
    {{- end }}
    {{- with .Values.database.existingSecret }}
    - {name: passwords, secret: {secretName: {{ quote . }}}}
    {{- else }}
    - name: passwords
      secret: {{ include "kumki.someKeys" (list (include "kumki.secret" .)
        "postgres-password" "user-password" "agent-password" "replication-password" "rest-password" "postgrest-password") }}
    {{- end }}
    - name: kumki-keys
      secret: {{ include "kumki.someKeys" (list (include "kumki.keys" .) "etcd-ca.crt" "etcd.crt" "etcd.key"
        "agent-password" "agent-next-password" "replication-password" "replication-next-password" "rest-password"
        "ca.crt" "server.crt" "server.key") }}
    {{- with $certificate.secret }}
    - {name: kumki-tls, secret: {{ toJson . }}}
    {{- end }}
    - {name: scripts, configMap: {name: {{ include "kumki.name" . }}-scripts}}
    {{- with $backups.caSecret }}
    - {name: backup-ca, secret: {secretName: {{ quote . }}}}
    {{- end }}
    {{- range .Values.extraVolumes }}
    - {{ toJson . }}
    {{- end }}
{{- end }}

{{/*
The volume with the server's certificate, and its path. The image uses /ssl_certificates unless the user has set up TLS.
PostgreSQL accepts root's key only with the mode 0640, so the pod must have an fsGroup, or get one as on OpenShift.
*/}}
{{- define "kumki.certificate" -}}
{{- $context := .Values.podSecurityContext | default dict }}
{{- $readable := or (hasKey $context "fsGroup") (not $context.runAsUser) }}
{{- if (.Values.tls).existingSecret }}
path: /etc/kumki-tls
secret: {secretName: {{ quote .Values.tls.existingSecret }}, defaultMode: 0640}
{{- else if and $readable (not (toJson .Values.extraVolumeMounts | contains `"/ssl_certificates`)) }}
path: /ssl_certificates
secret:
  secretName: {{ include "kumki.keys" . }}
  defaultMode: 0640
  items: [{key: server.crt, path: fullchain.pem}, {key: server.key, path: privkey.pem}]
{{- end }}
{{- end }}

{{/* It has no probe, so that a server that is down doesn't restart it. */}}
{{- define "kumki.exporter" -}}
{{- $exporter := .Values.monitoring.exporter -}}
name: exporter
{{ include "kumki.container" (list . "member") }}
args: {{ prepend (default list $exporter.args) "prometheus-postgres-exporter" | toJson }}
resources: {{ default dict $exporter.resources | toJson }}
ports: [{name: exporter, containerPort: 9187}]
env:
  - {name: DATA_SOURCE_URI, value: "127.0.0.1:5432/{{ .Values.database.name }}?sslmode=disable"}
  - {name: DATA_SOURCE_USER, value: kumki_exporter}
  - {name: DATA_SOURCE_PASS, valueFrom: {secretKeyRef: {name: {{ include "kumki.keys" . }}, key: role.kumki_exporter}}}
{{- with .Values.extraVolumeMounts }}
volumeMounts: {{ toJson . }}
{{- end }}
{{- end }}
