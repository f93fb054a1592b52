# Generates passwords and certificates inside the cluster, because "helm template" would make new ones at each run.
# The pods wait for them. Two Jobs may run this at once.
new_password() { printf %s "$(openssl rand -hex 16)" >"$1"; } # FILE

complete_passwords() {
    local name
    if [ -n "$JOB_ROTATION" ] && ! holds "$passwords/rotation" "$JOB_ROTATION"; then
        rm -f "$passwords"/{agent,replication,rest}-password
        printf %s "$JOB_ROTATION" >"$passwords/rotation"
    fi
    for name in postgres user agent replication rest postgrest; do
        [ -s "$passwords/$name-password" ] || new_password "$passwords/$name-password"
    done
}

read_passwords() {
    local name
    if [ "$JOB_OWN_PASSWORDS" = true ]; then
        change_secret "$JOB_PASSWORDS" "$passwords" complete_passwords
    else
        briefly await "the Secret $JOB_PASSWORDS can be read" load_secret "$JOB_PASSWORDS" "$passwords"
    fi
    for name in postgres user agent replication rest; do
        grep -qs . "$passwords/$name-password" || refuse "database.existingSecret = $JOB_PASSWORDS: it has no $name-password; add that key"
    done
}

issue() { # NAME ARGUMENT...
    local said
    said=$(kumkictl certificates issue --directory "$keys" --cluster "$KUMKI_SCOPE" "$@" 2>&1) && return
    check_version
    refuse "can't issue $1.crt; check tls.extraNames. $said"
}

names_of() { # SERVICE...
    local service zone
    zone=$(grep -oP '^search.* \Ksvc\.\S+' /etc/resolv.conf || echo svc.cluster.local)
    echo localhost
    for service; do printf '%s\n' "$service"{,".$JOB_NAMESPACE"{,.svc,".$zone"}}; done
}

# etcd has a CA of its own, so no other certificate opens it. Without that CA's key, no second certificate can be made.
make_etcd_certificate() {
    local names
    [ ! -s "$keys/etcd.crt" ] || return 0
    mapfile -t names < <(names_of "$KUMKI_SCOPE"-etcd-{0,1,2})
    rm -f "$keys/etcd-ca.crt"
    issue etcd --ca etcd-ca --years 30 "${names[@]}"
    rm "$keys/etcd-ca.key"
}

# A certificate stays until its last year, unless server.request differs. That file must keep its form, or each release would get a new one.
make_server_certificate() {
    local names request
    mapfile -t names < <(names_of "$KUMKI_SCOPE"-{primary,standbys,pooler} "*.$KUMKI_SCOPE-members" && grep -o '\S\+' <<<"$JOB_TLS_NAMES")
    request="$(printf '%s\n' "${names[@]}" | sed -E 's/^[0-9.]+$|.*:.*/IP:&/; t; s/^/DNS:/' | paste -sd ,) $JOB_TLS_RENEWAL"
    if holds "$keys/server.request" "$request" &&
        openssl verify -CAfile "$keys/ca.crt" -attime $((EPOCHSECONDS + 365 * 86400)) "$keys/server.crt" &>/dev/null; then
        return
    fi
    echo "issuing a certificate for the Services"
    issue server --years 10 --server-only "${names[@]}"
    printf %s "$request" >"$keys/server.request"
}

# The members read their passwords from this copy, which only rotate.sh changes. So a changed Secret locks none of them out.
complete_keys() {
    local name secret
    for name in agent replication; do
        # In a standby cluster, the source decides which passwords work.
        if [ ! -s "$keys/$name-password" ] || follows_source; then
            tee "$keys/$name"-{,next-}password <"$passwords/$name-password" >/dev/null
        fi
    done
    [ -s "$keys/rest-password" ] || cp "$passwords/rest-password" "$keys"
    [ ! -s "$passwords/exporter-password" ] || printf %s "$(<"$passwords/exporter-password")" >"$keys/role.kumki_exporter"
    [ -s "$keys/role.kumki_exporter" ] || new_password "$keys/role.kumki_exporter"
    while read -r name _ _ secret; do
        if [ -n "$secret" ]; then
            briefly await "the Secret $secret can be read" load_secret "$secret" /tmp/role
            grep -qs . /tmp/role/password || refuse "database.roles.$name.existingSecret = $secret: it has no key \"password\"; add it"
            cp /tmp/role/password "$keys/role.$name"
        elif [[ $name != "$SETUP_OWNER" && ! -s $keys/role.$name ]]; then
            new_password "$keys/role.$name"
        fi
    done <<<"$JOB_LOGINS"
    make_etcd_certificate
    make_server_certificate
}

complete_login() { # ROLE DATABASE
    local file=$keys/role.$1 escaped
    [ "$1" != "$SETUP_OWNER" ] || file=$SETUP_OWNER_PASSWORD_FILE
    printf %s "$(<"$file")" >/tmp/login/password
    escaped=$(perl -pe 's/([^\w.~-])/sprintf("%%%02X", ord $1)/gae' /tmp/login/password)
    printf %s "postgresql://$1:$escaped@$(</tmp/login/host):5432/$2?connect_timeout=3" >/tmp/login/uri
    if [ "$JOB_CERTIFICATE" = "$keys/server.crt" ]; then cat "$keys/ca.crt"; fi >/tmp/login/ca.crt
}

# It has no label of the release, so no tool prunes it. Like the volumes, it outlives the release.
briefly await "the Secret $JOB_KEYS exists" create "/api/v1/$in_namespace/secrets/$JOB_KEYS" \
    "{\"apiVersion\":\"v1\",\"kind\":\"Secret\",\"metadata\":{\"name\":\"$JOB_KEYS\"}}"
read_passwords
change_secret "$JOB_KEYS" "$keys" complete_keys
while read -r role database login _; do change_secret "$login" /tmp/login complete_login "$role" "$database"; done <<<"$JOB_LOGINS"
