# The steps that take one release through its life, with backups to a real S3 server. They run in this order, on the test's own cluster.
life_steps=(last-release open-etcd close-etcd new-chart rollback new-chart new-defaults lost-etcd certificate passwords major clone recover apply wrong-bucket openshift)

start_s3() {
    local home=$CLUSTER_DIR/s3
    [ ! -d "$home" ] || return 0
    tools/deps/fetch-s3-server
    mkdir -p "$home"/{certs,data/backups}
    cp "$CLUSTER_DIR/crt" "$home/certs/public.crt"
    cp "$CLUSTER_DIR/key" "$home/certs/private.key"
    openssl rand -hex 16 >"$home/password"
    MINIO_ROOT_USER=kumki MINIO_ROOT_PASSWORD=$(<"$home/password") MINIO_UPDATE=off MINIO_BROWSER=off HOME=$home \
        "${inside[@]}" setsid -f /var/tmp/kumki-s3/bin/minio server --certs-dir "$home/certs" "$home/data" </dev/null &>"$home/log"
}

namespace_with_bucket() {
    new_namespace
    kubectl create secret generic s3-ca "--from-file=ca.crt=$CLUSTER_DIR/crt" >/dev/null
    kubectl create secret generic s3-keys --from-literal=PGBACKREST_REPO1_S3_KEY=kumki \
        "--from-literal=PGBACKREST_REPO1_S3_KEY_SECRET=$(<"$CLUSTER_DIR/s3/password")" >/dev/null
}
with_backups=(-f tools/test/kubernetes/backups.yml)

secret() { field "secret/$1" ".data.${2//./\\.}" | base64 -d; } # NAME KEY
processes() { kubectl get pods -l app.kubernetes.io/component=member -o 'jsonpath={.items[*].status.containerStatuses[*].containerID}'; }

unpack_chart() { # COMMIT
    local node tools
    git archive "--prefix=$1/" "$1" chart | tar -x -C "$work"
    # That chart may ask for etcd's image under its own version.
    tools=kumki-tools:$(sed -n 's/^appVersion: //p' "$work/$1/chart/Chart.yaml" | tr -d '"')
    for node in node1 node2 node3; do
        tools/test/kubernetes-cluster on "$node" ctr -n k8s.io images tag --force docker.io/library/{kumki-tools:kubernetes,"$tools"} >/dev/null
    done
}

install_release() { # COMMIT HELM-ARGUMENT...
    unpack_chart "$1"
    helm install shop "$work/$1/chart" "${@:2}" --set "image.tag=$1,database.version=15,pgbouncer.enabled=true"
    create_tables
    start_writers
}

step_last_release() {
    new_namespace
    install_release "$(<tools/last-release)" --set edition=0.6
    # The new Jobs also work with the earlier image.
    upgrade --set database.config.work_mem=5MB
    expect work_mem "$(sql "$(leader)" 'SHOW work_mem')" 5MB
    upgrade --set image.tag=
    expect "the list of images" "$(images_of shop)" "kumki:$version kumki-tools:$version"
    check_cluster
    helm rollback shop 1
}

# The last release whose etcd has no TLS.
step_open_etcd() {
    start_s3
    namespace_with_bucket
    install_release da39bce4 "${with_backups[@]}"
    ctl edit-config --force -s retry_timeout=9 >/dev/null
}

# This chart refuses the open ports, and the chart 0.7.0 closes them.
step_close_etcd() {
    local values
    refused "upgrade to the chart 0.7.0" image.tag=latest
    unpack_chart 8f1bb2d8
    for values in image.tag=8f1bb2d8 etcd.closeOldPorts=true; do
        helm upgrade shop "$work/8f1bb2d8/chart" --reuse-values --set "$values"
        kubectl rollout status statefulset/shop-etcd --timeout 2m >/dev/null
    done
}

# The stored values include etcd.closeOldPorts.
step_new_chart() {
    helm upgrade shop ./chart --reuse-values --set image.tag=latest
    kubectl rollout status statefulset/shop-etcd --timeout 2m >/dev/null
    expect "the list of images" "$(images_of shop)" "kumki:latest kumki-tools:latest"
    expect "the list of etcd's ports that answer a stranger" "$(open_etcd_ports)" ""
    expect "a setting that only etcd has" "$(ctl show-config | grep retry_timeout)" "retry_timeout: 9"
}

