{{- /*
Helm replaces a hook, which also ends one that still runs. Any other Job can't be changed, so it needs a new name.
"keys" is no hook: it needs the release's objects, and "helm --wait" waits for pods that need its result.
*/}}
{{- $checksum := include "kumki.jobsChecksum" . }}
{{- $byHelm := include "kumki.byHelm" . }}
{{- range $name, $hooks := dict "prepare" "pre-upgrade,pre-rollback" "keys" "" "apply" "post-install,post-upgrade,post-rollback" "test" "test" }}
{{- $suffix := and $hooks $byHelm | empty | ternary (print "-" $checksum) "" }}
{{- $metadata := include "kumki.metadata" (list $ "job" (print "-" $name $suffix)) | fromYaml }}
{{- $_ := set $metadata.labels "kumki.io/checksum" $checksum }}
---
apiVersion: batch/v1
kind: Job
metadata: {{- toYaml $metadata | nindent 2 }}
  {{- with $hooks }}
  annotations:
    helm.sh/hook: {{ . }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
  {{- end }}
{{ include "kumki.job" (list $ $name) | replace "@CHECKSUM@" $checksum }}
{{- end }}
