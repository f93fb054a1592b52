# Grows a member's empty volumes to the size of the other members' largest, before its base backup could fill them. It follows api.sh.
claims=/api/v1/$in_namespace/persistentvolumeclaims label=app.kubernetes.io

# Prints nothing if the volume is large enough. A size counts only if it was both requested and granted.
wanted_size() { # VOLUME
    local list
    list=$(api GET "$claims?labelSelector=$label/name=kumki,$label/instance=${POD%-*},$label/component=member") || return
    VOLUME=$1 perl -0777 -MJSON::PP -ne '
        sub bytes { $_[0] =~ /([kKMGTP])(i?)$/ ? $_[0] * ($2 ? 1024 : 1000) ** index("_KMGTP", uc $1) : $_[0] / ($_[0] =~ /m$/ ? 1000 : 1) }
        sub by_size { sort { bytes($a) <=> bytes($b) } @_ }
        my %sizes = map { $_->{metadata}{name} => [$_->{spec}{resources}{requests}{storage}, $_->{status}{capacity}{storage} // 0] }
            grep { $_->{metadata}{name} =~ /^$ENV{VOLUME}-/ } @{decode_json($_)->{items}};
        my ($requested, $granted) = @{delete $sizes{"$ENV{VOLUME}-$ENV{POD}"} or exit};
        my $largest = (by_size(0, map { (by_size(@$_))[0] } values %sizes))[-1];
        print((by_size($largest, $requested))[-1]) if bytes($largest) > bytes($granted)' <<<"$list"
}

grow() { # VOLUME DIRECTORY
    local size end=$((SECONDS + 30))
    [[ -d $2 && -z $(ls --hide lost+found "$2") ]] || return 0
    # A new Role may need a moment. Under some service meshes, an init container never has a network.
    until size=$(wanted_size "$1"); do
        if [ "$SECONDS" -ge "$end" ]; then
            echo "WARNING: the claims can't be read; check that $1-$POD is as large as those of the other members" >&2
            return
        fi
        sleep 2
    done
    [ -n "$size" ] || return 0
    if ! api PATCH "$claims/$1-$POD" merge-patch+json "{\"spec\":{\"resources\":{\"requests\":{\"storage\":\"$size\"}}}}" >/dev/null; then
        echo "ERROR: $1-$POD can't grow to another member's $size; grow it yourself, or set growNewVolumes=false" >&2
        exit 1
    fi
    echo "waiting until $1-$POD has grown to $size"
    end=$((SECONDS + 300))
    until size=$(wanted_size "$1") && [ -z "$size" ]; do
        if [ "$SECONDS" -ge "$end" ]; then
            echo "ERROR: $1-$POD hasn't grown in 5 minutes; see \"kubectl describe pvc $1-$POD\", or set growNewVolumes=false" >&2
            exit 1
        fi
        sleep 2
    done
}

grow data /var/lib/postgresql
grow wal /wal
