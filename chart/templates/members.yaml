apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "kumki.metadata" (list . "member" "") | nindent 2 }}
  annotations:
    kumki.io/store: {{ include "kumki.store" . }}
    {{- if ne .Chart.Name "kumki" }}
    kumki.io/alias: {{ quote .Chart.Name }}
    {{- end }}
spec:
  serviceName: {{ include "kumki.name" . }}-members
  replicas: {{ include "kumki.replicas" . }}
  # A standby isn't ready without a leader, so an ordered start could wait indefinitely.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{ include "kumki.selector" (list . "member") }}
  {{- include "kumki.claims" (dict "data" .Values.persistence "wal" .Values.walPersistence) | nindent 2 }}
  template: {{- include "kumki.member" . | replace "@TEMPLATE@" (include "kumki.template" .) | nindent 4 }}
---
{{ include "kumki.budget" (list . "member" "") }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "kumki.metadata" (list . "member" "-contents") | nindent 2 }}
data: {{- include "kumki.contents" . | nindent 2 }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "kumki.metadata" (list . "member" "-scripts") | nindent 2 }}
data: {{- merge (dict "0-0-setup.sh" (.Files.Get "files/setup.sh")) .Values.database.initScripts | toYaml | nindent 2 }}
---
# With another store, new pods would start a second primary. Without Helm's check, Kubernetes refuses this object, and they don't start.
apiVersion: v1
kind: ConfigMap
metadata: {{- include "kumki.metadata" (list . "member" "-fixed-store") | nindent 2 }}
immutable: true
data:
  {{ include "kumki.store" . | replace " " "-" }}: "true"