# Without --reuse-values, the earlier charts' defaults end, which replaces the pods.
step_new_defaults() {
    upgrade
    expect "the list of images" "$(images_of shop)" "kumki:latest kumki-tools:$version"
}

step_rollback() {
    helm rollback shop
    kubectl rollout status statefulset/shop-etcd --timeout 2m >/dev/null
    expect "the list of etcd's ports that answer a stranger" "$(open_etcd_ports)" ""
}

# Two of etcd's volumes, and the way out that the manual gives.
step_lost_etcd() {
    empty_etcd_from 1
    await 120 "etcd names the way out" etcd_is_stuck
    await 90 "writes have stopped" leads_nowhere
    empty_etcd_from 0
}
empty_etcd_from() { # NUMBER
    local number
    kubectl scale statefulset/shop-etcd --replicas "$1" >/dev/null
    for number in $(seq "$1" 2); do kubectl delete pvc "data-shop-etcd-$number" >/dev/null; done
    kubectl scale statefulset/shop-etcd --replicas 3 >/dev/null
}
leads_nowhere() { [ -z "$(field endpointslice/shop-primary '.endpoints[*].addresses')" ]; }
etcd_is_stuck() { [[ $(kubectl logs shop-etcd-1) == *"Two volumes of etcd are lost"* ]]; }

# Logs in as an application would, and verifies the server with the CA on the standard input.
verified() { # LOGIN-SECRET HOST:PORT SQL
    local uri
    uri=$(secret "$1" uri)
    kubectl exec -i daemonset/writer -- bash -c 'cat >/rows/ca.crt && psql -XAt "$0" -c "$1"' \
        "${uri/@*:5432/@$2}&sslmode=verify-full&sslrootcert=/rows/ca.crt" "$3"
}
serial() { kubectl exec daemonset/writer -- openssl s_client -starttls postgres -connect shop-primary:5432 2>/dev/null | openssl x509 -noout -serial; }

step_certificate() {
    local before running place
    before=$(serial) running=$(processes)
    secret shop-app-login ca.crt >"$work/ca.crt"
    upgrade --set "tls.renewal=r$SRANDOM"
    [ "$(serial)" != "$before" ] || fail "the certificate wasn't renewed"
    for place in "shop-primary.$namespace.svc.cluster.local:5432" "shop-standbys.$namespace:5432" shop-pooler:6432; do
        expect "the role at $place" "$(verified shop-app-login "$place" 'SELECT current_user' <"$work/ca.crt")" app
    done
    expect "the list of the members' containers" "$(processes)" "$running"
}

step_passwords() {
    local agent replication rest running
    agent=$(secret shop-passwords agent-password) replication=$(secret shop-passwords replication-password)
    rest=$(secret shop-passwords rest-password) running=$(processes)
    with_pooled_clients upgrade --set "database.passwordRotation=r$SRANDOM"
    if logs_in kumki "$agent" || logs_in replicator "$replication"; then fail "an old password still works"; fi 2>"$work/refusal"
    expect "the role with the new password" "$(logs_in kumki "$(secret shop-passwords agent-password)")" kumki
    [ "$(kubectl exec shop-0 -- cat /etc/kumki-keys/rest-password)" != "$rest" ] || fail "the REST password is unchanged"
    expect "the number of members that accept it" "$(ctl reload --force | grep -c 'request received')" 3
    expect "the list of the members' containers" "$(processes)" "$running"
    sql "$(leader)" 'SELECT pg_terminate_backend(pid) FROM pg_stat_replication' >/dev/null
}

step_major() {
    upgrade --set database.version=17,database.autoUpgrade=true
    expect "the major version" "$(sql "$(leader)" "SELECT current_setting('server_version_num')::int / 10000")" 17
    await 180 "the upgrade is confirmed" ctl upgrade --confirm --force
}

archive_rows() {
    note_rows
    await 180 "the repository has a backup and all WAL" ctl backup check
}
expect_archived_rows() {
    sql "$(leader)" 'SELECT id FROM written' | sort >"$work/stored"
    expect "the number of lost rows" "$(comm -23 "$work/acknowledged" "$work/stored" | wc -l)" 0
    say "  $namespace has all $(wc -l <"$work/acknowledged") rows that were acknowledged before the last WAL switch"
}

step_clone() {
    local source=$namespace
    archive_rows
    namespace=$source-clone
    namespace_with_bucket
    helm install shop ./chart "${with_backups[@]}" --wait \
        --set "replicas=2,walPersistence.size=1Gi,fromBackup.mode=clone,fromBackup.stanza=shop,fromBackup.path=/$source/shop"
    expect_archived_rows
    kubectl delete namespace "$namespace" >/dev/null
    namespace=$source
}

