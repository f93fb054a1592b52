package io.kumki.agent.features.image;

import java.util.List;
import java.util.stream.Stream;

/** The variables that users know from other images. The table in the manual is made from this. */
enum Variable {
    POSTGRES_USER(Family.IDENTITY, "the superuser's name; default `postgres`"),
    POSTGRES_PASSWORD(Family.IDENTITY, "the superuser's password", "POSTGRES_PASS", "PGPASSWORD"),
    RESET_PASSWORD(
            Family.IDENTITY,
            "`true` requires a password. The leader sets a changed password even without it"),
    REPLICATION_USER(Family.IDENTITY, "the replication role; default `replicator`"),
    REPLICATION_PASS(Family.IDENTITY, "its password", "REPLICATOR_PGSQL_PASSWD"),
    PGDATA(Family.IDENTITY, "the data directory. It must be in a volume", "DATADIR"),
    POSTGRES_UID(Family.IDENTITY, "must be the container's user: start it with `--user UID:GID`"),
    POSTGRES_GID(Family.IDENTITY, "must be the container's group"),
    POSTGRES_DB(
            Family.FIRST_START,
            "databases, separated by commas; default: the superuser's name",
            "POSTGRES_DBNAME"),
    POSTGRES_MULTIPLE_EXTENSIONS(
            Family.FIRST_START,
            "extensions for the first database: `name` or `name:version`, separated by commas"),
    POSTGRES_TEMPLATE_EXTENSIONS(
            Family.FIRST_START, "`true`: create the extensions in `template1` too"),
    SCHEMA_NAME(Family.FIRST_START, "schemas for the first database, separated by commas"),
    ALL_DATABASES(
            Family.FIRST_START, "`true`: create schemas and extensions in all listed databases"),
    IGNORE_INIT_HOOK_LOCKFILE(
            Family.FIRST_START,
            "`true`: run the init scripts again when a restarted container first leads"),
    POSTGRES_INITDB_ARGS(Family.FIRST_START, "options for `initdb`", "INITDB_EXTRA_ARGS"),
    POSTGRES_INITDB_WALDIR(
            Family.FIRST_START, "the WAL directory, also on standbys. It must be in a volume"),
    WAL_SEGSIZE(Family.FIRST_START, "the size of a WAL segment in MB"),
    DEFAULT_ENCODING(Family.FIRST_START, "the encoding; default `UTF8`"),
    DEFAULT_COLLATION(Family.FIRST_START, "the sort order; default `C.UTF-8`"),
    DEFAULT_CTYPE(Family.FIRST_START, "the character classes; default `C.UTF-8`"),
    EXTRA_CONF(Family.PARAMETERS, "lines of `postgresql.conf`, joined by `\\n`"),
    EXTRA_CONF_DIR(
            Family.PARAMETERS, "a directory of `*.conf` files in UTF-8; default `/settings`"),
    PGCONFIG(
            Family.PARAMETERS,
            "another such directory, which is read first; default `/usr/local/pgsql/config`"),
    PGPORT(
            Family.PARAMETERS,
            "the port of a new server and of the image's clients. `POSTGRESQL_PORT` moves an existing server"),
    WAL_SIZE(Family.PARAMETERS, "`max_wal_size`"),
    MIN_WAL_SIZE(Family.PARAMETERS, "`min_wal_size`"),
    WAL_LEVEL(Family.PARAMETERS, "`wal_level`"),
    MAINTENANCE_WORK_MEM(Family.PARAMETERS, "`maintenance_work_mem`"),
    SHARED_PRELOAD_LIBRARIES(Family.PARAMETERS, "`shared_preload_libraries`"),
    ARCHIVE_MODE(
            Family.PARAMETERS,
            "`archive_mode`. Without a command, WAL is copied to a volume at `/opt/archivedir`, with a directory for each major version. Nothing reads or deletes it there"),
    ARCHIVE_COMMAND(Family.PARAMETERS, "`archive_command`"),
    ARCHIVE_CLEANUP_COMMAND(Family.PARAMETERS, "`archive_cleanup_command`"),
    RESTORE_COMMAND(Family.PARAMETERS, "`restore_command`"),
    PG_TUNE(
            Family.PARAMETERS,
            "`false`: no tuning. `true`: tune even without limits, from the machine's memory",
            "PGCONFIG_AUTO_TUNE"),
    PG_TUNE_MEMORY(Family.PARAMETERS, "the memory to tune for, in MB"),
    PG_TUNE_CPUS(Family.PARAMETERS, "the number of CPUs to tune for"),
    PG_TUNE_MAX_CONNECTIONS(Family.PARAMETERS, "`max_connections`"),
    EXTERNAL_ACCESS_ENABLE(
            Family.ACCESS, "`false`: from other hosts only the replication role can log in"),
    EXTERNAL_ACCESS_METHOD(
            Family.ACCESS,
            "how clients log in: `scram-sha-256` (default), `md5` or `password`",
            "PASSWORD_AUTHENTICATION",
            "PG_AUTH_METHOD",
            "POSTGRES_HOST_AUTH_METHOD"),
    ALLOW_IP_RANGE(
            Family.ACCESS, "the networks that clients may connect from, separated by commas"),
    IP_LIST(Family.ACCESS, "the addresses to listen on; `127.0.0.1` is added"),
    FORCE_SSL(Family.ACCESS, "`true`: connections from other hosts need TLS"),
    SSL_CERT_FILE(Family.ACCESS, "the server's certificate"),
    SSL_KEY_FILE(Family.ACCESS, "its private key"),
    SSL_CA_FILE(
            Family.ACCESS,
            "the CA of client certificates. With `FORCE_SSL` clients need a certificate and a password"),
    SSL_DIR(
            Family.ACCESS,
            "a directory with `server.crt` and `server.key`, or `fullchain.pem` and `privkey.pem`. If it has neither, a self-signed pair is created. The second pair is also found in `/ssl_certificates`"),
    PATRONI_ENABLE(
            Family.MODES,
            "`true`: a cluster member, with `postgres-cluster` as the default scope. `false`: one server without etcd"),
    FAST_FAILOVER(
            Family.MODES,
            "`false`: a new cluster gets no [fast failover](../options/fast-failover.md). `true`: it is synchronous from its first start. For an existing one, use `kumkictl edit-config`"),
    DEFAULT_SITE(
            Family.MODES,
            "the member's [site](../options/sites.md) unless `KUMKI_SITE` or the file names one. It may be empty, and so may its `_FILE`"),
    SLEEP_MODE(Family.MODES, "`true`: the container idles and leaves the volume untouched"),
    LOG_LEVEL(Family.MODES, "the agent's log level"),
    TIMEOUT(Family.MODES, "seconds that PostgreSQL may take to start or stop (`pg_ctl_timeout`)"),
    BACKUP_ENABLED(
            Family.MODES,
            "`true`: scheduled [backups](../tasks/backup.md#turn-them-on). Needs a repository in `PGBACKREST_REPO1_*`"),
    FROM_BACKUP_MODE(
            Family.MODES,
            "`recovery` or `clone`: create the cluster [from a repository](../tasks/recover.md)"),
    FROM_BACKUP_TIME(Family.MODES, "where the replay ends. Default: the end of the archive"),
    FROM_BACKUP_RESTORE_POINT(Family.MODES, "with Citus, the restore point of all groups"),
    FROM_BACKUP_TIMELINE(Family.MODES, "the timeline to follow. Default: the cluster's own"),
    FROM_BACKUP_ACCEPT_GAP(
            Family.MODES, "`true`: end the replay at a gap in the WAL, and lose all later commits"),
    FROM_BACKUP_STANZA(Family.MODES, "the stanza of a clone's source"),
    FROM_BACKUP_PATH(Family.MODES, "the `repo1-path` of a clone's source"),
    FROM_BACKUP_CONFIG(Family.MODES, "pgBackRest's configuration file for a clone's source"),
    BACKUP_VERIFY_INTERVAL_HOURS(
            Family.MODES,
            "hours between [test restores](../tasks/backup.md#verify-a-backup). Default: no schedule"),
    BACKUP_VERIFY_QUERY(Family.MODES, "a query that must return true on the restored data"),
    BACKUP_VERIFY_DATABASE(Family.MODES, "the database for that query. Default: `postgres`"),
    BACKUP_VERIFY_DIRECTORY(
            Family.MODES, "a volume for the restored data. Default: beside the data directory"),
    BACKUP_VERIFY_MEMBER(
            Family.MODES, "the member that verifies. Default: the first streaming standby by name"),
    BACKUPS(
            Family.MODES,
            "hourly [dumps](../tasks/backup.md#dumps) into a volume at `/usr/local/openerp/backups`. Default: `true` with that volume or a filter"),
    BACKUP_ONLY_FILTER(Family.MODES, "dump only the databases whose names contain this text"),
    PGBOUNCER_ENABLED(
            Family.MODES,
            "`true`: a [pooler](../tasks/pooler.md) on port 6432 that leads to the primary"),
    PGBOUNCER_POOL_MODE(
            Family.MODES,
            "`session` (default), [`transaction`](../tasks/pooler.md#transaction-mode) or `statement`"),
    PGBOUNCER_MAX_CLIENT_CONN(
            Family.MODES,
            "the most clients of the pooler; default from `max_connections`, or 1000 in transaction mode"),
    PGBOUNCER_DEFAULT_POOL_SIZE(
            Family.MODES,
            "its server connections for one role and database; default from `max_connections`, or 20 in transaction mode"),
    PGBOUNCER_SIDECAR(Family.MODES, "the host name of its [sidecar](pooler.md#in-a-sidecar)"),
    CITUS_ENABLE(Family.MODES, "`true`: use Citus. The image must be built with `CITUS_PACKAGE`"),
    CITUS_ROLE(
            Family.MODES,
            "`standalone` (default: the extension without workers), `coordinator` or `worker`"),
    CITUS_GROUP(
            Family.MODES, "a worker's group, from 1. Members of one group replicate each other"),
    CITUS_DATABASE(Family.MODES, "the database with Citus; default: the first of `POSTGRES_DB`"),
    CITUS_AUTO_REGISTER_WORKERS(
            Family.MODES,
            "`false` is refused, because the coordinator registers every worker group"),
    PG_VERSION(
            Family.UPGRADE,
            "the major version to run; default: the build argument `PG_MAJOR`. Alone it upgrades nothing"),
    AUTO_UPGRADE(
            Family.UPGRADE,
            "`true`: a single server [upgrades older data](container-details.md#upgrading-a-volume) at its start"),
    UPGRADE_ONLY(
            Family.UPGRADE, "`true`: upgrade if needed, then exit with 0. For an init container"),
    START_POSTGRES(Family.UPGRADE, "`false`: exit after an upgrade"),

