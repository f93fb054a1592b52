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
    - port: rest
      path: /metrics
      tlsConfig:
        ca: {secret: {name: {{ include "kumki.keys" . }}, key: ca.crt}}
        serverName: {{ include "kumki.name" . }}-primary
      # Each pod names its own scheme, because an upgrade changes them one by one.
      relabelings:
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_annotation_kumki_io_rest_scheme], regex: (https), targetLabel: __scheme__}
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
