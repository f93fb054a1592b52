{{- if not (or .Values.standalone .Values.etcd.hosts) }}
{{- $etcd := list . "etcd" }}
{{- $metadata := include "kumki.metadata" (append $etcd "-etcd") | nindent 2 }}
{{- $selector := include "kumki.selector" $etcd -}}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- $metadata }}
  annotations:
    {{- /* checks.yaml reads this, and so does the chart 0.7.0. */}}
    kumki.io/old-ports: closed
spec:
  serviceName: {{ include "kumki.name" . }}-etcd
  replicas: 3
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels: {{ $selector }}
  {{- include "kumki.claims" (dict "data" .Values.etcd.persistence) | nindent 2 }}
  template:
    metadata: {{- include "kumki.podMetadata" $etcd | nindent 6 }}
    spec:
      {{- include "kumki.pod" $etcd | nindent 6 }}
      {{- include "kumki.placement" $etcd | nindent 6 }}
      # An etcd that ignores SIGTERM must not hold up a drain.
      terminationGracePeriodSeconds: 15
      containers:
        - name: etcd
          {{- include "kumki.container" $etcd | nindent 10 }}
          args: [bash, -c, {{ include "kumki.literal" (print (.Files.Get "files/etcd-join.sh") (.Files.Get "files/etcd.sh")) }}]
          resources: {{ toJson .Values.etcd.resources }}
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NAMESPACE, value: {{ quote .Release.Namespace }}}
          ports:
            - {name: metrics, containerPort: 2381}
            - {name: tls-client, containerPort: 2389}
            - {name: tls-peer, containerPort: 2390}
          readinessProbe:
            httpGet: {path: /health, port: metrics}
            periodSeconds: 3
            timeoutSeconds: 3
          volumeMounts:
            - {name: data, mountPath: /var/lib/etcd}
            - {name: keys, mountPath: /etc/kumki-keys, readOnly: true}
      volumes:
        - {name: keys, secret: {{ include "kumki.someKeys" (list (include "kumki.keys" .) "etcd-ca.crt" "etcd.crt" "etcd.key") }}}
---
{{ include "kumki.budget" (append $etcd "-etcd") }}
{{- range until 3 }}
---
# A Service's address outlives the pod, so no DNS cache delays a replaced pod's return.
apiVersion: v1
kind: Service
metadata: {{- include "kumki.metadata" (append $etcd (printf "-etcd-%d" .)) | nindent 2 }}
spec:
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: {{ include "kumki.name" $ }}-etcd-{{ . }}
  ports:
    {{- /* "helm template" can't refuse servers that still use this port. While etcd.sh stops one, the other two need it for their majority. */}}
    - {name: peer, port: 2380}
    - {name: tls-client, port: 2389}
    - {name: tls-peer, port: 2390}
{{- end }}
---
# A client that can write to etcd can run commands in the members' pods, so this is a second barrier.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- $metadata }}
spec:
  podSelector:
    matchLabels: {{ $selector }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{ $selector }}
    - ports: [{port: 2389, protocol: TCP}]
      from:
        {{- range list "member" "job" }}
        - podSelector:
            matchLabels: {{ include "kumki.selector" (list $ .) }}
        {{- end }}
{{- end }}
