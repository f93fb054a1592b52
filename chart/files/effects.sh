# Checks that the values took effect, for apply.sh and test.sh.
json_text='([^"\\]|\\.)*'

# Other problems in this list, such as a doubtful pg_hba rule, are only warnings.
check_parameters() {
    local pod status problems
    for pod in "${pods[@]}"; do
        status=$(request "$pod" 30 'GET /patroni?fresh=true HTTP/1.0')
        if problems=$(grep -oE "\"(postgresql parameter|the server doesn't start with) $json_text\"" <<<"$status"); then
            refuse "a parameter didn't take effect on $pod; correct database.config:"$'\n'"${problems//\\\"/\'}"
        fi
    done
}

# Unlike "kumkictl backup check", it needs no complete backup. One is due after each change of leader, and may take hours.
backups_work() {
    local pod login answer wanted
    login=$(printf %s "$KUMKI_RESTAPI_USERNAME:$(<"$KUMKI_RESTAPI_PASSWORD_FILE")" | base64 -w0)
    for pod in "${pods[@]}"; do
        wanted="WAL reaches the repository"
        if shows "$pod" /patroni '"role": "replica"'; then wanted="the repository can be read"; fi
        answer=$(request "$pod" 120 'POST /checkbackup HTTP/1.0' "Authorization: Basic $login" 'Content-Length: 0') || answer="no answer"
        if [[ $answer != *"\"$wanted\""* ]]; then
            echo "Check the values of walg. $pod reports: ${answer#*$'\r\n\r\n'}"
            return 1
        fi
    done
}

# The wait is short, so that the cause appears before Helm's own time-out.
check_backups() {
    if [ "$JOB_BACKUPS" = false ] || follows_source; then return 0; fi
    JOB_TIMEOUT=$((JOB_TIMEOUT < 90 ? JOB_TIMEOUT : 90)) await "WAL reaches the backup repository" backups_work
}

through_slice() { # SERVICE COMMAND...
    "${@:2}" && return
    ! has_etcd || echo "Check that the EndpointSlice $KUMKI_SCOPE-$1 exists. Argo CD's resource.exclusions may leave it out."
    return 1
}
