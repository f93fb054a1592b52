{{- $metadata := include "kumki.metadata" (list . "member" "-member") | nindent 2 -}}
apiVersion: v1
kind: ServiceAccount
metadata: {{- $metadata }}
  {{- with .Values.serviceAccountAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
{{- if not .Values.standalone }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- $metadata }}
rules:
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    resourceNames: [{{ include "kumki.name" . }}-primary, {{ include "kumki.name" . }}-standbys]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- $metadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ include "kumki.name" . }}-member}
subjects:
  - {kind: ServiceAccount, name: {{ include "kumki.name" . }}-member, namespace: {{ quote .Release.Namespace }}}
{{- end }}
