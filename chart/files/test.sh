# "helm test": all members are healthy, the values took effect, and each Service leads the application's role to the right kind of server.
! has_etcd || await_health
PGPASSWORD=$(<"$SETUP_OWNER_PASSWORD_FILE")
export PGPASSWORD PGUSER=$SETUP_OWNER
recovery_is() { [ "$(psql -XwAt -h "$KUMKI_SCOPE-$2" -p "$3" -c 'SELECT pg_is_in_recovery()')" = "$1" ]; }

await "the primary's Service leads to the primary" through_slice primary recovery_is f primary 5432
[ "$JOB_REPLICAS" = 1 ] || await "the standbys' Service leads to a standby" through_slice standbys recovery_is t standbys 5432
[ "$JOB_POOLER" = false ] || await "the pooler's Service leads to the primary" recovery_is f pooler 6432
check_effects
