{{- if .Values.postgrest.enabled }}
{{- $postgrest := list . "postgrest" }}
{{- $metadata := include "kumki.metadata" (append $postgrest "-postgrest") | nindent 2 }}
{{- $selector := include "kumki.selector" $postgrest -}}
# In pods of its own, so that it can't make a member unready.
apiVersion: apps/v1
kind: Deployment
metadata: {{- $metadata }}
spec:
  replicas: {{ int .Values.postgrest.replicas }}
  selector:
    matchLabels: {{ $selector }}
  template:
    metadata: {{- include "kumki.podMetadata" $postgrest | nindent 6 }}
    spec:
      {{- include "kumki.pod" $postgrest | nindent 6 }}
      containers:
        - name: postgrest
          {{- include "kumki.container" $postgrest | nindent 10 }}
          resources: {{ toJson .Values.postgrest.resources }}
          env:
            - name: PGRST_DB_URI
              value: postgresql://authenticator@{{ include "kumki.name" . }}-primary/{{ .Values.database.name }}?target_session_attrs=read-write&connect_timeout=3&keepalives_idle=5&keepalives_interval=1&tcp_user_timeout=10000
            - name: PGPASSWORD
              valueFrom:
                secretKeyRef: {name: {{ include "kumki.secret" . | quote }}, key: postgrest-password}
            - {name: PGRST_DB_SCHEMAS, value: {{ quote .Values.postgrest.schemas }}}
            - {name: PGRST_DB_ANON_ROLE, value: anon}
            - {name: PGRST_SERVER_HOST, value: {{ eq .Values.service.ipFamily "IPv6" | ternary "*6" "!4" | quote }}}
            {{- range .Values.postgrest.env }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: http, containerPort: 3000}
          readinessProbe:
            tcpSocket: {port: http}
---
apiVersion: v1
kind: Service
metadata: {{- $metadata }}
spec:
  selector: {{ $selector }}
  ports:
    - {name: http, port: 3000}
{{- end }}
