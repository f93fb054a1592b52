# Replaces defaults.yml for a cluster that began with Kumki 0.5 or earlier, so that it stays as it is. It has asynchronous replication,
# no poolers, no backups, and no password for etcd or the REST API. docs/reference/editions.md says how to adopt those.
services:
  etcd:
    # After "git pull" with a strict umask, the scripts are unreadable until compose/prepare has run.
    command: [bash, -c, "[[ -r /opt/etcd.sh && -r /opt/etcd-join.sh ]] || exec etcd; . /opt/etcd.sh"]
    volumes: ["./etcd.sh:/opt/etcd.sh:ro", "../chart/files/etcd-join.sh:/opt/etcd-join.sh:ro"]
    environment: {ETCD_DATA_DIR: /var/lib/etcd/data}
  member: &unchanged {environment: {}}
  node: *unchanged
  node1: *unchanged
  node2: *unchanged
  node3: *unchanged
  haproxy: *unchanged
  pooler: {profiles: [poolers]}
