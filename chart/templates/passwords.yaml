{{- if not .Values.database.existingSecret }}
{{- $data := (lookup "v1" "Secret" .Release.Namespace (include "kumki.secret" .)).data | default dict }}
{{- /* Without a view of the cluster, each run would make new passwords. A Job generates them then. */}}
{{- if include "kumki.byHelm" . }}
{{- with .Values.database.passwordRotation | default "" | include "kumki.text" | b64enc }}
{{- if ne . (get $data "rotation") }}
{{- $data = set (omit $data "agent-password" "replication-password" "rest-password") "rotation" . }}
{{- end }}
{{- end }}
{{- range list "postgres" "user" "agent" "replication" "rest" "postgrest" }}
{{- $_ := merge $data (dict (print . "-password") (randAlphaNum 32 | b64enc)) }}
{{- end }}
{{- end }}
{{- range $key, $given := dict "postgres-password" .Values.database.password "user-password" .Values.database.userPassword }}
{{- if $given }}{{ $_ := set $data $key (include "kumki.text" $given | b64enc) }}{{ end }}
{{- end -}}
apiVersion: v1
kind: Secret
metadata: {{- include "kumki.metadata" (list . "member" "-passwords") | nindent 2 }}
  annotations:
    # The volumes outlive the release too.
    helm.sh/resource-policy: keep
data: {{- toYaml $data | nindent 2 }}
{{- end }}
{{- $name := include "kumki.name" . }}
{{- $roles := dict }}
{{- range include "kumki.logins" . | splitList "\n" }}
{{- $login := split " " . }}
{{- with get $roles $login._2 }}
{{- fail (printf "database.roles.%s: it would share the Secret %s with the role %s; choose another name" $login._0 $login._2 .) }}
{{- end }}
{{- $_ := set $roles $login._2 $login._0 }}
---
# A Job adds password, uri and ca.crt.
apiVersion: v1
kind: Secret
metadata: {{- include "kumki.metadata" (list $ "member" (trimPrefix $name $login._2)) | nindent 2 }}
data:
  {{- range $key, $value := dict "host" (printf "%s-primary.%s.svc" $name $.Release.Namespace) "port" "5432" "dbname" $login._1 "username" $login._0 }}
  {{ $key }}: {{ b64enc $value | quote }}
  {{- end }}
{{- end }}
