# What tools/test/run-kubernetes observes and checks.

expect() { [ "$2" = "$3" ] || fail "$1 is '$2', not '$3'"; } # WHAT ACTUAL EXPECTED

# Each command gets a process group, so that its children end with it.
background() {
    set -m
    "$@" </dev/null &
    set +m
}
stop_background() {
    local pid
    for pid in $(jobs -pr); do kill -- "-$pid"; done
}

field() { kubectl get "$1" -o "jsonpath={$2}"; } # OBJECT PATH
images_of() { kubectl get statefulsets "$1" "$1-etcd" -o 'jsonpath={..containers[0].image}'; } # RELEASE
sql() { kubectl exec "$1" -c kumki -- psql -XqAt -c "$2"; } # POD SQL
ctl() { kubectl exec shop-0 -c kumki -- kumkictl "$@"; }

# The pod that the primary's Service leads to.
leader() {
    local address
    address=$(field endpointslice/shop-primary '.endpoints[0].addresses[0]') && [ -n "$address" ] &&
        kubectl get pods -l app.kubernetes.io/component=member --field-selector "status.podIP=$address" -o 'jsonpath={.items[0].metadata.name}'
}
leader_is_not() {
    local now
    now=$(leader) && [ "$now" != "$1" ]
}

# One line for each version of the slice: the time, and its addresses.
watch_slice() {
    local addresses
    kubectl get endpointslices --field-selector metadata.name=shop-primary --watch -o 'jsonpath={.endpoints[*].addresses[*]}{"\n"}' |
        while read -r addresses; do echo "${EPOCHREALTIME/,/.} $addresses"; done >>"$work/slice"
}

