{{- $password := "" }}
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
  {{- $value := coalesce (get $given $key | default "" | include "kumki.text" | b64enc) (get $stored $key) (randAlphaNum 32 | b64enc) }}
  {{- if eq . "user" }}{{ $password = b64dec $value | trimSuffix "\n" }}{{ end }}
  {{ $key }}: {{ quote $value }}
  {{- end }}
{{- end }}
{{- with .Values.database }}
{{- if .applicationSecret }}
{{- $host := printf "%s-primary.%s.svc" (include "kumki.name" $) $.Release.Namespace }}
{{- $login := list .user (urlquery $password | replace "+" "%20") | compact | join ":" }}
{{- $uri := printf "postgresql://%s@%s:5432/%s?connect_timeout=3" $login $host .name }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "kumki.metadata" (list $ "member" "-app") | nindent 2 }}
data:
  {{- range $key, $value := dict "host" $host "port" "5432" "dbname" .name "username" .user "password" $password "uri" $uri }}
  {{- if $value }}
  {{ $key }}: {{ b64enc $value | quote }}
  {{- end }}
  {{- end }}
{{- end }}
{{- end }}
