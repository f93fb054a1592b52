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
  {{- if include "kumki.keepsEtcdSites" . }}
  # The slices of etcd's Services have its pods' zones. Kubernetes chooses their names.
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list]}
  {{- end }}
  {{- if include "kumki.onOpenShift" . }}
  # Without this right, OpenShift refuses a pod's address in a slice.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices/restricted]
    resourceNames: [{{ include "kumki.name" . }}-primary, {{ include "kumki.name" . }}-standbys]
    verbs: [create]
  {{- end }}
  {{- if include "kumki.growsVolumes" . }}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], resourceNames: {{ include "kumki.claimNames" . }}, verbs: [patch]}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- $metadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ include "kumki.name" . }}-member}
subjects:
  - {kind: ServiceAccount, name: {{ include "kumki.name" . }}-member, namespace: {{ quote .Release.Namespace }}}
{{- end }}
{{- if include "kumki.readsNodes" . }}
{{- $reader := printf "kumki:%s:%s" .Release.Namespace (include "kumki.name" .) | quote }}
{{- $clusterWide := printf "{name: %s, labels: %s}" $reader (include "kumki.selector" (list . "member")) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {{ $clusterWide }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {{ $clusterWide }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $reader }}}
subjects:
  - {kind: ServiceAccount, name: {{ include "kumki.name" . }}-member, namespace: {{ quote .Release.Namespace }}}
{{- end }}
