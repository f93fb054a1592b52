# shellcheck shell=bash
# How an etcd server starts, in the chart and in compose/. The caller defines ask_others, which runs etcdctl against the other servers.
member() { ask_others member "$@"; }

# Prints the flag that admits a peer from any address. etcd 3.6 renamed it, and 3.7 refuses its old name.
any_address_flag() {
    local flag=peer-skip-client-san-verification
    [[ $(etcd --help 2>&1) == *" --$flag "* ]] || flag=experimental-$flag
    echo "--$flag"
}

# A server that has lost its volume has also lost its votes, so it must join as a new member. This then prints the members
# for etcd's --initial-cluster. It prints nothing if the server takes part in the cluster's first start.
join_cluster() { # NAME PEER-URL PAGE
    local own=${2#*:} members line
    own=${own%:*}
    if ! members=$(member list 2>/dev/null); then
        # Two empty servers would form a majority that doesn't know the synchronous standby.
        [ -n "$(ask_others get / --prefix --keys-only --limit 1 --consistency s 2>/dev/null)" ] || return 0
        echo 'ERROR: this volume is empty, and the rest of etcd has no majority. Start the third server, or see' \
            "\"Two volumes of etcd are lost\" in $3" >&2
        return 1
    fi
    line=$(grep -F "$own:" <<<"$members" || true)
    # Only a member that has run has a client URL. One that was only added may have another peer URL.
    if [[ $line == *"$own:"23[78]9* || $line == *", unstarted,"* ]]; then
        member remove "${line%%,*}" >&2 || return
        line=
    fi
    [ -n "$line" ] || member add "$1" --peer-urls "$2" | grep -oP '^ETCD_INITIAL_CLUSTER="\K[^"]+'
}
