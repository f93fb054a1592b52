{{- define "kumki.jobsChecksum" -}}
{{- $inputs := list .Release.Revision .Values.database.password .Values.database.userPassword }}
{{- range list "prepare" "keys" "apply" "test" }}{{ $inputs = append $inputs (include "kumki.job" (list $ .)) }}{{ end }}
{{- toJson $inputs | sha256sum | trunc 8 }}
{{- end }}

{{/* What the scripts in files/ need to know, without the prefix JOB_. */}}
{{- define "kumki.jobVariables" -}}
{{- $tls := .Values.tls | default dict }}
{{- $configuration := deepCopy .Values.configuration }}
{{- with omit .Values.cluster "synchronous_mode" "synchronous_node_count" "fast_failover" "loop_wait" }}
{{- $_ := merge $configuration (dict "bootstrap" (dict "dcs" .)) }}
{{- end }}
{{- $owner := dict "apiVersion" "v1" "kind" "Service" "name" "@SERVICE@" "uid" "" -}}
CONFIGURATION: {{ mergeOverwrite (include "kumki.ctl" . | fromYaml) (pick .Values.configuration "etcd3" "ctl") | toJson }}
REST_TLS: {{ not (empty (include "kumki.restHasTls" .)) }}
MEMBER_CONFIGURATION: {{ toJson $configuration | quote }}
PARAMETERS: {{ include "kumki.parameters" . | quote }}
REPLICAS: {{ include "kumki.replicas" . }}
TEMPLATE: {{ include "kumki.template" . | quote }}
MAJOR: {{ toString .Values.database.version | regexFind "^[0-9]+" | quote }}
UPGRADE: {{ .Values.database.autoUpgrade }}
POOLER: {{ .Values.pgbouncer.enabled }}
BACKUPS: {{ .Values.walg.enabled }}
EXTENSIONS: {{ include "kumki.allExtensions" . | quote }}
EXPORTER: {{ not (empty (.Values.monitoring.exporter).enabled) }}
WAL_VOLUME: {{ not (empty (.Values.walPersistence).size) }}
OWN_ETCD: {{ not (or .Values.standalone .Values.etcd.hosts) }}
NAMESPACE: {{ quote .Release.Namespace }}
CHECKSUM: "@CHECKSUM@"
BY_HELM: {{ not (empty (include "kumki.byHelm" .)) }}
SLICE: {{ include "kumki.slice" (list . "@SERVICE@") | fromYaml | merge (dict "metadata" (dict "ownerReferences" (list $owner))) | toJson }}
KEYS: {{ include "kumki.keys" . }}
PASSWORDS: {{ include "kumki.secret" . | quote }}
OWN_PASSWORDS: {{ empty .Values.database.existingSecret }}
ROTATION: {{ .Values.database.passwordRotation | default "" | toJson }}
LOGINS: {{ include "kumki.logins" . | quote }}
CERTIFICATE: {{ empty $tls.existingSecret | ternary "/etc/kumki-keys/server.crt" "/etc/kumki-tls/tls.crt" }}
TLS_NAMES: {{ join "\n" $tls.extraNames | quote }}
TLS_RENEWAL: {{ $tls.renewal | default "" | toJson }}
{{- end }}

{{/* Takes the root and the Job's name. */}}
{{- define "kumki.job" -}}
{{- $name := last . }}
{{- with $root := first . }}
{{- $writes := has $name (list "keys" "apply") }}
{{- $certificate := and (has $name (list "apply" "test")) (.Values.tls).existingSecret }}
{{- /* The scripts are arguments, because the first Job runs before Helm updates any ConfigMap. */}}
{{- $parts := dict
  "prepare" "job prepare"
  "keys" "job api gitops keys"
  "apply" "job api keys rotate effects apply setup finish"
  "test" "job effects test" }}
{{- $script := "" }}
{{- range get $parts $name | splitList " " }}
{{- $script = print $script ($root.Files.Get (printf "files/%s.sh" .)) }}
{{- end -}}
spec:
  backoffLimit: 2
  podFailurePolicy:
    rules:
      - action: FailJob
        onExitCodes: {operator: In, values: [10]}
  {{- /* A GitOps tool would make the Job "keys" again after each removal. */}}
  {{- if or (ne $name "keys") (include "kumki.byHelm" .) }}
  ttlSecondsAfterFinished: 86400
  {{- end }}
  template:
    metadata: {{- include "kumki.podMetadata" (list . "job") | nindent 6 }}
    spec:
      {{- include "kumki.pod" (list . ($writes | ternary "writer" "job")) | nindent 6 }}
      {{- if $writes }}
      serviceAccountName: {{ include "kumki.name" . }}-keys
      {{- end }}
      restartPolicy: Never
      containers:
        - name: {{ $name }}
          {{- include "kumki.container" (list . "job") | nindent 10 }}
          args: [bash, -c, {{ include "kumki.literal" $script }}]
          {{- /* With --reuse-values, a release from before 0.6 lacks the default of values.yaml. */}}
          resources: {{ (.Values.jobs).resources | default (fromYaml "{requests: {cpu: 100m, memory: 128Mi}, limits: {memory: 512Mi}}") | toJson }}
          env:
            {{- include "kumki.access" . | nindent 12 }}
            {{- range $prefix, $template := dict "" "kumki.contents" "JOB_" "kumki.jobVariables" }}
            {{- range $variable, $value := include $template $root | fromYaml }}
            - {name: {{ $prefix }}{{ $variable }}, value: {{ include "kumki.literal" $value }}}
            {{- end }}
            {{- end }}
            - {name: JOB_TIMEOUT, value: {{ eq $name "test" | ternary 60 (int .Values.jobTimeoutSeconds) | quote }}}
            - {name: SETUP_PASSWORDS, value: /etc/kumki-keys}
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: passwords, mountPath: /etc/passwords}
            - {name: kumki-keys, mountPath: /etc/kumki-keys}
            {{- if $certificate }}
            - {name: kumki-tls, mountPath: /etc/kumki-tls}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {medium: Memory}}
        {{- range $volume, $secret := dict "passwords" (include "kumki.secret" .) "kumki-keys" (include "kumki.keys" .) }}
        {{- if $writes }}
        - {name: {{ $volume }}, emptyDir: {medium: Memory}}
        {{- else }}
        - {name: {{ $volume }}, secret: {secretName: {{ quote $secret }}, optional: {{ eq $name "prepare" }}}}
        {{- end }}
        {{- end }}
        {{- with $certificate }}
        - {name: kumki-tls, secret: {secretName: {{ quote . }}, items: [{key: tls.crt, path: tls.crt}], optional: true}}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
{{- end }}
{{- end }}
