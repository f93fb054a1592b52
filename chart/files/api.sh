# Kubernetes' API, for the Jobs that write Secrets. The image has no curl.
account=/var/run/secrets/kubernetes.io/serviceaccount
in_namespace=namespaces/$JOB_NAMESPACE

# Prints the answer's body. Returns 4 if the object doesn't exist, and 9 if another writer was faster.
api() { # METHOD PATH [TYPE BODY]
    local LC_ALL=C host=$KUBERNETES_SERVICE_HOST body=${4:-} check=-verify_hostname answer
    [[ ! $host =~ ^[0-9.]+$|: ]] || check=-verify_ip
    # OpenSSL may take the closed connection for an error, so only the answer counts.
    answer=$({
        printf '%s\r\n' "$1 $2 HTTP/1.0" "Authorization: Bearer $(<$account/token)" 'User-Agent: kumki' \
            "Content-Type: application/${3:-json}" "Content-Length: ${#body}" ''
        printf %s "$body"
    } | timeout 20 openssl s_client -quiet -verify_quiet -verify_return_error -CAfile $account/ca.crt "$check" "$host" \
        -connect "[$host]:$KUBERNETES_SERVICE_PORT" 2>/tmp/api.error) || true
    case ${answer:9:3} in
        2??) printf '%s\n' "${answer#*$'\r\n\r\n'}" ;;
        404) return 4 ;;
        409) return 9 ;;
        *)
            echo "Kubernetes' API server didn't accept $1 $2: ${answer#*$'\r\n\r\n'} $(</tmp/api.error)" >&2
            return 1
            ;;
    esac
}

# Unlike a POST, this names the object in its path, so the Role can allow only that name.
create() { api PATCH "$1?fieldManager=kumki" apply-patch+yaml "$2" >/dev/null; } # PATH JSON

# Writes one file for each key. PostgreSQL's packages bring Perl.
load_secret() { # NAME DIRECTORY
    local secret
    secret=$(api GET "/api/v1/$in_namespace/secrets/$1") || { echo "The Secret $1 can't be read; check that it exists." >&2 && return 1; }
    mkdir -p "$2"
    rm -f "$2"/*
    (cd "$2" && perl -0777 -MJSON::PP -MMIME::Base64 -ne '
        sub put { open(my $file, ">", $_[0]) or die "$_[0]: $!"; print $file $_[1] }
        my $secret = decode_json($_);
        put($_, decode_base64($secret->{data}{$_})) for keys %{$secret->{data}};
        put(".version", $secret->{metadata}{resourceVersion})') <<<"$secret"
}

# Fails if the Secret has changed since load_secret. An empty file removes its key.
save_secret() { # NAME DIRECTORY
    local file value data=
    for file in "$2"/*; do
        value=null
        [ ! -s "$file" ] || value=\"$(base64 -w0 "$file")\"
        data+=",\"${file##*/}\":$value"
    done
    api PATCH "/api/v1/$in_namespace/secrets/$1" merge-patch+json \
        "{\"metadata\":{\"resourceVersion\":\"$(<"$2/.version")\"},\"data\":{${data#,}}}" >/dev/null
}

# The command changes the files in the directory. It runs again after a conflict, and never on a failed read.
change_secret() { # NAME DIRECTORY COMMAND...
    local attempt
    for attempt in {1..10}; do
        await "the Secret $1 can be read" load_secret "$1" "$2" >/dev/null
        "${@:3}"
        if save_secret "$1" "$2"; then return; fi
        sleep "$attempt"
    done
    refuse "the Secret $1 can't be changed"
}
