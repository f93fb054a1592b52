# Checks that the values took effect, for apply.sh and test.sh.

# Runs Perl code with the body of an HTTP answer in $_. It fails if that isn't JSON.
json() { perl -0777 -CO -MJSON::PP -e '$_ = decode_json(<STDIN> =~ s/.*?\r\n\r\n//sr);' -e "$1"; } # CODE
list() { json "print qq(\$_\n) for @{\$_->{$1}}"; } # FIELD

# The other problems in "parameter_problems", such as a doubtful pg_hba rule, are only warnings.
check_parameters() {
    local pod status rejected
    for pod in "${pods[@]}"; do
        status=$(request "$pod" 30 'GET /patroni?fresh=true HTTP/1.0')
        [[ $status == *'"rejected_parameters":'* ]] || continue
        rejected=$(list rejected_parameters <<<"$status")
        [ -z "$rejected" ] || refuse "a parameter didn't take effect on $pod; correct database.config:"$'\n'"$rejected"
    done
}

backup_check_passed() { # CHECK ANSWER
    json "exit !grep { \$_->{check} eq '$1' && \$_->{ok} } @\$_" <<<"$2" 2>/dev/null
}

# A REST allowlist may shut the Jobs out. The open routes tell less.
backups_seem_to_work() { # POD
    local found
    if ! get "$1" /patroni | json 'exit !!$_->{backup}{failing}'; then
        echo "Check the values of walg. The backups on $1 fail, or it doesn't answer."
        return 1
    fi
    found=$(findings "$1") || return
    ! grep -E '^(critical|warning) archiver:' <<<"$found"
}

# Unlike "kumkictl backup check", it needs no complete backup. One is due after each change of leader, and may take hours.
backups_work() {
    local pod answer wanted
    for pod in "${pods[@]}"; do
        wanted=archive
        if shows "$pod" /patroni '"role": "replica"'; then wanted=repository; fi
        answer=$(post "$pod" /checkbackup) || answer="no answer"
        if [[ $answer == HTTP/1.?" 403"* ]]; then
            backups_seem_to_work "$pod" || return
        elif ! backup_check_passed "$wanted" "$answer"; then
            echo "Check the values of walg. $pod reports: ${answer#*$'\r\n\r\n'}"
            return 1
        fi
    done
}

check_backups() {
    if [ "$JOB_BACKUPS" = false ] || follows_source; then return 0; fi
    briefly await "WAL reaches the backup repository" backups_work
}

through_slice() { # SERVICE COMMAND...
    "${@:2}" && return
    ! has_etcd || echo "Check that the EndpointSlice $KUMKI_SCOPE-$1 exists. The Job $KUMKI_SCOPE-keys-$JOB_CHECKSUM creates it."
    return 1
}

serves_certificate() { # POD PORT
    timeout 5 openssl s_client -starttls postgres -connect "$1.$KUMKI_SCOPE-members:$2" </dev/null 2>/dev/null | openssl x509 |
        cmp -s - <(openssl x509 -in "$JOB_CERTIFICATE") && return
    echo "It shows another one. Settings for TLS or pg_hba in env, configuration, cluster or database.config may override the values of tls."
    return 1
}

# Without any value in "tls", the user's own settings may choose another certificate.
check_certificate() { # POD
    [[ $JOB_TLS_NAMES$JOB_TLS_RENEWAL || $JOB_CERTIFICATE != "$keys/server.crt" ]] || return 0
    JOB_TIMEOUT=200 await "$1 shows the current certificate" serves_certificate "$1" 5432
    [ "$JOB_POOLER" = false ] || briefly await "its pooler does too" serves_certificate "$1" 6432
}

exports_metrics() { [[ $(http "$1.$KUMKI_SCOPE-members/9187" 20 'GET /metrics HTTP/1.0') == *$'\npg_up 1\n'* ]]; } # POD

check_wal_volume() { # POD
    local used
    used=$(PGPASSWORD=$(<"$KUMKI_SUPERUSER_PASSWORD_FILE") psql -XwAt -h "$1.$KUMKI_SCOPE-members" -U "$KUMKI_SUPERUSER_USERNAME" -d postgres \
        -c "SELECT count(*) FROM pg_ls_dir('/wal') name WHERE name <> 'lost+found'")
    [ "$used" != 0 ] || refuse "walPersistence: the data of $1 is older than its WAL volume, and doesn't use it; run \"kumkictl reinit\" while it is a standby"
}

# One line for each finding of the verdict, which ends with its code if it has one.
findings() { # POD
    request "$1" 30 'GET /verdict HTTP/1.0' |
        json 'print "$_->{severity} $_->{check}: $_->{problem}. $_->{remedy}", $_->{code} ? " [$_->{code}]" : "", "\n" for @{$_->{findings}}'
}

# Only findings that say that a value doesn't work. Others, such as a full disk, must not undo an upgrade that may be their repair.
# A rule that PgBouncer lacks, such as one for LDAP, still works on PostgreSQL's own port. A misfit is an application's fault.
verdict_agrees() {
    local found
    found=$(findings "${pods[0]}") || return
    ! grep -E '^(critical (members|archiver)|(critical|warning) (settings|restarts|pooler)):' <<<"$found" | grep -Ev ' \[pooler-(hba-rules|misfit)\]$'
}

check_effects() {
    local pod
    check_parameters
    for pod in "${pods[@]}"; do
        check_certificate "$pod"
        [ "$JOB_WAL_VOLUME" = false ] || check_wal_volume "$pod"
        [ "$JOB_EXPORTER" = false ] || briefly await "the exporter of $pod can log in" exports_metrics "$pod"
    done
    check_backups
    briefly await "the members' verdict has no objection" verdict_agrees
    findings "${pods[0]}"
}
