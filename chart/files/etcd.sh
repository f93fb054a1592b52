#!/bin/bash
# Starts one of three etcd servers, after etcd-join.sh. Its ports 2389 and 2390 admit only this release's certificate.
set -euo pipefail
volume=/var/lib/etcd keys=/etc/kumki-keys
own=$POD.$NAMESPACE.svc
pods=("${POD%-*}"-{0,1,2})
others=()
for pod in "${pods[@]}"; do [ "$pod" = "$POD" ] || others+=("$pod.$NAMESPACE.svc"); done

ask_others() {
    etcdctl --cacert "$keys/etcd-ca.crt" --cert "$keys/etcd.crt" --key "$keys/etcd.key" \
        --endpoints "https://${others[0]}:2389,https://${others[1]}:2389" "$@"
}

state=new cluster=
if [ ! -d $volume/data/member/wal ]; then
    cluster=$(join_cluster "$POD" "https://$own:2390" docs/tasks/etcd.md)
    [ -z "$cluster" ] || state=existing
    # Without this file, the chart 0.7.0 would open the ports 2379 and 2380 after a rollback.
    touch $volume/old-ports-closed
    sync $volume
elif [ ! -e $volume/old-ports-closed ]; then
    echo "ERROR: this server's data is for the ports 2379 and 2380, which admit every client." \
        "Go back to the chart 0.7.0, close them with etcd.closeOldPorts=true, and then upgrade again" >&2
    exit 1
fi
[ -n "$cluster" ] || for pod in "${pods[@]}"; do cluster+=${cluster:+,}$pod=https://$pod.$NAMESPACE.svc:2390; done

# The certificate names the Services, but a peer connects from its pod's address.
exec etcd --name "$POD" --data-dir $volume/data --auto-compaction-retention 1 --listen-metrics-urls http://0.0.0.0:2381 \
    --listen-client-urls https://0.0.0.0:2389 --advertise-client-urls "https://$own:2389" \
    --listen-peer-urls https://0.0.0.0:2390 --initial-advertise-peer-urls "https://$own:2390" \
    --{,peer-}client-cert-auth --{,peer-}trusted-ca-file=$keys/etcd-ca.crt --{,peer-}cert-file=$keys/etcd.crt --{,peer-}key-file=$keys/etcd.key \
    "$(any_address_flag)" --initial-cluster "$cluster" --initial-cluster-state "$state"
