# One writer on each node, so that a drain or a power cut leaves some. Each notes its acknowledged rows in a file.
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: writer}
spec:
  selector:
    matchLabels: {app: writer}
  template:
    metadata:
      labels: {app: writer}
    spec:
      terminationGracePeriodSeconds: 1
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 999, seccompProfile: {type: RuntimeDefault}}
      volumes: [{name: rows, emptyDir: {}}]
      containers:
        - name: writer
          image: IMAGE
          imagePullPolicy: IfNotPresent
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          resources:
            requests: {cpu: 100m}
          volumeMounts: [{name: rows, mountPath: /rows}]
          env:
            - {name: PGHOST, value: shop-primary}
            - {name: PGUSER, value: app}
            - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: shop-passwords, key: user-password}}}
          args:
            - bash
            - -c
            - |
              while sleep 0.3; do
                  psql -XqAt 'TIMEOUTS' \
                      <<<'INSERT INTO written DEFAULT VALUES RETURNING id \watch 0.2' >>/rows/acknowledged
              done
