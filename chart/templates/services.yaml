{{- /* Annotations that claim a DNS name, an address or one load balancer. Others, such as "internal", must reach every Service. */}}
{{- $claims := "(?i)(hostname|dns-label-name|pip-name|eip-allocations|ip(v[46])?-addresses|load-?balancer[-./]?(name|id|ips?|ipv[46])|ipam.*[-/]ips)$" }}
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
{{- $own := get $.Values.service $name | default dict }}
{{- $type := $own.type | default $.Values.service.type }}
{{- $balancer := omit $own "type" "annotations" "nodePort" }}
{{- if or (and $balancer (ne $type "LoadBalancer")) (and $own.nodePort (eq $type "ClusterIP")) }}
{{- fail (printf "service.%s: the type %s can't have %s; set service.%[1]s.type" $name $type (omit $own "type" "annotations" | toJson)) }}
{{- end }}
{{- $annotations := dict }}
{{- range $key, $value := $.Values.service.annotations }}
{{- if or (eq $name "primary") (not (regexMatch $claims $key)) }}{{ $_ := set $annotations $key $value }}{{ end }}
{{- end }}
---
apiVersion: v1
kind: Service
metadata: {{- include "kumki.metadata" (list $ "member" (print "-" $name)) | nindent 2 }}
  {{- with mergeOverwrite $annotations (default dict $own.annotations) }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ $type }}
  {{- range $key, $value := $balancer }}
  {{ $key }}: {{ toJson $value }}
  {{- end }}
  ipFamilies: [{{ $.Values.service.ipFamily }}]
  ports:
    - {name: postgresql, port: {{ eq $name "pooler" | ternary 6432 5432 }}{{ with $own.nodePort }}, nodePort: {{ int . }}{{ end }}}
{{- if or $.Values.standalone (eq $name "pooler") }}
  selector: {{ $members }}
{{- else }}
---
{{ include "kumki.slice" (list $ (print (include "kumki.name" $) "-" $name)) }}
{{- end }}
{{- end }}
{{- end }}
