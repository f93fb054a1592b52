#!/bin/bash
# The beginning of each Job's script.
set -euo pipefail
export PGHOST=$KUMKI_SCOPE-primary PGUSER=$KUMKI_SUPERUSER_USERNAME PGCONNECT_TIMEOUT=3
export PATRONICTL_CONFIG_FILE=/tmp/kumkictl.yml
printf '%s\n' "$JOB_CONFIGURATION" >"$PATRONICTL_CONFIG_FILE"
passwords=/etc/passwords keys=/etc/kumki-keys
mapfile -t pods < <(seq -f "$KUMKI_SCOPE-%g" 0 $((JOB_REPLICAS - 1)))

# With this code, Kubernetes doesn't repeat the Job.
refuse() {
    echo "ERROR: $*" >&2
    exit 10
}

await() { # WHAT COMMAND...
    local end=$((SECONDS + JOB_TIMEOUT)) said
    echo "waiting until $1"
    until said=$("${@:2}" 2>&1); do
        [ "$SECONDS" -lt "$end" ] || refuse "waited $JOB_TIMEOUT s until $1; see \"kubectl get pods\" and \"kumkictl why\". $said"
        sleep 1
    done
}

# A short wait, so that the cause appears before Helm's own time-out.
briefly() { JOB_TIMEOUT=$((JOB_TIMEOUT < 120 ? JOB_TIMEOUT : 120)) "$@"; }
holds() { [[ -e $1 && $(<"$1") == "$2" ]]; } # FILE TEXT

# Prints the whole answer of an HTTP server. The image has no curl.
http() { # HOST/PORT SECONDS LINE...
    printf '%s\r\n' "${@:3}" '' | timeout "$2" bash -c 'exec 3<>"$0" && cat >&3 && cat <&3' "/dev/tcp/$1"
}

# The same over TLS. All members have the chart's one certificate, which names the primary's Service.
https() { # HOST:PORT SECONDS LINE...
    local answer
    # OpenSSL may take the closed connection for an error, so only the answer counts.
    answer=$(printf '%s\r\n' "${@:3}" '' | timeout "$2" openssl s_client -quiet -verify_quiet -verify_return_error \
        -CAfile "$keys/ca.crt" -verify_hostname "$KUMKI_SCOPE-primary" -connect "$1" 2>/tmp/https.error) || true
    [ -n "$answer" ] || { echo "$1 gives no answer over TLS. $(</tmp/https.error)" >&2 && return 1; }
    printf '%s\n' "$answer"
}

plain_request() { http "$1.$KUMKI_SCOPE-members/8008" "${@:2}"; } # POD SECONDS LINE...
tls_request() { https "$1.$KUMKI_SCOPE-members:8008" "${@:2}"; } # POD SECONDS LINE...
request() { if [ "$JOB_REST_TLS" = true ]; then tls_request "$@"; else plain_request "$@"; fi; } # POD SECONDS LINE...
get() { request "$1" 3 "GET $2 HTTP/1.0"; } # POD PATH
shows() { [[ $(get "$1" "$2") == *"$3"* ]]; } # POD PATH TEXT
passes() { [[ $(get "$1" "$2") == HTTP/1.?" 200"* ]]; } # POD PATH
login() { echo "Authorization: Basic $(printf %s "$KUMKI_RESTAPI_USERNAME:$(<"$KUMKI_RESTAPI_PASSWORD_FILE")" | base64 -w0)"; }
post() { request "$1" 120 "POST $2 HTTP/1.0" "$(login)" 'Content-Length: 0'; } # POD PATH
# Without the password, a member hides some values.
dynamic_configuration() { request "$1" 3 'GET /config HTTP/1.0' "$(login)"; } # POD

setting() { # POD NAME DEFAULT: a number in the dynamic configuration
    local config
    config=$(dynamic_configuration "$1") || return
    if [[ $config =~ \"$2\":\ *\"?([0-9]+) ]]; then echo "${BASH_REMATCH[1]}"; else echo "$3"; fi
}

has_etcd() { [ -n "${KUMKI_ETCD3_HOSTS:-}" ]; }
follows_source() { [[ ${SETUP_DYNAMIC:-} == *'"standby_cluster":{'* ]]; }
# A lost etcd server must not block a release.
await_health() {
    kumkictl wait --members "$JOB_REPLICAS" --timeout "$JOB_TIMEOUT" --ignore-etcd || refuse 'the cluster is unhealthy; see "kumkictl why"'
}

wanted_major() { echo "${JOB_MAJOR:-$(basename "${KUMKI_IMAGE_BIN_DIR%/bin}")}"; }

check_version() {
    local version
    version=$(kumki --version)
    [[ $version != *"kumki 0."[0-6].* ]] ||
        refuse "image.tag: the image has $version, but this chart needs 0.7.0 or later; use the image of this chart's version"
}

check_image() {
    local major extension
    check_version
    major=$(wanted_major)
    [ -x "/usr/lib/postgresql/$major/bin/postgres" ] || refuse "database.version = $major: the image lacks this version; see docs/reference/container-variables.md"
    for extension in $JOB_EXTENSIONS; do
        [ -e "/usr/share/postgresql/$major/extension/$extension.control" ] ||
            refuse "extensions.enabled or database.databases: the image lacks $extension; remove it, or build the image with the argument EXTENSIONS"
    done
    [ "$JOB_EXPORTER" = false ] || command -v prometheus-postgres-exporter >/dev/null ||
        refuse "monitoring.exporter.enabled = true: the image lacks the exporter; use the image of this chart's version"
    check_configuration
}

# The agent only warns of an unknown key.
check_configuration() {
    local unknown code=0
    [ "$JOB_MEMBER_CONFIGURATION" != '{}' ] || return 0
    unknown=$(KUMKI_CONFIGURATION=$JOB_MEMBER_CONFIGURATION KUMKI_REPLICATION_PASSWORD=unused \
        kumki --unknown-keys /etc/kumki/kumki.yml 2>/dev/null) || code=$?
    # A Job lacks a member's volumes, so other complaints mean nothing.
    [ "$code" != 4 ] || refuse "correct the values configuration or cluster: unknown keys are ignored: ${unknown//$'\n'/, }"
}

# A server that doesn't answer passes, because the new image may be its repair.
check_data() { # POD
    [[ $(get "$1" /patroni 2>/dev/null) =~ \"server_version\":\ *([0-9]+)[0-9]{4} ]] || return 0
    local major=${BASH_REMATCH[1]} wanted
    wanted=$(wanted_major)
    [ -x "/usr/lib/postgresql/$major/bin/postgres" ] ||
        refuse "$1 runs PostgreSQL $major, which the image lacks; build the image with OLD_MAJORS=$major"
    [ "$wanted" != "$major" ] || return 0
    # Without autoUpgrade, a member keeps the version of its data.
    if has_etcd && [ "$JOB_UPGRADE" != true ]; then return 0; fi
    [[ $JOB_UPGRADE == true && $wanted -gt $major ]] ||
        refuse "database.version = $wanted: $1 runs PostgreSQL $major; set that version, or a later one with database.autoUpgrade"
}
