#!/bin/bash
# etcd.sh [FILE]: starts an etcd server with the ETCD_* variables, or with those in FILE. A server that has lost its volume joins again.
set -euo pipefail
# shellcheck source=chart/files/etcd-join.sh
. /opt/etcd-join.sh
set -a
# shellcheck source=/dev/null
[ $# = 0 ] || . "$1"

# The compose files serve clusters with and without TLS, and defaults.yml chooses this directory.
if [ "$ETCD_DATA_DIR" = /var/lib/etcd/tls ]; then
    for name in "${!ETCD_@}"; do declare "$name=${!name//http:/https:}"; done
elif [ -d /var/lib/etcd/tls ]; then
    echo "ERROR: this cluster uses defaults.yml, but KUMKI_DEFAULTS doesn't name that file. Run compose/prepare, and let compose read compose/.env" >&2
    exit 1
fi

if [[ ! -d $ETCD_DATA_DIR/member/wal && ${ETCD_INITIAL_CLUSTER:-} == *,* ]]; then
    others=$(tr , '\n' <<<"$ETCD_INITIAL_CLUSTER" | sed "/^$ETCD_NAME=/d; s/.*=//; s/:2380$/:2379/" | paste -sd,)
    ask_others() { etcdctl --endpoints "$others" "$@"; }
    members=$(join_cluster "$ETCD_NAME" "$ETCD_INITIAL_ADVERTISE_PEER_URLS" compose/README.md)
    [ -z "$members" ] || export ETCD_INITIAL_CLUSTER=$members ETCD_INITIAL_CLUSTER_STATE=existing
fi
exec etcd
