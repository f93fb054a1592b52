{{/* A member's site is the zone of its node. */}}

{{/* Kubernetes copies this label from the node since 1.35. Without it, the variable is empty. */}}
{{- define "kumki.podZone" -}}
{fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
{{- end }}

{{- define "kumki.readsNodes" -}}
{{ if and (.Values.zones).readNodes (not .Values.standalone) }}true{{ end }}
{{- end }}

{{/* Not empty if the leader writes the zones of etcd's pods into etcd_sites. Sites that the user has named stay. */}}
{{- define "kumki.keepsEtcdSites" -}}
{{ if not (or .Values.standalone .Values.etcd.hosts .Values.cluster.etcd_sites .Values.configuration.site) }}true{{ end }}
{{- end }}

{{/* It runs once for each pod, so a container restarts without the API server. With the member's resources, the pod keeps its QoS class. */}}
{{- define "kumki.zoneReader" -}}
name: zone
{{ include "kumki.container" (list . "member") }}
args: [bash, -euc, {{ print (.Files.Get "files/api.sh") (.Files.Get "files/zone.sh") | include "kumki.literal" }}]
resources: {{ toJson .Values.resources }}
env:
  - {name: JOB_NAMESPACE, value: {{ quote .Release.Namespace }}}
  - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
  - {name: POD_ZONE, valueFrom: {{ include "kumki.podZone" . }}}
volumeMounts:
  - {name: tmp, mountPath: /tmp}
  - {name: kumki-zone, mountPath: /etc/kumki-zone}
{{- end }}

{{/* Without minDomains, three pods would share the only zone that has nodes at the moment. */}}
{{- define "kumki.zoneSpread" -}}
{topologyKey: topology.kubernetes.io/zone, maxSkew: 1, minDomains: 3, whenUnsatisfiable: DoNotSchedule, nodeTaintsPolicy: Honor}
{{- end }}
