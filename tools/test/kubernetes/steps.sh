# The steps of tools/test/run-kubernetes. All need "install". "own-certificate", "drain" and "upgrade" also need "options", and three members.
all_steps=(install delete power-off options own-certificate drain upgrade refusals lost-volumes scale reinstall other-stores)

image_values() { echo "$1.repository=${2%:*},$1.tag=${2##*:}"; } # KEY IMAGE
upgrade() { helm upgrade shop ./chart --reset-then-reuse-values "$@"; }
logs_in() { kubectl exec daemonset/writer -- env "PGPASSWORD=$2" psql -XAt -U "$1" -d app -c 'SELECT current_user'; }

step_install() {
    local zones=()
    [ "$own" = no ] || zones=(--set 'zones.readNodes=true,zones.requireSpread=true')
    new_namespace
    helm install shop ./chart "${images[@]}" "${zones[@]}"
    helm test shop
    [ "$own" = no ] || check_zones
    [ "$own" = no ] || expect "the list of images" "$(images_of shop)" "kumki:$version kumki-tools:$version"
    create_tables
    start_writers
    expect "the list of etcd's ports that answer a stranger" "$(open_etcd_ports)" ""
}
create_tables() {
    rm -f "$work/pooled"
    sql "$(leader)" 'SET ROLE app; CREATE TABLE running ();
        CREATE TABLE written (id uuid DEFAULT gen_random_uuid(), at timestamptz DEFAULT now(), pooler text, checked bool DEFAULT false)'
}
page=docs/start/kubernetes.md
start_writers() {
    local timeouts
    timeouts=$(grep -oP '/login/uri\)&\Kconnect_timeout.*tcp_user_timeout=\d+' $page) || fail "$page has no time-outs for a client"
    sed "s|IMAGE|$IMAGE|; s|TIMEOUTS|${timeouts//&/ }|" tools/test/kubernetes/writers.yml | kubectl apply -f - >/dev/null
    kubectl rollout status daemonset/writer --timeout 2m >/dev/null
}

step_delete() {
    local old
    old=$(leader)
    kubectl delete pod "$old" >/dev/null
    check_new_leader "$old"
}

# The worst case: etcd's leader loses power too.
step_power_off() {
    local old node
    await 60 "the verdict expects a fast failover" expects_fast_failover
    [ "$own" = yes ] || { say "  SKIPPED: this test can't power your nodes off" && return; }
    old=$(leader)
    node=$(field "pod/$old" .spec.nodeName)
    await 60 "etcd's leader is beside the primary" move_etcd_leader "$node"
    tools/test/kubernetes-cluster power-off "$node"
    check_new_leader "$old"
    await 30 "the writers write" writes_arrive
    tools/test/kubernetes-cluster power-on "$node"
    [ "$(longest_pause | cut -d. -f1)" -lt 20 ] || fail "writes paused for $(longest_pause) s, so the lease has decided"
}
move_etcd_leader() { # NODE
    local pod
    pod=$(kubectl get pods -l app.kubernetes.io/component=etcd --field-selector "spec.nodeName=$1" -o 'jsonpath={.items[0].metadata.name}')
    kubectl exec -i "$pod" -- bash <<'END'
export ETCDCTL_CACERT=/etc/kumki-keys/etcd-ca.crt ETCDCTL_CERT=/etc/kumki-keys/etcd.crt ETCDCTL_KEY=/etc/kumki-keys/etcd.key
all=$(echo "https://${POD%-*}-"{0,1,2}".$NAMESPACE.svc:2389" | tr ' ' ,)
etcdctl --endpoints "$all" move-leader "$(etcdctl --endpoints "$all" member list | grep -F ", $POD," | cut -d, -f1)"
END
}
expects_fast_failover() { rest "$(leader)" /patroni | jq -e '.estimated_seconds.failover | ., . != null and . < 10'; }

