#!/bin/bash
# Starts one of three etcd servers. One that has lost its volume has also lost its votes, so it must join as a new member.
set -euo pipefail
url() { echo "http://$1.$NAMESPACE.svc:$2"; }
all= others= state=new
for pod in "${POD%-*}"-{0,1,2}; do
    all+=,$pod=$(url "$pod" 2380)
    [ "$pod" = "$POD" ] || others+=,$(url "$pod" 2379)
done
peer=$(url "$POD" 2380)
client=$(url "$POD" 2379)
member() { etcdctl --endpoints "${others#,}" member "$@"; }

if [ ! -d /var/lib/etcd/data/member/wal ] && members=$(member list); then
    own=$(grep -F "$peer" <<<"$members" || true)
    # Only a member that has run has a client URL.
    if [[ $own == *"$client"* ]]; then
        member remove "${own%%,*}"
        own=
    fi
    [ -n "$own" ] || member add "$POD" --peer-urls "$peer"
    [[ $own == *", started,"* ]] || state=existing
fi
exec etcd --name "$POD" --data-dir /var/lib/etcd/data --auto-compaction-retention 1 \
    --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls "$client" \
    --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls "$peer" \
    --initial-cluster "${all#,}" --initial-cluster-state "$state"
