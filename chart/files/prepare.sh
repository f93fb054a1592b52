# Runs before Helm changes any object. A broken cluster passes unless it would lose members, because the upgrade may be its repair.

# The pods still have their earlier values, so each may lack TLS. Then it gets only the request's first line, and never the password.
request() { tls_request "$@" 2>/dev/null || plain_request "${@:1:3}"; } # POD SECONDS LINE...

check_image
for pod in "${pods[@]}"; do
    check_data "$pod"
    if shows "$pod" /patroni '"pause": true' 2>/dev/null; then
        refuse 'the cluster is in maintenance mode, so a replaced pod would stay stopped; run "kumkictl resume" first'
    fi
done

# Kubernetes ends all surplus pods together, which could be the leader and its synchronous standby.
one_that_stays() { # PATH
    local pod
    for pod in "${pods[@]}"; do
        if passes "$pod" "$1"; then echo "$pod" && return; fi
    done
    return 1
}

successor() { one_that_stays /sync || one_that_stays /quorum; }

move_leadership() {
    local candidate count members
    candidate=$(one_that_stays '/replica?replication_state=streaming') ||
        refuse "replicas = $JOB_REPLICAS: none of the remaining members leads or streams, so commits could be lost; repair the cluster first"
    members=$(kumkictl list -f tsv)
    if [[ $members == *"Sync Standby"* || $members == *"Quorum Standby"* ]]; then
        if ! successor >/dev/null; then
            # Only a synchronous standby may take over, so all standbys become synchronous for a moment.
            count=$(setting "$candidate" synchronous_node_count 1)
            # shellcheck disable=SC2064
            trap "kumkictl edit-config --force -s synchronous_node_count=$count" EXIT
            kumkictl edit-config --force -s "synchronous_node_count=$(grep -c $'\tstreaming' <<<"$members")"
            await "a remaining member is synchronous" successor
        fi
        candidate=$(successor)
    fi
    kumkictl switchover --force --candidate "$candidate"
    kumkictl wait --for leader --member "$candidate" --timeout 30
}

shrinks() {
    getent hosts "$KUMKI_SCOPE-$JOB_REPLICAS.$KUMKI_SCOPE-members" >/dev/null ||
        kumkictl list -f tsv | awk -F '\t' -v first="$JOB_REPLICAS" 'sub(/.*-/, "", $2) && $2 + 0 >= first { found = 1 } END { exit !found }'
}

# "kubectl apply" also runs this Job at the installation, before etcd has its certificate.
[[ $JOB_OWN_ETCD == false || -e $keys/etcd.crt ]] || exit 0
if has_etcd && ! one_that_stays /leader &>/dev/null && shrinks; then move_leadership; fi
