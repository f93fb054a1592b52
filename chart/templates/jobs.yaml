{{- /* Helm replaces a Job, which also ends one that still runs. "kubectl apply" can't change a Job, so it needs a new name. */}}
{{- $byHelm := lookup "v1" "ServiceAccount" .Release.Namespace "default" }}
{{- range $name, $hooks := dict "prepare" "pre-upgrade,pre-rollback" "apply" "post-install,post-upgrade,post-rollback" "test" "test" }}
{{- $spec := include "kumki.job" (list $ $name) }}
{{- $checksum := empty $byHelm | ternary (print "-" (sha256sum $spec | trunc 8)) "" }}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "kumki.metadata" (list $ "job" (print "-" $name $checksum)) | nindent 2 }}
  annotations:
    helm.sh/hook: {{ $hooks }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
{{ $spec }}
{{- end }}

{{- /* Takes the root and the Job's name. */}}
{{- define "kumki.job" -}}
{{- $name := last . }}
{{- with $root := first . }}
{{- $job := list . "job" }}
{{- /* The scripts are arguments, because the first Job runs before Helm updates any ConfigMap. */}}
{{- $script := .Files.Get "files/job.sh" }}
{{- range get (dict "prepare" "prepare" "apply" "effects apply setup finish" "test" "effects test") $name | splitList " " }}
{{- $script = print $script ($root.Files.Get (printf "files/%s.sh" .)) }}
{{- end -}}
spec:
  backoffLimit: 2
  podFailurePolicy:
    rules:
      - action: FailJob
        onExitCodes: {operator: In, values: [10]}
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: {{ include "kumki.selector" $job }}
    spec:
      {{- include "kumki.pod" $job | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: {{ $name }}
          {{- include "kumki.container" .Values.image | nindent 10 }}
          args: [bash, -c, {{ include "kumki.literal" $script }}]
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 512Mi}
          env:
            {{- include "kumki.access" . | nindent 12 }}
            {{- range $variable, $value := include "kumki.contents" . | fromYaml }}
            - {name: {{ $variable }}, value: {{ include "kumki.literal" $value }}}
            {{- end }}
            - {name: JOB_CONFIGURATION, value: {{ pick .Values.configuration "etcd3" "ctl" | toJson | include "kumki.literal" }}}
            - {name: JOB_PARAMETERS, value: {{ include "kumki.parameters" . | include "kumki.literal" }}}
            - {name: JOB_REPLICAS, value: {{ include "kumki.replicas" . | quote }}}
            - {name: JOB_TEMPLATE, value: {{ include "kumki.template" . | quote }}}
            - {name: JOB_MAJOR, value: {{ toString .Values.database.version | regexFind "^[0-9]+" | quote }}}
            - {name: JOB_UPGRADE, value: {{ quote .Values.database.autoUpgrade }}}
            - {name: JOB_POOLER, value: {{ quote .Values.pgbouncer.enabled }}}
            - {name: JOB_BACKUPS, value: {{ quote .Values.walg.enabled }}}
            - {name: JOB_TIMEOUT, value: {{ eq $name "test" | ternary 60 (int .Values.jobTimeoutSeconds) | quote }}}
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: passwords, mountPath: /etc/passwords, readOnly: true}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: passwords, secret: {secretName: {{ include "kumki.secret" . | quote }}, optional: {{ eq $name "prepare" }}}}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
{{- end }}
{{- end }}
