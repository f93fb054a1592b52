{{- /* For the Jobs "keys" and "apply". */}}
{{- $name := include "kumki.name" . }}
{{- $metadata := include "kumki.metadata" (list . "job" "-keys") | nindent 2 }}
{{- $read := list (include "kumki.secret" .) }}
{{- $written := empty .Values.database.existingSecret | ternary $read list }}
{{- range include "kumki.logins" . | splitList "\n" }}
{{- $login := split " " . }}
{{- $written = append $written $login._2 }}
{{- $read = append $read $login._3 | compact }}
{{- end }}
{{- $services := list (print $name "-primary") (print $name "-standbys") | toJson -}}
apiVersion: v1
kind: ServiceAccount
metadata: {{- $metadata }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- $metadata }}
rules:
  - {apiGroups: [""], resources: [secrets], resourceNames: {{ toJson $read }}, verbs: [get]}
  - {apiGroups: [""], resources: [secrets], resourceNames: {{ toJson $written }}, verbs: [get, patch]}
  - {apiGroups: [""], resources: [secrets], resourceNames: [{{ include "kumki.keys" . }}], verbs: [get, patch, create]}
  {{- if not .Values.standalone }}
  - {apiGroups: [""], resources: [services], resourceNames: {{ $services }}, verbs: [get]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], resourceNames: {{ $services }}, verbs: [get, patch, create]}
  {{- end }}
  {{- if not (include "kumki.byHelm" .) }}
  - {apiGroups: [batch], resources: [jobs], resourceNames: [{{ $name }}-keys-{{ include "kumki.jobsChecksum" . }}], verbs: [get]}
  - {apiGroups: [batch], resources: [jobs], verbs: [deletecollection]}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- $metadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-keys}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-keys, namespace: {{ quote .Release.Namespace }}}
