{{/* Parts that several objects share. Those with a list take the root first, and then the component. */}}

{{/* The cluster's name, with which the names of all objects begin. */}}
{{- define "kumki.name" -}}
{{ .Values.fullnameOverride | default .Release.Name }}
{{- end }}

{{- define "kumki.selector" -}}
{{ toJson (dict "app.kubernetes.io/name" "kumki" "app.kubernetes.io/instance" (include "kumki.name" (first .)) "app.kubernetes.io/component" (index . 1)) }}
{{- end }}

{{/* The third item follows the cluster's name. */}}
{{- define "kumki.metadata" -}}
name: {{ print (include "kumki.name" (first .)) (index . 2) | quote }}
namespace: {{ quote (first .).Release.Namespace }}
labels: {{ include "kumki.selector" . }}
{{- end }}

{{/* Each component has its own values, because a label or a sidecar that is meant for the members could break the others. */}}
{{- define "kumki.podMetadata" -}}
{{- $all := (first .).Values }}
{{- $own := get (dict "member" $all "etcd" $all.etcd "job" $all.jobs "postgrest" $all.postgrest) (last .) | default dict }}
{{- $selector := include "kumki.selector" . | fromJson }}
{{- range $key, $value := $own.podLabels }}
{{- if hasKey $selector $key }}
{{- fail (printf "podLabels: %s = %s: the chart finds its pods by this label; remove it" $key $value) }}
{{- end }}
{{- end }}
{{- $scheme := include "kumki.restHasTls" (first .) | empty | ternary "http" "https" }}
{{- $annotations := eq (last .) "member" | ternary (dict "kubectl.kubernetes.io/default-container" "kumki" "kumki.io/rest-scheme" $scheme) dict -}}
labels: {{ merge $selector (default dict $own.podLabels) | toJson }}
{{- with mergeOverwrite $annotations (default dict $own.podAnnotations) }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* A value as text. Helm would print a large number with an exponent. */}}
{{- define "kumki.text" -}}
{{ kindIs "string" . | ternary . (toJson .) }}
{{- end }}

{{/* Quotes an argument or a variable's value, in which Kubernetes would expand $(NAME) and $$. */}}
{{- define "kumki.literal" -}}
{{ include "kumki.text" . | replace "$" "$$" | quote }}
{{- end }}

{{- define "kumki.container" -}}
{{- $all := (first .).Values }}
{{- $image := (get (dict "etcd" $all.etcd "postgrest" $all.postgrest) (last .) | default $all).image -}}
image: "{{ include "kumki.image" . }}"
imagePullPolicy: {{ $image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "kumki.pod" -}}
{{- $all := (first .).Values }}
{{- $own := eq (last .) "etcd" | ternary $all.etcd $all -}}
enableServiceLinks: false
automountServiceAccountToken: {{ or (eq (last .) "writer") (and (eq (last .) "member") (not $all.standalone)) }}
securityContext: {{ include "kumki.podSecurityContext" . }}
{{- range $key, $value := merge (pick $own "nodeSelector" "tolerations" "priorityClassName") (pick $all "imagePullSecrets") }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* Where pods run. The default is only preferred, so that a fourth member also starts on three nodes. */}}
{{- define "kumki.placement" -}}
{{- $all := (first .).Values }}
{{- $own := eq (last .) "etcd" | ternary $all.etcd $all }}
{{- with $own.affinity -}}
affinity: {{ toJson . }}
{{- else -}}
affinity:
  podAntiAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
      {{- range $key := list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
      - weight: 100
        podAffinityTerm:
          topologyKey: {{ $key }}
          labelSelector:
            matchLabels: {{ include "kumki.selector" $ }}
      {{- end }}
{{- end }}
{{- $constraints := $own.topologySpreadConstraints | default list }}
{{- if and ($all.zones).requireSpread (not $all.standalone) }}
{{- range $constraints }}
{{- if and (eq .topologyKey "topology.kubernetes.io/zone") (eq .whenUnsatisfiable "DoNotSchedule") }}
{{- fail "zones.requireSpread = true: topologySpreadConstraints has such a rule too, and Kubernetes allows only one; remove one of them" }}
{{- end }}
{{- end }}
{{- $constraints = append $constraints (include "kumki.zoneSpread" . | fromYaml) }}
{{- end }}
{{- with $constraints }}
topologySpreadConstraints:
  {{- $selector := dict "matchLabels" (include "kumki.selector" $ | fromJson) }}
  {{- range . }}
  - {{ set (deepCopy .) "labelSelector" (.labelSelector | default $selector) | toJson }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Takes the values of "persistence" for each volume's name. One without a size is left out. */}}
{{- define "kumki.claims" -}}
volumeClaimTemplates:
  {{- range $name, $claim := . }}
  {{- if ($claim).size }}
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: {name: {{ $name }}}
    spec:
      accessModes: [ReadWriteOnce]
      resources:
        requests: {storage: {{ .size }}}
      {{- with .storageClass }}
      storageClassName: {{ quote . }}
      {{- end }}
  {{- end }}
  {{- end }}
{{- end }}

{{- define "kumki.budget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "kumki.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "kumki.selector" . }}
{{- end }}

{{/* Takes a Secret's name and some of its keys. The pod gets only those, and waits until they exist. */}}
{{- define "kumki.someKeys" -}}
{{- $items := list }}
{{- range rest . }}{{ $items = append $items (dict "key" . "path" .) }}{{ end }}
{{- dict "secretName" (first .) "items" $items | toJson }}
{{- end }}

{{/* Takes the root and a Service's name. */}}
{{- define "kumki.slice" -}}
# The field "endpoints" belongs to the agents.
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: {{ last . | quote }}
  namespace: {{ quote (first .).Release.Namespace }}
  labels:
    kubernetes.io/service-name: {{ last . | quote }}
    endpointslice.kubernetes.io/managed-by: kumki
addressType: {{ (first .).Values.service.ipFamily }}
ports:
  - {name: postgresql, port: 5432, protocol: TCP}
{{- end }}
