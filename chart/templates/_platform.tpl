{{/* Defaults that depend on the release's edition, and on the cluster. Those with a list take the root and the component. */}}

{{/*
The release's record, as annotations of the members' StatefulSet. It is written once, and later values don't change it.
"older-defaults" lists the defaults of edition 0.5 that apply: the tag "latest", the IDs 999, and volumes that don't grow.
*/}}
{{- define "kumki.record" -}}
{{- /* The root keeps the answer, which saves dozens of requests. */}}
{{- if not .kumkiRecord }}
{{- $members := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "kumki.name" .) }}
{{- $record := pick (dig "metadata" "annotations" dict $members) "kumki.io/edition" "kumki.io/older-defaults" | toJson }}
{{- if not (contains "kumki.io/edition" $record) }}{{ $record = include (empty $members | ternary "kumki.newRecord" "kumki.guessedRecord") . }}{{ end }}
{{- $_ := set . "kumkiRecord" $record }}
{{- end }}
{{- .kumkiRecord }}
{{- end }}

{{/* "helm template" can't tell that a release is new. Without the value, it keeps the older defaults, and records no edition. */}}
{{- define "kumki.newRecord" -}}
{{- $edition := .Values.edition | default (include "kumki.byHelm" . | empty | ternary "" "0.6") | toString }}
{{- $older := eq $edition "0.6" | ternary list (list "member-tag" "etcd-tag" "volumes") }}
{{- if not (and (include "kumki.onOpenShift" .) (or (eq $edition "0.6") (kindIs "bool" .Values.openShift))) }}
{{- $older = concat $older (list "member-ids" "etcd-ids") }}
{{- end }}
{{- dict "kumki.io/edition" $edition "kumki.io/older-defaults" (sortAlpha $older | join " ") | toJson }}
{{- end }}

{{/* A release from a chart without the record keeps what it runs. */}}
{{- define "kumki.guessedRecord" -}}
{{- $older := list }}
{{- range $component, $suffix := dict "member" "" "etcd" "-etcd" }}
{{- with lookup "apps/v1" "StatefulSet" $.Release.Namespace (print (include "kumki.name" $) $suffix) | dig "spec" "template" "spec" dict }}
{{- if regexMatch ":latest(@|$)" (first .containers).image }}{{ $older = append $older (print $component "-tag") }}{{ end }}
{{- if regexMatch `"(runAsUser|runAsGroup|fsGroup)":999\b` (toJson .securityContext) }}{{ $older = append $older (print $component "-ids") }}{{ end }}
{{- if not (or $suffix $.Values.standalone (contains `"name":"grow-volumes"` (toJson .initContainers))) }}{{ $older = append $older "volumes" }}{{ end }}
{{- end }}
{{- end }}
{{- $edition := without $older "member-ids" "etcd-ids" | empty | ternary "0.6" "0.5" }}
{{- dict "kumki.io/edition" $edition "kumki.io/older-defaults" (sortAlpha $older | join " ") | toJson }}
{{- end }}

{{- define "kumki.edition" -}}
{{ get (include "kumki.record" . | fromJson) "kumki.io/edition" }}
{{- end }}

{{/* Takes the root and the name of an older default. Not empty if that applies. */}}
{{- define "kumki.keeps" -}}
{{ if get (include "kumki.record" (first .) | fromJson) "kumki.io/older-defaults" | splitList " " | has (last .) }}true{{ end }}
{{- end }}

{{- define "kumki.image" -}}
{{- $all := (first .).Values }}
{{- $image := (get (dict "etcd" $all.etcd "postgrest" $all.postgrest) (last .) | default $all).image }}
{{- $older := include "kumki.keeps" (list (first .) (eq (last .) "etcd" | ternary "etcd-tag" "member-tag")) }}
{{- $image.repository }}:{{ or (get $image "tag" | include "kumki.text") (empty $older | ternary (first .).Chart.AppVersion "latest") }}
{{- end }}

{{- define "kumki.onOpenShift" -}}
{{ if kindIs "bool" .Values.openShift | ternary .Values.openShift (.Capabilities.APIVersions.Has "security.openshift.io/v1") }}true{{ end }}
{{- end }}

{{/* OpenShift refuses the default 999, and assigns IDs itself. A release that began with 999 keeps it, because its files have that owner. */}}
{{- define "kumki.podSecurityContext" -}}
{{- $all := (first .).Values }}
{{- $own := (eq (last .) "etcd" | ternary $all.etcd $all).podSecurityContext | default dict }}
{{- if and (include "kumki.onOpenShift" (first .)) (not (include "kumki.keeps" (list (first .) (eq (last .) "etcd" | ternary "etcd-ids" "member-ids")))) }}
{{- range list "runAsUser" "runAsGroup" "fsGroup" }}
{{- if eq (get $own . | int) 999 }}{{ $own = omit $own . }}{{ end }}
{{- end }}
{{- end }}
{{- $restricted := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- mergeOverwrite $restricted $own | toJson }}
{{- end }}
