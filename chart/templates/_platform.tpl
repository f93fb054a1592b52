{{/* Defaults that depend on the chart and on the cluster. Those with a list take the root and the component. */}}

{{- define "kumki.image" -}}
{{- $all := (first .).Values }}
{{- $image := (get (dict "etcd" $all.etcd "postgrest" $all.postgrest) (last .) | default $all).image }}
{{- $image.repository }}:{{ or (get $image "tag" | include "kumki.text") (first .).Chart.AppVersion }}
{{- end }}

{{- define "kumki.onOpenShift" -}}
{{ if kindIs "bool" .Values.openShift | ternary .Values.openShift (.Capabilities.APIVersions.Has "security.openshift.io/v1") }}true{{ end }}
{{- end }}

{{/* OpenShift refuses the default 999, and assigns IDs itself. A release that began with 999 must keep it, because its files have that owner. */}}
{{- define "kumki.podSecurityContext" -}}
{{- $all := (first .).Values }}
{{- $own := (eq (last .) "etcd" | ternary $all.etcd $all).podSecurityContext | default dict }}
{{- if and (include "kumki.onOpenShift" (first .)) (not $all.keepUserIds) }}
{{- range list "runAsUser" "runAsGroup" "fsGroup" }}
{{- if eq (get $own . | int) 999 }}{{ $own = omit $own . }}{{ end }}
{{- end }}
{{- end }}
{{- $restricted := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- mergeOverwrite $restricted $own | toJson }}
{{- end }}
