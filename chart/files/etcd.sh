#!/bin/bash
# Starts one of three etcd servers, after etcd-join.sh. Its ports 2389 and 2390 admit only this release's certificate.
# An etcd from a chart before 0.4 also keeps its old ports 2379 and 2380, which admit everybody, until etcd.closeOldPorts is set.
set -euo pipefail
volume=/var/lib/etcd keys=/etc/kumki-keys
own=$POD.$NAMESPACE.svc
pods=("${POD%-*}"-{0,1,2})
others=()
for pod in "${pods[@]}"; do [ "$pod" = "$POD" ] || others+=("$pod.$NAMESPACE.svc"); done

use_old_ports() { scheme=http client_port=2379 peer_port=2380; }
use_new_ports() { scheme=https client_port=2389 peer_port=2390; }
# A service mesh accepts connections to any port, so only an answer counts.
is_open() { timeout 3 bash -c 'exec 3<>"$0" && printf "GET /version HTTP/1.0\r\n\r\n" >&3 && grep -q etcdserver <&3' "/dev/tcp/$1/2379" 2>/dev/null; }
others_listen() { timeout 5 bash -c ': <"/dev/tcp/$1/$0" <"/dev/tcp/$2/$0"' "$1" "${others[@]}" 2>/dev/null; } # PORT

ask_others() {
    local tls=()
    [ "$scheme" = http ] || tls=(--cacert "$keys/etcd-ca.crt" --cert "$keys/etcd.crt" --key "$keys/etcd.key")
    etcdctl "${tls[@]}" --endpoints "$scheme://${others[0]}:$client_port,$scheme://${others[1]}:$client_port" "$@"
}

# The other two record the new address. They may have to elect a leader first.
move_to_new_ports() {
    local line attempt
    for attempt in 1 2 3; do
        others_listen 2390 && line=$(member list | grep -F "//$own:") &&
            member update "${line%%,*}" --peer-urls "https://$own:2390" && return
        sleep "$attempt"
    done
    return 1
}

use_new_ports
state=new cluster=
if [ ! -d $volume/data/member/wal ]; then
    rm -f $volume/old-ports-closed
    if is_open "${others[0]}" && is_open "${others[1]}" && ! { [ "$CLOSE_OLD_PORTS" = true ] && others_listen 2389; }; then use_old_ports; fi
    cluster=$(join_cluster "$POD" "$scheme://$own:$peer_port" docs/tasks/etcd.md)
    [ -z "$cluster" ] || state=existing
elif [ ! -e $volume/old-ports-closed ]; then
    [ "$CLOSE_OLD_PORTS" = true ] && move_to_new_ports || use_old_ports
fi
[ -n "$cluster" ] || for pod in "${pods[@]}"; do cluster+=${cluster:+,}$pod=$scheme://$pod.$NAMESPACE.svc:$peer_port; done

clients=https://0.0.0.0:2389 peers=https://0.0.0.0:2390
if [ "$scheme" = https ]; then
    touch $volume/old-ports-closed
    sync $volume
else
    echo "WARNING: the old ports 2379 and 2380 admit every client; set etcd.closeOldPorts=true"
    clients+=,http://0.0.0.0:2379 peers+=,http://0.0.0.0:2380
fi
# The certificate names the Services, but a peer connects from its pod's address.
# etcd 3.6 renamed the flag that allows this, and 3.7 refuses its old name.
any_address=peer-skip-client-san-verification
[[ $(etcd --help 2>&1) == *" --$any_address "* ]] || any_address=experimental-$any_address
exec etcd --name "$POD" --data-dir $volume/data --auto-compaction-retention 1 --listen-metrics-urls http://0.0.0.0:2381 \
    --listen-client-urls "$clients" --advertise-client-urls "$scheme://$own:$client_port" \
    --listen-peer-urls "$peers" --initial-advertise-peer-urls "$scheme://$own:$peer_port" \
    --{,peer-}client-cert-auth --{,peer-}trusted-ca-file=$keys/etcd-ca.crt --{,peer-}cert-file=$keys/etcd.crt --{,peer-}key-file=$keys/etcd.key \
    "--$any_address" --initial-cluster "$cluster" --initial-cluster-state "$state"
