# docs/start/kubernetes.md leads through the installation.

# For a parent chart whose dependency has "condition: kumki.enabled".
enabled: true
# Replaces the release's name in all objects, the cluster's name and walg.path. It can't change after the installation.
fullnameOverride: ""

# The number of members. Change it with "helm upgrade", which first moves the leadership to a pod that stays.
replicas: 3
# One server without etcd. "replicas", "etcd" and "cluster" don't apply.
standalone: false
# On OpenShift, the members get one more right, and the IDs 999 are left out of podSecurityContext. "helm template" needs true.
openShift: auto
# Keeps those IDs on OpenShift. A release that already runs with them needs this, because its files have that owner.
keepUserIds: false

# compose/prepare builds this image and etcd's.
image:
  repository: kumki
  # Default: the chart's version.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

database:
  # The password of the superuser "postgres". An empty one is generated once, and survives "helm uninstall".
  password: ""
  # True requires a password. A changed password is set even without it, and the old one is never needed.
  resetPassword: false
  # The application's database, its owner, and the owner's password.
  name: app
  user: app
  userPassword: ""
  # Your own Secret instead, with the keys postgres-password, user-password, agent-password, replication-password and
  # rest-password. PostgREST also needs postgrest-password. A standby cluster and its source need the same exporter-password.
  existingSecret: ""
  # Change this text, for example to today's date, to give the agents new passwords. With existingSecret, change them there first.
  passwordRotation: ""
  # More roles by name, such as reports: {memberOf: [pg_read_all_data]}. docs/start/kubernetes.md lists their settings.
  roles: {}
  # More databases by name, such as billing: {owner: reports, extensions: [hstore]}. The chart never drops a role or a database.
  databases: {}
  # The major version; default: the image's. Existing data is upgraded only with autoUpgrade, and the image needs both versions.
  version: ""
  autoUpgrade: false
  # Server parameters, such as max_connections: 200. They override the tuning.
  config: {}
  # File names (.sql or .sh) and their content. They run once, when the cluster is created.
  initScripts: {}

extensions:
  # Created in the application's database, and preloaded if they need it: "pgvector,pgaudit,pg_cron", or a list.
  enabled: ""

# Merged into the dynamic configuration (docs/reference/settings.md). A key that you remove here keeps its value there.
cluster:
  synchronous_mode: true
  synchronous_node_count: 1
  # Replaces a dead primary within seconds (docs/options/fast-failover.md). False waits for its lease.
  fast_failover: true
  loop_wait: 10
  # A new cluster on nodes with zones gets prefer_remote, and an existing one keeps its value. See docs/options/sites.md.
  # synchronous_cross_site: prefer_remote
# Merged into each member's local configuration, such as log: {type: json}.
configuration: {}

# A member's site is its node's label topology.kubernetes.io/zone.
zones:
  # Kubernetes before 1.35 doesn't tell a pod its zone. True adds a ClusterRole, with which the members read their nodes.
  readNodes: false
  # True spreads the members and etcd evenly over at least three zones. A pod that can't be placed so doesn't start.
  requireSpread: false

# The limits drive the tuning of PostgreSQL.
resources:
  requests: {cpu: 250m, memory: 1Gi}
  limits: {memory: 1Gi}

# These can't change after the installation.
persistence:
  size: 10Gi
  storageClass: ""
# With a size, each member keeps its WAL on a second volume.
walPersistence:
  size: ""
  storageClass: ""
# A member with an empty volume starts only once that is as large as the other members' largest. It raises its claim itself.
# Set false if the account that runs Helm may not list and patch claims.
growNewVolumes: true

# For the clients of PostgreSQL, the pooler and the REST API. By default, the chart issues a certificate that names the Services.
tls:
  # Refuses clients without TLS.
  required: false
  # A Secret with tls.crt and tls.key, such as cert-manager's. The members notice its renewal.
  existingSecret: ""
  # More DNS names or IP addresses for the chart's certificate.
  extraNames: []
  # Change this text to get a new key and certificate from the same CA.
  renewal: ""
  # The REST API uses the chart's certificate, also with existingSecret. False sends its password unencrypted.
  rest: true

service:
  type: ClusterIP
  # For all three Services. Well-known annotations that claim a DNS name or an address go only to the primary's.
  annotations: {}
  # For one Service: type, annotations, nodePort, loadBalancerIP, loadBalancerClass and loadBalancerSourceRanges.
  primary: {}
  standbys: {}
  pooler: {}
  # The family of the pods' first address.
  ipFamily: IPv4