    CITUS_COORDINATOR_HOST(
            Family.IGNORED, "members find the coordinator through etcd", "CITUS_COORDINATOR_PORT"),
    PG_USER(
            Family.IGNORED,
            "the clients read PGUSER, PGHOST, PGPORT and PGDATABASE",
            "PG_HOST",
            "PG_PORT",
            "PG_DATABASE"),
    ACCEPT_TIMESCALE_TUNING(
            Family.IGNORED, "the image has its own tuning; see PG_TUNE", "TIMESCALE_TUNING_PARAMS"),
    RUN_AS_ROOT(
            Family.IGNORED,
            "choose the system user with `--user UID:GID`. USER has no effect either",
            "GROUP_NAME"),
    REPLICATION(
            Family.IGNORED,
            "replication is always possible. Containers with the same KUMKI_SCOPE and KUMKI_ETCD3_HOSTS form a cluster"),
    CONF_LOCKFILE_DIR(
            Family.IGNORED,
            "the configuration applies at every start, and init scripts run once; see IGNORE_INIT_HOOK_LOCKFILE",
            "SCRIPTS_LOCKFILE_DIR"),
    TIMEOUT_CHANGE_PASSWORD(
            Family.IGNORED, "the leader retries a password change until it succeeds"),
    OPENERP_PGSQL_PASSWD(
            Family.IGNORED,
            "create the role with a script in /docker-entrypoint-initdb.d, which can read this variable"),