# As Argo CD does by default, it leaves out the EndpointSlices.
apply() { # VALUES
    local job
    "$helm_bin" template shop ./chart -n "$namespace" --skip-tests "${with_backups[@]}" --set "fromBackup.mode=recovery,$1" |
        perl -0777 -pe '$_ = join "", grep { !/^kind: EndpointSlice/m } split /^(?=---$)/m' | kubectl apply -f - >"$work/applied"
    job=$(grep -oP '^job.batch/shop-apply-\w+' "$work/applied")
    kubectl wait "$job" --for 'jsonpath={.status.conditions[0].type}' --timeout 10m >/dev/null
    expect "the number of successes of $job" "$(field "$job" .status.succeeded)" 1
}

step_recover() {
    archive_rows
    namespace_with_bucket
    apply database.config.work_mem=5MB
    expect_archived_rows
    sql "$(leader)" 'UPDATE written SET checked = true'
    start_writers
}

step_apply() {
    local before size
    before=$(field secret/shop-passwords .data)$(serial)$(processes)
    for size in 6MB 5MB; do
        apply "database.config.work_mem=$size"
        expect work_mem "$(sql "$(leader)" 'SHOW work_mem')" "$size"
    done
    [ "$(field secret/shop-passwords .data)$(serial)$(processes)" = "$before" ] || fail "a password, the certificate or a container has changed"
}

# The second release has a REST allowlist that omits the Jobs.
step_wrong_bucket() {
    local name values=standalone=true,walg.s3.bucket=bakups,jobTimeoutSeconds=90
    for name in typo guarded; do
        ! helm install "$name" ./chart "${with_backups[@]}" --set "$values" 2>"$work/refusal" || fail "$name was installed with a wrong bucket"
        grep -q "waited 90 s until WAL reaches the backup repository" "$work/refusal" || fail "Helm doesn't name the cause: $(<"$work/refusal")"
        helm upgrade "$name" ./chart --reuse-values --set walg.s3.bucket=backups
        helm uninstall "$name"
        values+=',configuration.restapi.allowlist={127.0.0.1}'
    done
}

# A namespace's administrator installs under the rules of openshift.yml.
step_openshift() {
    local source=$namespace rules=tools/test/kubernetes/openshift.yml installer=(--kube-as-user installer) old
    namespace=$source-openshift
    namespace_with_bucket
    kubectl apply -f "$rules" >/dev/null
    kubectl wait --for condition=Established crd/securitycontextconstraints.security.openshift.io >/dev/null
    kubectl create rolebinding admin --clusterrole admin --user installer >/dev/null
    kubectl create rolebinding installer --role installer --user installer >/dev/null
    helm install shop ./chart "${installer[@]}" "${with_backups[@]}" -f tools/test/kubernetes/openshift-values.yml \
        --set "replicas=2,pgbouncer.enabled=true,tls.required=true,walg.path=/openshift-$SRANDOM"
    old=$(leader)
    expect "the user and group" "$(kubectl exec "$old" -- stat -Lc %u:%g /proc/self)" 1000650000:0
    expect "the local role" "$(sql "$old" 'SELECT current_user')" kumki
    await 180 "the repository has a backup and all WAL" ctl backup check
    kubectl delete pod "$old" >/dev/null
    await 90 "another member leads" leader_is_not "$old"
    upgrade "${installer[@]}" --set database.config.work_mem=5MB
    helm test shop "${installer[@]}"
    helm uninstall shop "${installer[@]}"
    kubectl delete -f "$rules" >/dev/null
    kubectl delete namespace "$namespace" >/dev/null
    namespace=$source
    ! users_on_openshift false 2>"$work/refusal" || fail "a deployed release would lose its user"
    grep -q "set keepUserIds=true" "$work/refusal" || fail "Helm doesn't name the remedy: $(<"$work/refusal")"
    expect "the list of a deployed release's users" "$(users_on_openshift true | sort -u)" '"runAsUser":999'
}
users_on_openshift() { # KEEP-USER-IDS
    "${inside[@]}" "$helm_bin" --kubeconfig "$KUBECONFIG" -n "$namespace" template shop ./chart --dry-run=server --take-ownership --set "openShift=true,keepUserIds=$1" |
        grep -oP '"runAsUser":\d+'
}