etcd:
  # An existing etcd, as a list of HOST:PORT. Its login and TLS go into configuration.etcd3 or env.
  hosts: []
  # The rest describes the chart's own etcd. Its image needs bash, etcd and etcdctl.
  image:
    repository: kumki-tools
    tag: ""
    pullPolicy: IfNotPresent
  resources:
    requests: {cpu: 100m, memory: 128Mi}
  persistence:
    size: 4Gi
    storageClass: ""
  podSecurityContext: {runAsUser: 999, runAsGroup: 999, fsGroup: 999}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  topologySpreadConstraints: []
  podLabels: {}
  podAnnotations: {}
  priorityClassName: ""

# An empty value leaves the choice to the agent (docs/reference/settings.md).
pgbouncer:
  enabled: false
  # Default: "session". With "transaction", some frameworks lose commits or settings without an error. Read docs/tasks/pooler.md first.
  poolMode: ""
  maxClientConn: ""
  defaultPoolSize: ""

postgrest:
  enabled: false
  schemas: public
  replicas: 1
  image:
    repository: postgrest/postgrest
    tag: v12.2.3
    pullPolicy: IfNotPresent
  resources: {}
  podLabels: {}
  podAnnotations: {}
  # More variables, such as PGRST_JWT_SECRET.
  env: []

# Backups. Other charts use this name, but the program is pgBackRest, which can't read WAL-G's backups.
walg:
  enabled: false
  # Set one bucket or container.
  s3: {bucket: "", region: us-east-1, endpoint: "", uriStyle: host}
  gcs: {bucket: ""}
  azure: {container: ""}
  # Default: /NAMESPACE/RELEASE.
  path: ""
  # A Secret whose keys become variables, such as PGBACKREST_REPO1_S3_KEY and PGBACKREST_REPO1_S3_KEY_SECRET.
  existingSecret: ""
  # A Secret whose ca.crt verifies the storage server.
  caSecret: ""
  # More options of pgBackRest, such as repo1-s3-key-type: web-id.
  options: {}
  # Test restores. They need room for a second copy of the data, on its volume or in a directory of extraVolumeMounts.
  verify:
    # 0 turns the schedule off.
    intervalHours: 0
    # It must return true in that database (default: postgres).
    query: ""
    database: ""
    directory: ""
    # Default: the first streaming standby by name.
    member: ""

# Tells "kumkictl doctor" and the alerts that this release has no backups on purpose.
withoutBackups: false

# Creates the cluster from the bucket of "walg", as docs/tasks/recover.md describes. It never touches existing data.
fromBackup:
  # "recovery" replaces a lost release, and "clone" copies another one.
  mode: ""
  # Such as "2026-12-18 10:32:40+01". Default: the end of the archive.
  time: ""
  # For Citus, instead of a time.
  restorePoint: ""
  # The timeline to follow. 0 is the cluster's own.
  timeline: 0
  # Ends the replay at a gap in the WAL, and loses all later commits.
  acceptGap: false
  # A clone's source: the name of its release, and its walg.path, which is /NAMESPACE/RELEASE by default.
  stanza: ""
  path: ""

monitoring:
  # PostgreSQL's own metrics, from prometheus-postgres-exporter on port 9187 of each member.
  exporter:
    enabled: false
    # Such as --collector.stat_statements. It gets extraVolumeMounts too.
    args: []
    resources:
      requests: {cpu: 10m, memory: 32Mi}
      limits: {memory: 256Mi}
  # These two need the Prometheus Operator.
  podMonitor: false
  # --set-file monitoring.rules=docs/monitoring/alerts.yml
  rules: ""
  # --set-file monitoring.dashboard=docs/monitoring/grafana-dashboard.json
  dashboard: ""
  labels: {}

# For the members' pods. The Jobs also get the variables, volumes, user, node selector and tolerations.
env: []
extraVolumes: []
extraVolumeMounts: []
# Each needs its own securityContext. While one isn't ready, its pod isn't either, which holds up upgrades and drains.
extraContainers: []
podLabels: {}
podAnnotations: {}
serviceAccountAnnotations: {}
podSecurityContext: {runAsUser: 999, runAsGroup: 999, fsGroup: 999}
nodeSelector: {}
tolerations: []
# Replaces the default, which prefers different nodes and zones.
affinity: {}
# One without a labelSelector counts the members of this release.
topologySpreadConstraints: []
priorityClassName: ""
terminationGracePeriodSeconds: 90

# For the pods of all Jobs, also that of "helm test". A Job never completes while an ordinary sidecar runs, so keep a mesh's out.
jobs:
  podLabels: {}
  podAnnotations: {}
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 512Mi}
# How long a Job waits for the members at each of its steps.
jobTimeoutSeconds: 900
