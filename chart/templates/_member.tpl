{{/* Members publish this checksum as a tag, which shows the Job that all pods have been replaced. */}}
{{- define "kumki.template" -}}
{{ include "kumki.member" . | sha256sum | trunc 8 }}
{{- end }}

{{/* The members' pod template. Every change of it replaces all pods. */}}
{{- define "kumki.member" -}}
{{- $member := list . "member" }}
{{- $backups := .Values.walg.enabled | ternary .Values.walg dict -}}
metadata:
  labels: {{ include "kumki.podLabels" $member }}
  {{- with .Values.podAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- include "kumki.pod" $member | nindent 2 }}
  {{- include "kumki.placement" $member | nindent 2 }}
  serviceAccountName: {{ include "kumki.name" . }}-member
  terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
  containers:
    - name: kumki
      {{- include "kumki.container" .Values.image | nindent 6 }}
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
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        {{- include "kumki.access" . | nindent 8 }}
        - {name: KUMKI_REPLICATION_PASSWORD_FILE, value: /etc/passwords/replication-password}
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
        httpGet: {path: /liveness, port: rest}
        periodSeconds: 2
        timeoutSeconds: 2
        failureThreshold: 300
      livenessProbe:
        httpGet: {path: /liveness, port: rest}
        periodSeconds: 10
        timeoutSeconds: 5
        failureThreshold: {{ div (default 30 .Values.cluster.ttl) 5 | add1 | max 7 }}
      readinessProbe:
        httpGet: {path: /readiness, port: rest}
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
        - {name: scripts, mountPath: /docker-entrypoint-initdb.d, readOnly: true}
        {{- if $backups.caSecret }}
        - {name: backup-ca, mountPath: /etc/backup-ca, readOnly: true}
        {{- end }}
        {{- range .Values.extraVolumeMounts }}
        - {{ toJson . }}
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
    - {name: passwords, secret: {secretName: {{ include "kumki.secret" . | quote }}}}
    - {name: scripts, configMap: {name: {{ include "kumki.name" . }}-scripts}}
    {{- with $backups.caSecret }}
    - {name: backup-ca, secret: {secretName: {{ quote . }}}}
    {{- end }}
    {{- range .Values.extraVolumes }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
