{{- /*
Refuses a number as a password or a similar text, because YAML reads 012345 as 5349. This file makes no object.
An image's tag may be a whole number, because a misread tag fails visibly.
A number from --set is exact, and has the kind int64. One that the release already uses stays valid.
*/}}
{{- $name := include "kumki.name" . }}
{{- $members := list "apps/v1" "StatefulSet" $name }}
{{- $secret := list "v1" "Secret" (include "kumki.secret" .) }}
{{- $texts := dict
  "database.password" (append $secret .Values.database.password)
  "database.userPassword" (append $secret .Values.database.userPassword) }}
{{- range $option, $value := .Values.walg.options }}
{{- if regexMatch "(?i)(pass|passphrase|key|secret|token|account|bucket|container|user|stanza|[-_]id)$" $option }}
{{- $_ := set $texts (print "walg.options." $option) (append $members $value) }}
{{- end }}
{{- end }}
{{- range $key, $place := $texts }}
{{- if kindIs "float64" (last $place) }}
{{- $text := toJson (last $place) }}
{{- $used := lookup (first $place) (index $place 1) $.Release.Namespace (index $place 2) }}
{{- $inSecret := $used.data | default dict | values | has (b64enc $text) }}
{{- $inPod := dig "spec" "template" "" $used | toJson | regexMatch (printf `[:"]%s"` (regexQuoteMeta $text)) }}
{{- if not (or $inSecret $inPod) }}
{{- fail (printf "%s is a number, which YAML may have changed (012345 becomes 5349); put it in quotes. If it is already deployed, quote the value that is in use" $key) }}
{{- end }}
{{- end }}
{{- end }}
