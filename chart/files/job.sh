#!/bin/bash
# The beginning of each Job's script.
set -euo pipefail
export PGHOST=$KUMKI_SCOPE-primary PGUSER=$KUMKI_SUPERUSER_USERNAME PGCONNECT_TIMEOUT=3
export PATRONICTL_CONFIG_FILE=/tmp/kumkictl.yml
printf '%s\n' "$JOB_CONFIGURATION" >"$PATRONICTL_CONFIG_FILE"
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

rest_socket() { echo "/dev/tcp/$1.$KUMKI_SCOPE-members/8008"; } # POD

# Prints the whole answer of the REST API. The image has no curl.
request() { # POD SECONDS LINE...
    printf '%s\r\n' "${@:3}" '' | timeout "$2" bash -c 'exec 3<>"$0" && cat >&3 && cat <&3' "$(rest_socket "$1")"
}
get() { request "$1" 3 "GET $2 HTTP/1.0"; } # POD PATH
shows() { [[ $(get "$1" "$2") == *"$3"* ]]; } # POD PATH TEXT
passes() { [[ $(get "$1" "$2") == HTTP/1.?" 200"* ]]; } # POD PATH

setting() { # POD NAME DEFAULT: a number in the dynamic configuration
    local config
    config=$(get "$1" /config) || return
    if [[ $config =~ \"$2\":\ *\"?([0-9]+) ]]; then echo "${BASH_REMATCH[1]}"; else echo "$3"; fi
}

has_etcd() { [ -n "${KUMKI_ETCD3_HOSTS:-}" ]; }
follows_source() { [[ ${SETUP_DYNAMIC:-} == *'"standby_cluster":{'* ]]; }
await_health() { kumkictl wait --members "$JOB_REPLICAS" --timeout "$JOB_TIMEOUT" || refuse 'the cluster is unhealthy; see "kumkictl why"'; }

wanted_major() { echo "${JOB_MAJOR:-$(basename "${KUMKI_IMAGE_BIN_DIR%/bin}")}"; }

check_image() {
    local major extension
    major=$(wanted_major)
    [ -x "/usr/lib/postgresql/$major/bin/postgres" ] || refuse "database.version = $major: the image lacks this version; see docs/reference/container-variables.md"
    for extension in $SETUP_EXTENSIONS; do
        [ -e "/usr/share/postgresql/$major/extension/$extension.control" ] ||
            refuse "extensions.enabled: the image lacks $extension; remove it, or build the image with the argument EXTENSIONS"
    done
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
