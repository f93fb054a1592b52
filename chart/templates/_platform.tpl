{{/* Defaults that depend on the cluster, and on what the release already runs. Those with a list take the root and the component. */}}

{{/* The deployed pod spec of etcd, or else of the members. It is empty in a new release, and under "helm template". */}}
{{- define "kumki.deployed" -}}
{{- $name := print (include "kumki.name" (first .)) (eq (last .) "etcd" | ternary "-etcd" "") }}
{{- lookup "apps/v1" "StatefulSet" (first .).Release.Namespace $name | dig "spec" "template" "spec" dict | toJson }}
{{- end }}

{{/* Before 0.6, the default was "latest", which may be the registry's only tag. "helm template" can't tell that a release is new. */}}
{{- define "kumki.defaultTag" -}}
{{- $image := (include "kumki.deployed" . | fromJson | dig "containers" list | first).image | default "" }}
{{- if or (regexMatch ":latest(@|$)" $image) (not (include "kumki.byHelm" (first .))) }}latest{{ else }}{{ (first .).Chart.AppVersion }}{{ end }}
{{- end }}

{{- define "kumki.onOpenShift" -}}
{{ if kindIs "bool" .Values.openShift | ternary .Values.openShift (.Capabilities.APIVersions.Has "security.openshift.io/v1") }}true{{ end }}
{{- end }}

{{/*
OpenShift refuses the default 999, and assigns IDs itself. A release that has been allowed 999 keeps it, because its files have that owner.
"helm template" can't see that, so it needs openShift = true.
*/}}
{{- define "kumki.podSecurityContext" -}}
{{- $all := (first .).Values }}
{{- $own := (eq (last .) "etcd" | ternary $all.etcd $all).podSecurityContext | default dict }}
{{- if and (include "kumki.onOpenShift" (first .)) (or (kindIs "bool" $all.openShift) (include "kumki.byHelm" (first .))) }}
{{- $deployed := include "kumki.deployed" . | fromJson | dig "securityContext" dict }}
{{- range list "runAsUser" "runAsGroup" "fsGroup" }}
{{- if and (eq (get $own . | int) 999) (ne (get $deployed . | int) 999) }}{{ $own = omit $own . }}{{ end }}
{{- end }}
{{- end }}
{{- $restricted := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- mergeOverwrite $restricted $own | toJson }}
{{- end }}