# Measures from the log line with which the server ends its promotion. The nodes' clocks must agree with this machine's.
check_new_leader() { # OLD_LEADER
    local pod promoted delay limit
    await 90 "the slice has an address" awk 'END { exit NF < 2 }' "$work/slice"
    await 90 "another member leads" leader_is_not "$1"
    pod=$(leader)
    promoted=$(kubectl logs "$pod" -c kumki | grep 'database system is ready to accept connections' | tail -n 1)
    promoted=$(date -d "${promoted%% \[*}" +%s.%3N)
    delay=$(awk -v promoted="$promoted" -v address="$(field "pod/$pod" .status.podIP)" \
        '$2 == address && last != address { at = $1 } { last = $2 } END { if (at) printf "%d", (at - promoted) * 1000 }' "$work/slice")
    say "  the slice named $pod ${delay:-?} ms after its promotion"
    limit=$(awk -v cores="$(nproc)" '{ printf "%d", 1000 * ($1 > cores ? $1 / cores : 1) }' /proc/loadavg)
    [[ -n $delay && ${delay#-} -le $limit ]] || fail "the slice must follow within $limit ms at this load; see $work/slice"
}

rest() { # POD PATH: the body of the answer
    kubectl exec -i "$1" -c kumki -- bash -s "$2" <<'END'
cd /etc/kumki-keys
printf '%s\r\n' "GET $1 HTTP/1.0" "Authorization: Basic $(printf admin:%s "$(<rest-password)" | base64 -w0)" '' |
    openssl s_client -quiet -verify_quiet -verify_return_error -CAfile ca.crt -verify_hostname shop-primary 127.0.0.1:8008 | sed '1,/^\r$/d'
END
}
zone_of() { field "node/$(field "pod/$1" .spec.nodeName)" '.metadata.labels.topology\.kubernetes\.io/zone'; } # POD
etcd_sites_are_zones() {
    local pod
    for pod in shop-etcd-{0,1,2}; do
        rest shop-0 /config | jq -e --arg pod "$pod" --arg zone "$(zone_of "$pod")" '.etcd_sites | ., .[$pod] == $zone' || return
    done
}
check_zones() {
    local pod
    for pod in shop-{0,1,2}; do expect "the site of $pod" "$(rest "$pod" /patroni | jq .site)" "\"$(zone_of "$pod")\""; done
    await 60 "etcd_sites has the zones of etcd's pods" etcd_sites_are_zones
    expect "the list of etcd's zones" "$(rest shop-0 /config | jq -r '.etcd_sites[]' | sort | xargs)" "1 2 3"
    expect synchronous_cross_site "$(rest shop-0 /config | jq -r .synchronous_cross_site)" prefer_remote
    await 120 "the verdict says that the loss of a zone is survived" survives_site_loss
}
survives_site_loss() { rest shop-0 /verdict | jq -e '.answers.site_loss | ., .answer == "yes"'; }

# Asks each port from a pod without credentials, with and without TLS.
open_etcd_ports() {
    kubectl exec -i daemonset/writer -- bash <<'END' | xargs
ask() { printf 'GET /version HTTP/1.0\r\n\r\n' | timeout 5 "$@" 2>/dev/null | grep -aq etcdserver; }
for place in {0,1,2}:{2379,2380,2389,2390}; do
    if ask bash -c 'exec 3<>"$0" && cat >&3 && cat <&3' "/dev/tcp/shop-etcd-${place/://}" || ask openssl s_client -quiet "shop-etcd-$place"; then
        echo "$place"
    fi
done
END
}

acknowledged() {
    local writer
    for writer in $(kubectl get pods -l app=writer -o name); do kubectl exec "$writer" -- cat /rows/acknowledged || return; done
    [ ! -e "$work/pooled" ] || cat "$work/pooled"
}
note_rows() { acknowledged | grep . | sort >"$work/acknowledged"; }
writes_arrive() { [ "$(sql "$(leader)" "SELECT max(at) > now() - interval '1 s' FROM written")" = t ]; }

# In seconds, since the last check of the cluster.
longest_pause() {
    sql "$(leader)" 'SELECT round(extract(epoch FROM max(gap)), 1) FROM (SELECT at - lag(at) OVER (ORDER BY at) AS gap FROM written WHERE NOT checked) gaps'
}

# After each step.
check_cluster() {
    local pod pause
    kubectl rollout status statefulset/shop statefulset/shop-etcd --timeout 4m >/dev/null
    await 120 "all members are healthy" ctl wait --members "$(field statefulset/shop .spec.replicas)" --timeout 30
    await 30 "the writers write" writes_arrive
    await 60 "all writers answer" note_rows
    pod=$(leader)
    sql "$pod" 'SELECT id FROM written' | sort >"$work/stored"
    expect "the number of lost rows" "$(comm -23 "$work/acknowledged" "$work/stored" | wc -l)" 0
    expect "the list of slices with several addresses" "$(awk 'NF > 2' "$work/slice")" ""
    pause=$(longest_pause)
    sql "$pod" 'UPDATE written SET checked = true WHERE NOT checked'
    say "  $pod leads and has all $(wc -l <"$work/acknowledged") acknowledged rows; the longest pause was $pause s"
}

# Writes through one pod's pooler until the table "running" is empty. An error counts unless that pod is ending or gone.
pooled_client() { # POD
    local state='.metadata.uid},{.status.podIP},{.metadata.deletionTimestamp' before address
    while :; do
        await 300 "$1 is ready" kubectl wait "pod/$1" --for condition=Ready --timeout 20s
        before=$(field "pod/$1" "$state") && [[ $before =~ ,(.+),$ ]] || { sleep 1 && continue; }
        address=${BASH_REMATCH[1]}
        kubectl exec -i daemonset/writer -- psql -XqAt -v ON_ERROR_STOP=1 \
            "host=$address port=6432 keepalives_idle=2 keepalives_interval=1 tcp_user_timeout=5000" >>"$work/pooled" 2>"$work/$1.error" \
            <<<"INSERT INTO written (pooler) SELECT '$1' FROM running RETURNING id \\watch interval=0.1 min_rows=1" && return
        [ "$(field "pod/$1" "$state" 2>&1)" != "$before" ] || fail "a pooled client of $1 saw an error: $(<"$work/$1.error")"
    done
}
all_poolers_write() { [ "$(sql "$(leader)" "SELECT count(DISTINCT pooler) FROM written WHERE at > now() - interval '1 s'")" = 3 ]; }

with_pooled_clients() { # COMMAND...
    local pod pid clients=()
    sql "$(leader)" 'DELETE FROM running; INSERT INTO running DEFAULT VALUES'
    for pod in shop-{0,1,2}; do
        background pooled_client "$pod"
        clients+=($!)
    done
    await 30 "all poolers write" all_poolers_write
    "$@"
    await 60 "all poolers write" all_poolers_write
    sql "$(leader)" 'DELETE FROM running'
    for pid in "${clients[@]}"; do wait "$pid"; done
    say "  the pooled clients of the other pods saw no error"
}

save_logs() {
    local pod
    kubectl get pods -o wide
    kubectl get events >"$work/events.log"
    for pod in $(kubectl get pods -o name); do kubectl logs --all-containers --request-timeout 5s "$pod" >"$work/${pod#*/}.log" 2>&1; done
    say "the logs are in $work"
}
