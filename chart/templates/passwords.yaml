{{- if not .Values.database.existingSecret }}
{{- $stored := (lookup "v1" "Secret" .Release.Namespace (include "kumki.secret" .)).data | default dict }}
{{- $given := dict "postgres-password" .Values.database.password "user-password" .Values.database.userPassword -}}
apiVersion: v1
kind: Secret
metadata: {{- include "kumki.metadata" (list . "member" "-passwords") | nindent 2 }}
  annotations:
    # The volumes outlive the release too.
    helm.sh/resource-policy: keep
data:
  {{- range list "postgres" "user" "agent" "replication" "rest" "postgrest" }}
  {{- $key := print . "-password" }}
  {{ $key }}: {{ coalesce (get $given $key | default "" | include "kumki.text" | b64enc) (get $stored $key) (randAlphaNum 32 | b64enc) | quote }}
  {{- end }}
{{- end }}
