{{/* Kubernetes makes each new claim with the size of the installation, even if the other members' claims have grown since. */}}

{{/* With --reuse-values, the value may be "auto", or missing. */}}
{{- define "kumki.growsVolumes" -}}
{{ if not (or .Values.standalone (eq (toString .Values.growNewVolumes) "false")) }}true{{ end }}
{{- end }}

{{- define "kumki.claimNames" -}}
{{- $names := list }}
{{- range $volume := empty (.Values.walPersistence).size | ternary (list "data") (list "data" "wal") }}
{{- range int $.Values.replicas | until }}{{ $names = append $names (printf "%s-%s-%d" $volume (include "kumki.name" $) .) }}{{ end }}
{{- end }}
{{- toJson $names }}
{{- end }}

{{- define "kumki.volumeGrower" -}}
name: grow-volumes
{{ include "kumki.container" (list . "member") }}
args: [bash, -euc, {{ print (.Files.Get "files/api.sh") (.Files.Get "files/volumes.sh") | include "kumki.literal" }}]
resources: {{ toJson .Values.resources }}
env:
  - {name: JOB_NAMESPACE, value: {{ quote .Release.Namespace }}}
  - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
volumeMounts:
  - {name: tmp, mountPath: /tmp}
  - {name: data, mountPath: /var/lib/postgresql}
  {{- if (.Values.walPersistence).size }}
  - {name: wal, mountPath: /wal}
  {{- end }}
{{- end }}
