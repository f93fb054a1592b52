package io.kumki.config.schema;

import static io.kumki.config.schema.Setting.key;

import java.util.List;

/** The section {@code postgresql}. {@link RoleKey} has the keys of each database role. */
@SuppressWarnings("ImmutableEnumChecker") // a Setting never changes
public enum PostgresKey implements Key {
    SECTION(key("postgresql", Form.MAPPING).required("postgresql: {listen: …, data_dir: …}")),
    LISTEN(
            key("postgresql.listen", Form.SERVER_ADDRESSES)
                    .means("where PostgreSQL listens, from its next restart")
                    .required("listen: 0.0.0.0:5432")
                    .variable("POSTGRESQL_LISTEN")),
    CONNECT_ADDRESS(
            key("postgresql.connect_address", Form.SERVER_ADDRESS)
                    .means(
                            "where members and clients reach it. If it needs a new `listen`, it waits for the same restart")
                    .requiredStrictly()
                    .derivedDefault("first of `listen`")
                    .variable("POSTGRESQL_CONNECT_ADDRESS")),
    PROXY_ADDRESS(
            key("postgresql.proxy_address", Form.SERVER_ADDRESS)
                    .means("a proxy in front of this server, published as `proxy_url`")
                    .variable("POSTGRESQL_PROXY_ADDRESS")),
    AUTHENTICATION(
            key("postgresql.authentication", Form.MAPPING)
                    .required("authentication: {superuser: …, replication: …}")),
    AUTHENTICATION_REPLICATION(
            key("postgresql.authentication.replication", Form.MAPPING)
                    .required("replication: {username: …, password: …}")),
    AUTHENTICATION_SUPERUSER(
            key("postgresql.authentication.superuser", Form.MAPPING)
                    .required("superuser: {username: …, password: …}")),
    AUTHENTICATION_REWIND(key("postgresql.authentication.rewind", Form.MAPPING)),
    DATA_DIR(
            key("postgresql.data_dir", Form.OWN_DIRECTORY)
                    .means("the data directory")
                    .required("data_dir: /var/lib/postgresql/15/main")
                    .variable("POSTGRESQL_DATA_DIR")),
    BIN_NAME(
            key("postgresql.bin_name", Form.MAPPING)
                    .means(
                            "other names for PostgreSQL's programs, such as `{postgres:"
                                    + " edb-postgres}`")),
    BIN_NAME_PG_CTL(key("postgresql.bin_name.pg_ctl", Form.ANY).variable("POSTGRESQL_BIN_PG_CTL")),
    BIN_NAME_INITDB(key("postgresql.bin_name.initdb", Form.ANY).variable("POSTGRESQL_BIN_INITDB")),
    BIN_NAME_PG_CONTROLDATA(
            key("postgresql.bin_name.pg_controldata", Form.ANY)
                    .variable("POSTGRESQL_BIN_PG_CONTROLDATA")),
    BIN_NAME_PG_BASEBACKUP(
            key("postgresql.bin_name.pg_basebackup", Form.ANY)
                    .variable("POSTGRESQL_BIN_PG_BASEBACKUP")),
    BIN_NAME_POSTGRES(
            key("postgresql.bin_name.postgres", Form.ANY).variable("POSTGRESQL_BIN_POSTGRES")),
    BIN_NAME_PG_ISREADY(
            key("postgresql.bin_name.pg_isready", Form.ANY).variable("POSTGRESQL_BIN_PG_ISREADY")),
    BIN_NAME_PG_REWIND(
            key("postgresql.bin_name.pg_rewind", Form.ANY).variable("POSTGRESQL_BIN_PG_REWIND")),
    BIN_DIR(
            key("postgresql.bin_dir", Form.PATH)
                    .means("the directory of PostgreSQL's programs")
                    .derivedDefault("`PATH`")
                    .variable("POSTGRESQL_BIN_DIR")),
    CONFIG_DIR(
            key("postgresql.config_dir", Form.PATH)
                    .means("the directory of `postgresql.conf` and `pg_hba.conf`")
                    .derivedDefault("`data_dir`")
                    .variable("POSTGRESQL_CONFIG_DIR")),
    PGPASS(
            key("postgresql.pgpass", Form.PATH)
                    .means("the password file that the agent writes")
                    .derivedDefault("`~/pgpass`")
                    .variable("POSTGRESQL_PGPASS")),
    CUSTOM_CONF(
            key("postgresql.custom_conf", Form.PATH)
                    .means("a file to include instead of `postgresql.base.conf`")),
    DATABASE(
            key("postgresql.database", Form.TEXT)
                    .means("the database that the agent connects to")
                    .byDefault("postgres")),
    CONFIG_BASE_NAME(
            key("postgresql.config_base_name", Form.TEXT)
                    .means("the name of the main configuration file, without `.conf`")
                    .byDefault("postgresql")),
    KRBSRVNAME(
            key("postgresql.krbsrvname", Form.TEXT)
                    .means("the Kerberos service name of other members")),
    PARAMETERS(
            key("postgresql.parameters", Form.MAPPING)
                    .means(
                            "[server parameters](configuration.md#server-parameters); some work"
                                    + " only in the dynamic configuration")
                    .allowsOtherKeys()),
    DEFAULT_PARAMETERS(
            key("postgresql.default_parameters", Form.MAPPING)
                    .means(
                            "this machine's [values](configuration.md#server-parameters) for the server parameters that nothing else sets")
                    .allowsOtherKeys()),
    RECOVERY_CONF(
            key("postgresql.recovery_conf", Form.MAPPING)
                    .means("recovery settings of standbys, such as `restore_command`")),
    CALLBACKS(
            key("postgresql.callbacks", Form.MAPPING)
                    .means(
                            "[commands](configuration.md#callbacks) for `on_start`, `on_stop`,"
                                    + " `on_restart`, `on_reload`, `on_role_change`")),
    CALLBACKS_ON_START(key("postgresql.callbacks.on_start", Form.ANY)),
    CALLBACKS_ON_STOP(key("postgresql.callbacks.on_stop", Form.ANY)),
    CALLBACKS_ON_RESTART(key("postgresql.callbacks.on_restart", Form.ANY)),
    CALLBACKS_ON_RELOAD(key("postgresql.callbacks.on_reload", Form.ANY)),
    CALLBACKS_ON_ROLE_CHANGE(key("postgresql.callbacks.on_role_change", Form.ANY)),
    UNIX_SOCKET_DIRECTORIES(key("postgresql.parameters.unix_socket_directories", Form.TEXT)),
    PG_HBA(key("postgresql.pg_hba", Form.TEXTS).means("the lines of `pg_hba.conf`")),
    PG_IDENT(key("postgresql.pg_ident", Form.TEXTS).means("the lines of `pg_ident.conf`")),
    PARAMETERS_PRIMARY(ofRole(PARAMETERS, "primary")),
    PARAMETERS_REPLICA(ofRole(PARAMETERS, "replica")),
    PARAMETERS_STANDBY_LEADER(ofRole(PARAMETERS, "standby_leader")),
    PG_HBA_PRIMARY(ofRole(PG_HBA, "primary")),
    PG_HBA_REPLICA(ofRole(PG_HBA, "replica")),
    PG_HBA_STANDBY_LEADER(ofRole(PG_HBA, "standby_leader")),
    PG_IDENT_PRIMARY(ofRole(PG_IDENT, "primary")),
    PG_IDENT_REPLICA(ofRole(PG_IDENT, "replica")),
    PG_IDENT_STANDBY_LEADER(ofRole(PG_IDENT, "standby_leader")),
    PG_CTL_TIMEOUT(
            key("postgresql.pg_ctl_timeout", Form.seconds(0))
                    .means(
                            "how long the agent waits for a start or stop that has no limit of"
                                    + " its own")
                    .byDefault(60)),
    USE_SLOTS(
            key("postgresql.use_slots", Form.unchecked("true or false"))
                    .means("the agent manages [replication slots](../options/slots.md)")
                    .byDefault(true)),
    USE_PG_REWIND(
            key("postgresql.use_pg_rewind", Form.BOOLEAN)
                    .means("[rewind](../trouble/rejoin.md) a member whose WAL has diverged")
                    .byDefault(true)),
    REWIND(
            key("postgresql.rewind", Form.unchecked("a list"))
                    .means(
                            "more options of `pg_rewind`, such as `[progress, sync-method: fsync]`. Source, target, `dry-run` and others that the agent controls are refused")),
    REMOVE_DATA_DIRECTORY_ON_REWIND_FAILURE(
            key("postgresql.remove_data_directory_on_rewind_failure", Form.BOOLEAN)
                    .means("take a new base backup if `pg_rewind` fails")
                    .byDefault(false)),
    REMOVE_DATA_DIRECTORY_ON_DIVERGED_TIMELINES(
            key("postgresql.remove_data_directory_on_diverged_timelines", Form.BOOLEAN)
                    .means(
                            "take a new base backup whenever the data can't be used any more. Only an explicit `false` also forbids one that is quicker than `pg_rewind`")
                    .byDefault(false)),
    USE_UNIX_SOCKET(
            key("postgresql.use_unix_socket", Form.BOOLEAN)
                    .means("the superuser's local connections use the unix socket")
                    .byDefault(false)),
    USE_UNIX_SOCKET_REPL(
            key("postgresql.use_unix_socket_repl", Form.BOOLEAN)
                    .means("the same for the replication role")
                    .byDefault(false)),
    CREATE_REPLICA_METHODS(
            key("postgresql.create_replica_methods", Form.TEXTS)
                    .means(
                            "[how a member gets its data](rejoins-and-copies.md#a-replica), in order")
                    .byDefault(List.of("basebackup"))),
    BASEBACKUP(
            key("postgresql.basebackup", Form.unchecked("a list or a mapping"))
                    .derivedDefault("`{checkpoint: fast}`")
                    .means("options of `pg_basebackup`")),
    PRE_PROMOTE(
            key("postgresql.pre_promote", Form.TEXT)
                    .means("a command that must succeed before a promotion")),
    BEFORE_STOP(
            key("postgresql.before_stop", Form.TEXT)
                    .means("a command that runs before a clean stop")),
    NAME(key("postgresql.name", Form.ANY).olderNameOf("name")),
    SUPERUSER(key("postgresql.superuser", Form.ANY).olderNameOf("postgresql.authentication")),
    REPLICATION(key("postgresql.replication", Form.ANY).olderNameOf("postgresql.authentication")),
    PG_REWIND(key("postgresql.pg_rewind", Form.ANY).olderNameOf("postgresql.authentication")),
    CREATE_REPLICA_METHOD(
            key("postgresql.create_replica_method", Form.ANY)
                    .olderNameOf("postgresql.create_replica_methods"));

    private final Setting setting;

    PostgresKey(Setting setting) {
        this.setting = setting;
    }

    private static Setting ofRole(PostgresKey general, String role) {
        return key(general.setting.path() + "_" + role, general.setting.form())
                .means("applies [in that role](configuration.md#settings-for-one-role)");
    }

    @Override
    public Setting setting() {
        return setting;
    }
}