step_options() {
    local place
    new_certificate
    upgrade --set pgbouncer.enabled=true,pgbouncer.poolMode=transaction \
        --set 'extensions.enabled=pgvector\,pgaudit\,pg_cron,database.config.statement_timeout=1h' \
        --set 'monitoring.exporter.enabled=true,tls.required=true,tls.existingSecret=own-tls' \
        --set 'database.roles.daily_report.memberOf={pg_read_all_data},database.databases.reports.owner=daily_report'
    helm test shop
    expect "the list of extensions" "$(sql "$(leader)" "SELECT string_agg(extname, ' ' ORDER BY extname) FROM pg_extension")" \
        "pg_cron pgaudit plpgsql vector"
    expect "the second login" "$(verified shop-daily-report-login shop-primary:5432 'SELECT current_user, current_database()' <"$work/own.crt")" \
        "daily_report|reports"
    for place in 'host=shop-primary' 'host=shop-pooler port=6432'; do
        ! kubectl exec daemonset/writer -- psql "$place sslmode=disable" -c '' 2>"$work/refusal" || fail "$place admits a client without TLS"
    done
}

# As cert-manager does, it changes only the Secret.
new_certificate() {
    openssl req -x509 -newkey rsa:2048 -nodes -days 90 -subj /CN=shop -addext subjectAltName=DNS:shop-primary,DNS:shop-pooler \
        -keyout "$work/own.key" -out "$work/own.crt" 2>/dev/null
    kubectl create secret tls own-tls --cert "$work/own.crt" --key "$work/own.key" --dry-run=client -o yaml | kubectl apply -f - >/dev/null
}
shows_own_certificate() { verified shop-app-login "$1" '' <"$work/own.crt"; } # HOST:PORT
step_own_certificate() {
    new_certificate
    await 180 "the primary has the new certificate" shows_own_certificate shop-primary:5432
    await 180 "a pooler has it" shows_own_certificate shop-pooler:6432
}

step_drain() { with_pooled_clients drain_leader; }
drain_leader() {
    local old
    old=$(leader)
    drained=$(field "pod/$old" .spec.nodeName)
    kubectl drain "$drained" --ignore-daemonsets --delete-emptydir-data --timeout 3m >/dev/null
    check_new_leader "$old"
    await 30 "the writers write" writes_arrive
    kubectl uncordon "$drained" >/dev/null
    drained=
}

step_upgrade() {
    local pod password="new 'pass\$\$ $SRANDOM"
    with_pooled_clients upgrade --set-string "$(image_values image "$NEXT_IMAGE"),database.password=$password" \
        --set database.resetPassword=true,database.config.max_connections=150,database.config.statement_timeout=null
    for pod in shop-{0,1,2}; do
        expect "the image of $pod" "$(field "pod/$pod" '.spec.containers[0].image')" "$NEXT_IMAGE"
        expect "max_connections and statement_timeout of $pod" "$(sql "$pod" 'SHOW max_connections; SHOW statement_timeout' | xargs)" "150 0"
    done
    expect "the role with the new password" "$(logs_in postgres "$password")" postgres
}

refused() { # MESSAGE VALUES
    ! upgrade --set "$2" 2>"$work/refusal" || fail "helm upgrade accepted $2"
    grep -q "$1" "$work/refusal" || fail "the refusal of $2 doesn't say '$1': $(<"$work/refusal")"
}
step_refusals() {
    refused "second primary" standalone=true
    refused "the image lacks missing" extensions.enabled=missing
    refused "unknown keys are ignored: log.levl" configuration.log.levl=DEBUG
    refused loop_wiat cluster.loop_wiat=5
    refused "can't add a volume" walPersistence.size=1Gi
    refused max_conections database.config.max_conections=200
    upgrade --set database.config.max_conections=null
    ctl pause --wait >/dev/null
    refused "maintenance mode" podAnnotations.changed=now
    ctl resume --wait >/dev/null
}

