#!/bin/bash
# etcd.sh [FILE]: starts an etcd server with the ETCD_* variables, or with those in FILE. A server that has lost its volume joins again.
set -euo pipefail
# shellcheck source=chart/files/etcd-join.sh
. /opt/etcd-join.sh
set -a
# shellcheck source=/dev/null
[ $# = 0 ] || . "$1"

# defaults.yml chooses this directory. The compose files' URLs have http, because "up" would replace all servers at once if they changed.
if [ "$ETCD_DATA_DIR" = /var/lib/etcd/tls ]; then
    if [[ -d /var/lib/etcd/data/member && ! -d $ETCD_DATA_DIR/member ]]; then
        echo "ERROR: this volume has the keys of a cluster without TLS. Run compose/migrate with the name of this compose project" >&2
        exit 1
    fi
    for name in "${!ETCD_@}"; do declare "$name=${!name//http:/https:}"; done
fi

if [[ ! -d $ETCD_DATA_DIR/member/wal && ${ETCD_INITIAL_CLUSTER:-} == *,* ]]; then
    others=$(tr , '\n' <<<"$ETCD_INITIAL_CLUSTER" | sed "/^$ETCD_NAME=/d; s/.*=//; s/:2380$/:2379/" | paste -sd,)
    ask_others() { etcdctl --endpoints "$others" "$@"; }
    members=$(join_cluster "$ETCD_NAME" "$ETCD_INITIAL_ADVERTISE_PEER_URLS" compose/README.md)
    [ -z "$members" ] || export ETCD_INITIAL_CLUSTER=$members ETCD_INITIAL_CLUSTER_STATE=existing
fi

# Only the flag stays, because etcd refuses a second form of the same setting.
if [ "${ETCD_EXPERIMENTAL_PEER_SKIP_CLIENT_SAN_VERIFICATION:-}" = true ]; then
    unset ETCD_{EXPERIMENTAL_,}PEER_SKIP_CLIENT_SAN_VERIFICATION
    exec etcd "$(any_address_flag)"
fi
exec etcd
