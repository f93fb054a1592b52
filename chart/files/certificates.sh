# Makes the certificates in $keys. etcd has a CA of its own, so no other certificate opens it.
year=365

new_pair() { # FILE-NAME SUBJECT DAYS OPTION...
    local said
    said=$(openssl req -x509 -config /dev/null -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$2" -days "$3" \
        -keyout "$keys/$1.key" -out "$keys/$1.crt" "${@:4}" 2>&1) || refuse "can't make the certificate for $2: $said"
}
new_authority() { # FILE-NAME
    new_pair "$1" "$KUMKI_SCOPE $1 $(openssl rand -hex 4)" $((30 * year)) \
        -addext basicConstraints=critical,CA:TRUE -addext keyUsage=critical,keyCertSign
}
issue() { # FILE-NAME AUTHORITY DAYS USES NAMES
    new_pair "$1" "$KUMKI_SCOPE $1" "$3" -CA "$keys/$2.crt" -CAkey "$keys/$2.key" -addext basicConstraints=critical,CA:FALSE \
        -addext keyUsage=critical,digitalSignature -addext "extendedKeyUsage=$4" -addext "subjectAltName=$5"
}

names_of() { # SERVICE...
    local service zone
    zone=$(grep -oP '^search.* \Ksvc\.\S+' /etc/resolv.conf || echo svc.cluster.local)
    printf DNS:localhost
    for service; do printf ',DNS:%s' "$service"{,".$JOB_NAMESPACE"{,.svc,".$zone"}}; done
}

# etcd reads its CA only at its start, so both last as long as the release. Without the CA's key, no second certificate can be made.
make_etcd_certificate() {
    [ ! -s "$keys/etcd.crt" ] || return 0
    new_authority etcd-ca
    issue etcd etcd-ca $((30 * year)) serverAuth,clientAuth "$(names_of "$KUMKI_SCOPE"-etcd-{0,1,2})"
    rm "$keys/etcd-ca.key"
}

make_server_certificate() {
    local names name
    names=$(names_of "$KUMKI_SCOPE"-{primary,standbys,pooler} "*.$KUMKI_SCOPE-members")
    while read -r name; do
        if [[ $name =~ ^[0-9.]+$|: ]]; then names+=,IP:$name; else names+=${name:+,DNS:$name}; fi
    done <<<"$JOB_TLS_NAMES"
    [ -s "$keys/ca.crt" ] || new_authority ca
    if holds "$keys/server.request" "$names $JOB_TLS_RENEWAL" &&
        openssl verify -CAfile "$keys/ca.crt" -attime $((EPOCHSECONDS + year * 86400)) "$keys/server.crt" &>/dev/null; then
        return
    fi
    echo "issuing a certificate for the Services"
    issue server ca $((10 * year)) serverAuth "$names"
    printf %s "$names $JOB_TLS_RENEWAL" >"$keys/server.request"
}
