{{/* Roles and databases, as lines for the scripts. No name has a space. */}}

{{/* Each line: the name, and its attributes in SQL. */}}
{{- define "kumki.roles" -}}
{{- range $name, $role := .Values.database.roles }}
{{ $name }} CONNECTION LIMIT {{ dig "connectionLimit" -1 $role | int }}
{{- range $attribute, $default := dict "login" true "createdb" false "createrole" false "replication" false "bypassrls" false }}
{{- dig $attribute $default $role | ternary " " " NO" }}{{ upper $attribute }}
{{- end }}
{{- end }}
{{- if (.Values.monitoring.exporter).enabled }}
kumki_exporter LOGIN
{{- end }}
{{- end }}

{{/* Each line: a role, and all roles that it belongs to. */}}
{{- define "kumki.memberships" -}}
{{- range $name, $role := .Values.database.roles }}
{{- if hasKey $role "memberOf" }}
{{ $name }} {{ join " " $role.memberOf }}
{{- end }}
{{- end }}
{{- if (.Values.monitoring.exporter).enabled }}
kumki_exporter pg_monitor
{{- end }}
{{- end }}

{{/* Each line: the name, the owner, and the extensions. */}}
{{- define "kumki.databases" -}}
{{- range $name, $database := .Values.database.databases }}
{{ $name }} {{ $database.owner | default $.Values.database.user }} {{ include "kumki.extensionNames" $database.extensions }}
{{- end }}
{{- end }}

{{/* Each line: a role that can log in, its database, its Secret, and perhaps the user's Secret with its password. */}}
{{- define "kumki.logins" -}}
{{- $all := .Values.database -}}
{{ $all.user }} {{ $all.name }} {{ include "kumki.name" . }}-app-login
{{- range $name, $role := $all.roles }}
{{- if dig "login" true $role }}
{{- $database := $role.database }}
{{- range $owned, $settings := $all.databases }}
{{- if eq (toString $settings.owner) $name }}{{ $database = $database | default $owned }}{{ end }}
{{- end }}
{{ $name }} {{ $database | default $all.name }} {{ include "kumki.name" $ }}-{{ lower $name | replace "_" "-" }}-login{{ with $role.existingSecret }} {{ . }}{{ end }}
{{- end }}
{{- end }}
{{- end }}
