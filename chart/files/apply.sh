# Runs after Helm has changed the objects, and applies what etcd and the database store. setup.sh and finish.sh follow it.
check_image
[ -s "$JOB_CERTIFICATE" ] || briefly await "the Secret of tls.existingSecret exists, and has a tls.crt" test -s "$JOB_CERTIFICATE"
for pod in "${pods[@]}"; do
    await "$pod runs with the new pod template" shows "$pod" /patroni "\"$JOB_TEMPLATE\""
done

cluster_exists() { [[ $(dynamic_configuration "${pods[0]}") == *'"ttl"'* ]]; }

# It doesn't wait for a healthy cluster first, because the new parameters may be the repair.
configure() {
    local said
    await "the cluster exists" cluster_exists
    said=$(kumkictl edit-config --force --apply - -s "postgresql.parameters=$JOB_PARAMETERS" <<<"$SETUP_DYNAMIC")
    echo "$said"
    # Members apply a change within one loop iteration, and only then report a pending restart. A change shows as a unified diff.
    [[ $said != *$'\n@@ '* ]] || sleep $(($(setting "${pods[0]}" loop_wait 10) + 1))
}

# The pods stay, and so do the clients of their poolers.
restart_pending() {
    local pod status
    for pod in "${pods[@]}"; do
        status=$(get "$pod" '/patroni?fresh=true')
        [[ $status == *'"pending_restart": true'* ]] || continue
        kumkictl restart --rolling --pending --force || refuse "the restart failed; check database.config and the members' logs"
        await_health
        return
    done
}

# The pods that a lower "replicas" removed have left for good.
forget_surplus() {
    local verdict number
    verdict=$(request "${pods[0]}" 30 'GET /verdict HTTP/1.0') || return
    for number in $(grep -oP "\"name\": \"$KUMKI_SCOPE-\\K[0-9]+(?=\")" <<<"$verdict"); do
        [ "$number" -lt "$JOB_REPLICAS" ] || kumkictl forget "$KUMKI_SCOPE-$number" || return
    done
}

await_primary() { await "the primary's Service answers" through_slice primary psql -Xw -d 'dbname=postgres target_session_attrs=primary' -c ''; }

if has_etcd; then
    configure
    await_health
    await "the removed members are forgotten" forget_surplus
    # A restart would put the default in place of a wrong value. Before a major upgrade, a parameter may be meant for the next version.
    if [ "$JOB_UPGRADE" != true ] || shows "${pods[0]}" /patroni "\"server_version\": $JOB_MAJOR"; then check_parameters; fi
    restart_pending
fi
rotate_passwords
# A standby cluster gets its roles from its source.
if follows_source; then
    check_effects
    exit 0
fi
PGPASSWORD=$(<"$KUMKI_SUPERUSER_PASSWORD_FILE")
export PGPASSWORD
await_primary
major=$(psql -XwAt -d postgres -c "SELECT current_setting('server_version_num')::int / 10000")
if has_etcd && [ "$JOB_UPGRADE" = true ] && [ "$major" != "$JOB_MAJOR" ]; then
    # A reserve would stay stopped, and its unready pod would block drains.
    kumkictl upgrade --to "$JOB_MAJOR" --no-reserve --force || refuse "database.version = $JOB_MAJOR: the upgrade failed; see \"kumkictl upgrade\""
    await_primary
fi
