# Gives the agents the passwords of the release's Secret, without a restart. Each stage is stored, so the next Job can finish it.
# Kubernetes needs a minute or two to bring a changed Secret to the pods.

same() { [ "$(<"$1")" = "$(<"$2")" ]; } # FILE FILE
has_next() { ! same "$keys"/agent-{,next-}password || ! same "$keys"/replication-{,next-}password; }
in_force() { # NAME...
    local name
    for name; do same {"$keys","$passwords"}"/$name-password" || return; done
}

# A stage follows only the one that it was chosen for. If a write's answer is lost, the next attempt reads that write's result.
store_stage() { change_secret "$JOB_KEYS" "$keys" if_stage_is "$(stage)" "$@"; } # COMMAND...
stage() { grep -a . "$keys"/*-password | sha256sum; }
if_stage_is() { [ "$(stage)" != "$1" ] || "${@:2}"; } # STAGE COMMAND...

offer_next() {
    cp "$passwords/agent-password" "$keys/agent-next-password"
    cp "$passwords/replication-password" "$keys/replication-next-password"
}

adopt_next() {
    cp "$keys"/agent-{next-,}password
    cp "$keys"/replication-{next-,}password
    cp "$keys"/rest-{,former-}password
    cp "$passwords/rest-password" "$keys"
}

# Succeeds once every member accepts the current REST password.
reload_all() {
    local pod answer code=0
    for pod in "${pods[@]}"; do
        answer=$(post "$pod" /reload)
        [[ $answer != HTTP/1.?" 202"* ]] || continue
        echo "$pod answers POST /reload with: ${answer%%$'\r'*}"
        code=1
        [ ! -s "$keys/rest-former-password" ] || KUMKI_RESTAPI_PASSWORD_FILE=$keys/rest-former-password post "$pod" /reload >/dev/null
    done
    sleep 5
    return "$code"
}

roles_have() { # "password" or "next-password"
    PGPASSWORD=$(<"$keys/agent-$1") psql -Xw -d postgres -c '' &&
        PGPASSWORD=$(<"$keys/replication-$1") psql -Xw -U "${KUMKI_REPLICATION_USERNAME:-replicator}" -d replication=true -c IDENTIFY_SYSTEM
}

# Members that haven't seen the new files could agree on the passwords of the last rotation, so the logins are tried too.
set_next() { reload_all && kumkictl passwords rotate --force && roles_have next-password; }
# A single server sets its passwords when it reloads.
adopted() { reload_all && { has_etcd || roles_have password; }; }

rotate_passwords() {
    while :; do
        if [ -s "$keys/rest-former-password" ]; then
            await "all members use the new passwords" adopted
            store_stage truncate -s 0 "$keys/rest-former-password"
        elif has_next; then
            ! has_etcd || await "the agents' roles have their new passwords" set_next
            store_stage adopt_next
        elif ! in_force agent replication; then
            store_stage offer_next
        elif ! in_force rest; then
            briefly await "the members accept this Job's requests" reload_all
            store_stage adopt_next
        else
            return 0
        fi
    done
}