step_lost_volumes() {
    local standby=shop-2
    leader_is_not "$standby" || standby=shop-1
    if [ "$own" = yes ]; then
        kubectl patch pvc data-shop-0 -p 'spec: {resources: {requests: {storage: 200Gi}}}' >/dev/null
        await 30 "the claim has grown" has_grown data-shop-0
    fi
    kubectl delete pvc "data-$standby" data-shop-etcd-1 --wait=false >/dev/null
    kubectl delete pod "$standby" shop-etcd-1 >/dev/null
    [ "$own" = no ] || await 120 "the new claim has grown" has_grown "data-$standby"
}
has_grown() { [ "$(field "pvc/$1" .status.capacity.storage)" = 200Gi ]; } # CLAIM

# The worst case: both the leader and its synchronous standby go.
step_scale() {
    upgrade --set replicas=4
    expect "the size of the added volume" "$(field pvc/data-shop-3 .status.capacity.storage)" "$(field pvc/data-shop-0 .status.capacity.storage)"
    # These two may share a zone.
    ctl edit-config --force -s synchronous_node_count=3 -s synchronous_cross_site=any >/dev/null
    await 60 "shop-3 leads" switch_to shop-3
    await 60 "the standbys follow" ctl wait --members 4
    ctl edit-config --force -s synchronous_node_count=1 >/dev/null
    await 180 "only shop-2 is synchronous" make_synchronous shop-3 shop-2
    upgrade --set replicas=2
    kubectl wait --for delete pod/shop-{2,3} --timeout 2m >/dev/null
    check_new_leader shop-3
}
switch_to() { ctl switchover --force --candidate "$1"; [ "$(leader)" = "$1" ]; }
make_synchronous() { # LEADER STANDBY
    # The leader chooses among the standbys that stream, and keeps its choice.
    [ "$(sql "$1" 'SHOW synchronous_standby_names')" != "\"$2\"" ] || return 0
    kubectl delete pod shop-{0,1}
    await 90 "all members are back" ctl wait --members 4
    false
}

step_reinstall() {
    local replicas passwords
    replicas=$(field statefulset/shop .spec.replicas)
    passwords=$(field secret/shop-passwords .data | sha256sum)
    helm uninstall shop
    kubectl wait --for delete pods -l 'app.kubernetes.io/instance=shop,app.kubernetes.io/component!=job' --timeout 2m >/dev/null
    helm install shop ./chart "${images[@]}" --set "replicas=$replicas"
    helm test shop
    expect "the passwords' checksum" "$(field secret/shop-passwords .data | sha256sum)" "$passwords"
}

step_other_stores() {
    helm install solo ./chart "${images[@]}" --set 'standalone=true,pgbouncer.enabled=true,extensions.enabled=pg_cron' \
        --set 'database.initScripts.table\.sql=SET ROLE app; CREATE TABLE made ()'
    helm upgrade solo ./chart --reuse-values --set database.config.max_connections=60,database.userPassword=12345678,database.passwordRotation=1
    helm test solo
    expect "max_connections of the single server" "$(sql solo-0 'TABLE made; SHOW max_connections')" 60
    helm uninstall solo

    kubectl delete networkpolicy shop-etcd >/dev/null
    helm install guest ./chart "${images[@]}" --set 'replicas=1,etcd.hosts={shop-etcd-0:2389},extensions.enabled=pg_cron' \
        --set-json 'configuration.etcd3={"protocol": "https", "cacert": "/shop/etcd-ca.crt", "cert": "/shop/etcd.crt", "key": "/shop/etcd.key"}' \
        --set-json 'extraVolumes=[{"name": "shop", "secret": {"secretName": "shop-generated-keys"}}]' \
        --set-json 'extraVolumeMounts=[{"name": "shop", "mountPath": "/shop"}]'
    helm test guest
    helm uninstall guest
}