    POSTGRES_CLI_ARGS(
            Family.REFUSED,
            "use PG_TUNE, PG_AUTH_METHOD, AUTO_UPGRADE or RESET_PASSWORD, and give `--dry-run` as the container's argument"),
    REPLICATE_FROM(
            Family.REFUSED,
            "containers with the same KUMKI_SCOPE and KUMKI_ETCD3_HOSTS replicate by themselves. To follow another server, configure standby_cluster",
            "REPLICATE_PORT",
            "SLAVEHOST",
            "SLAVEPORT",
            "SLAVEUSER",
            "SLAVEPASSWORD"),
    KUMKI_EDITION(Family.REFUSED, "Kumki has one set of defaults, so remove the variable"),
    PROMOTE_MASTER(Family.REFUSED, "use `kumkictl switchover` or `kumkictl failover`"),
    DESTROY_DATABASE_ON_RESTART(
            Family.REFUSED,
            "no variable deletes data. Use `kumkictl reinit`, or remove the volume",
            "RECREATE_DATADIR"),
    POSTGRESQL_PASSWORD(
            Family.REFUSED,
            "it isn't a server parameter. Use POSTGRES_USER, POSTGRES_PASSWORD, REPLICATION_PASS, POSTGRES_DB or PGDATA",
            "POSTGRESQL_POSTGRES_PASSWORD",
            "POSTGRESQL_REPLICATION_PASSWORD",
            "POSTGRESQL_USERNAME",
            "POSTGRESQL_USER",
            "POSTGRESQL_DATABASE",
            "POSTGRESQL_DATA_DIR");

    enum Family {
        IDENTITY,
        FIRST_START,
        PARAMETERS,
        ACCESS,
        MODES,
        UPGRADE,
        /** Causes a warning; the meaning says what to do instead. */
        IGNORED,
        /** Ends a first start unless it is {@code false}; the meaning says what to do instead. */
        REFUSED
    }

    final Family family;
    final String meaning;

    @SuppressWarnings("ImmutableEnumChecker") // Stream.toList is unmodifiable
    final List<String> names;

    Variable(Family family, String meaning, String... otherNames) {
        this.family = family;
        this.meaning = meaning;
        this.names = Stream.concat(Stream.of(name()), Stream.of(otherNames)).toList();
    }
}
