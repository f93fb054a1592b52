{{- $members := include "kumki.selector" (list . "member") -}}
apiVersion: v1
kind: Service
metadata: {{- include "kumki.metadata" (list . "member" "-members") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ $members }}
  ports:
    - {name: postgresql, port: 5432}
    - {name: rest, port: 8008}
{{- range $name, $exists := dict "primary" true "standbys" (not .Values.standalone) "pooler" .Values.pgbouncer.enabled }}
{{- if $exists }}
---
apiVersion: v1
kind: Service
metadata: {{- include "kumki.metadata" (list $ "member" (print "-" $name)) | nindent 2 }}
  {{- with $.Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ $.Values.service.type }}
  ipFamilies: [{{ $.Values.service.ipFamily }}]
  ports:
    - {name: postgresql, port: {{ eq $name "pooler" | ternary 6432 5432 }}}
{{- if or $.Values.standalone (eq $name "pooler") }}
  selector: {{ $members }}
{{- else }}
---
# The field "endpoints" belongs to the agents.
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: {{ $.Release.Name }}-{{ $name }}
  namespace: {{ quote $.Release.Namespace }}
  labels:
    kubernetes.io/service-name: {{ $.Release.Name }}-{{ $name }}
    endpointslice.kubernetes.io/managed-by: kumki
addressType: {{ $.Values.service.ipFamily }}
ports:
  - {name: postgresql, port: 5432, protocol: TCP}
{{- end }}
{{- end }}
{{- end }}
