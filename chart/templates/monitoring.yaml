{{- $metadata := include "kumki.metadata" (list . "monitoring" "-monitoring") | fromYaml }}
{{- $_ := merge $metadata.labels .Values.monitoring.labels }}
{{- if .Values.monitoring.podMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {{ toJson $metadata }}
spec:
  selector:
    matchLabels: {{ include "kumki.selector" (list . "member") }}
  podMetricsEndpoints:
    - {port: rest, path: /metrics}
    {{- if (.Values.monitoring.exporter).enabled }}
    - {port: exporter, path: /metrics}
    {{- end }}
{{- end }}
{{- with .Values.monitoring.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{ toJson $metadata }}
spec: {{- nindent 2 . }}
{{- end }}
{{- with .Values.monitoring.dashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{ merge (dict "labels" (dict "grafana_dashboard" "1")) $metadata | toJson }}
data:
  kumki.json: {{ quote . }}
{{- end }}
