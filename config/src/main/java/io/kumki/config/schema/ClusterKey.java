package io.kumki.config.schema;

import static io.kumki.config.schema.Setting.key;

/**
 * The dynamic configuration, which the node's file has below {@code bootstrap.dcs}. The module
 * {@code dcs} reads these values, because the client needs them too. A test keeps its names and
 * defaults equal to these.
 */
@SuppressWarnings("ImmutableEnumChecker") // a Setting never changes
public enum ClusterKey implements Key {
    TTL(
            key("ttl", Form.atLeast(5))
                    .means(
                            "length of the leader's lease in seconds. At least 20 while any"
                                    + " member runs Patroni")
                    .byDefault(30)),
    LOOP_WAIT(
            key("loop_wait", Form.atLeast(1))
                    .means("seconds between two loop iterations")
                    .byDefault(10)),
    RETRY_TIMEOUT(
            key("retry_timeout", Form.atLeast(3))
                    .means("seconds that a call to etcd or PostgreSQL may take")
                    .byDefault(10)),
    MAXIMUM_LAG_ON_FAILOVER(
            key("maximum_lag_on_failover", Form.atLeast(0))
                    .means("a standby that is more bytes behind isn't promoted automatically")
                    .byDefault(1_048_576)),
    MAXIMUM_LAG_ON_SYNCNODE(
            key("maximum_lag_on_syncnode", Form.atLeast(-1))
                    .means("a synchronous standby that is more bytes behind is replaced; -1: never")
                    .byDefault(-1)),
    CHECK_TIMELINE(
            key("check_timeline", Form.unchecked("true or false"))
                    .means(
                            "a standby on an older timeline than the cluster's isn't promoted"
                                    + " automatically")
                    .byDefault(false)),
    MAX_TIMELINES_HISTORY(
            key("max_timelines_history", Form.unchecked("an integer"))
                    .means(
                            "entries that `kumkictl history` keeps; 0: up to the"
                                    + " [limit](configuration.md#limits) of 10,000")
                    .byDefault(0)),
    FAILSAFE_MODE(
            key("failsafe_mode", Form.unchecked("true or false"))
                    .means(
                            "the primary [continues without etcd](../options/failsafe.md) while all"
                                    + " members answer")
                    .byDefault(false)),
    FAST_FAILOVER(
            key("fast_failover", Form.unchecked("true or false"))
                    .means(
                            "in a synchronous mode, the standbys [replace a dead machine](../options/fast-failover.md) without waiting for its lease")
                    .byDefault(false)),
    PAUSE(
            key("pause", Form.unchecked("true or false"))
                    .means("[maintenance mode](../tasks/operate.md#maintenance-mode)")
                    .byDefault(false)),
    SLOTS(
            key("slots", Form.unchecked("a mapping"))
                    .means("[permanent replication slots](../options/slots.md)")),
    IGNORE_SLOTS(
            key("ignore_slots", Form.unchecked("a list"))
                    .means("slots that the agent leaves alone")),
    MEMBER_SLOTS_TTL(
            key("member_slots_ttl", Form.seconds(0).runsWithAnyNumber())
                    .means("how long the slot of an absent member is kept")
                    .byDefault(1800)),
    CRASH_LOOP_LIMIT(
            key("crash_loop_limit", Form.number(0, 20).runsWithAnyNumber())
                    .means(
                            "number of crashes that make a [crash loop](../trouble/crashes.md); 0: never")
                    .byDefault(3)),
    CRASH_LOOP_WINDOW(
            key("crash_loop_window", Form.seconds(1).runsWithAnyNumber())
                    .means("time within which those crashes count")
                    .byDefault(600)),
    POSTGRESQL(key("postgresql", Form.MAPPING)),
    PARAMETERS(PostgresKey.PARAMETERS.setting().unlisted()),
    MAX_CONNECTIONS(
            key(
                    "postgresql.parameters.max_connections",
                    Form.number(1, 262_143).runsWithAnyNumber())),
    MAX_LOCKS_PER_TRANSACTION(
            key(
                    "postgresql.parameters.max_locks_per_transaction",
                    Form.number(10, Integer.MAX_VALUE).runsWithAnyNumber())),
    MAX_PREPARED_TRANSACTIONS(
            key(
                    "postgresql.parameters.max_prepared_transactions",
                    Form.number(0, 262_143).runsWithAnyNumber())),
    MAX_REPLICATION_SLOTS(
            key(
                    "postgresql.parameters.max_replication_slots",
                    Form.number(0, 262_143).runsWithAnyNumber())),
    MAX_WAL_SENDERS(
            key(
                    "postgresql.parameters.max_wal_senders",
                    Form.number(0, 262_143).runsWithAnyNumber())),
    MAX_WORKER_PROCESSES(
            key(
                    "postgresql.parameters.max_worker_processes",
                    Form.number(0, 262_143).runsWithAnyNumber())),
    USE_PG_REWIND(PostgresKey.USE_PG_REWIND.setting().unlisted()),
    USE_SLOTS(PostgresKey.USE_SLOTS.setting().unlisted().withForm(Form.BOOLEAN)),
    PG_HBA(PostgresKey.PG_HBA.setting().unlisted()),
    PG_IDENT(PostgresKey.PG_IDENT.setting().unlisted()),
    PG_CTL_TIMEOUT(
            PostgresKey.PG_CTL_TIMEOUT
                    .setting()
                    .unlisted()
                    .withForm(Form.seconds(0).runsWithAnyNumber())),
    PRIMARY_START_TIMEOUT(
            key("primary_start_timeout", Form.atLeast(0))
                    .means(
                            "seconds that a primary may take to start before another member"
                                    + " takes over; 0: at once")
                    .byDefault(300)),
    PRIMARY_STOP_TIMEOUT(
            key("primary_stop_timeout", Form.atLeast(0))
                    .means(
                            "in synchronous mode, seconds until a clean stop of the primary is"
                                    + " cut short; 0: only if it [makes no"
                                    + " progress](../tasks/operate.md#stop-and-start)")
                    .byDefault(0)),
    STANDBY_CLUSTER(key("standby_cluster", Form.MAPPING)),
    STANDBY_CLUSTER_HOST(
            key("standby_cluster.host", Form.TEXT.onlyStrictly("hosts with commas"))
                    .means(
                            "the remote cluster that a [standby cluster](../options/standby-cluster.md)"
                                    + " follows")),
    STANDBY_CLUSTER_RESTORE_COMMAND(
            key("standby_cluster.restore_command", Form.TEXT.onlyStrictly("a text"))
                    .means("fetches WAL from the remote cluster's archive")),
    STANDBY_CLUSTER_PRIMARY_SLOT_NAME(
            key("standby_cluster.primary_slot_name", Form.TEXT.onlyStrictly("a text"))
                    .means("the slot to use in the remote cluster")),
    STANDBY_CLUSTER_ARCHIVE_CLEANUP_COMMAND(
            key("standby_cluster.archive_cleanup_command", Form.TEXT.onlyStrictly("a text"))
                    .means("removes old WAL from the remote cluster's archive")),
    STANDBY_CLUSTER_RECOVERY_MIN_APPLY_DELAY(
            key(
                            "standby_cluster.recovery_min_apply_delay",
                            Form.TEXT.onlyStrictly("a time, such as 5min"))
                    .means("delays replay on the standby leader")),
    STANDBY_CLUSTER_PORT(
            key("standby_cluster.port", Form.yamlInteger(0, 65_535).onlyStrictly("a port"))
                    .means("the remote cluster's port")
                    .byDefault(5432)),
    STANDBY_CLUSTER_CREATE_REPLICA_METHODS(
            key(
                            "standby_cluster.create_replica_methods",
                            Form.TEXTS_OR_MAPPINGS.onlyStrictly("a list"))
                    .means("replaces `postgresql.create_replica_methods`")),
    STANDBY_CLUSTER_APPLICATION_NAME(
            key("standby_cluster.application_name", Form.unchecked("a text"))
                    .means("the standby leader's name in the remote cluster")
                    .derivedDefault("usually the member's name")),
    STANDBY_CLUSTER_OVERWRITE_FROM(
            key("standby_cluster.overwrite_from", Form.unchecked("HOST:PORT"))
                    .means("the remote that may overwrite data which only this cluster has")),
    SYNCHRONOUS_MODE(
            key("synchronous_mode", SpecialForms.SYNCHRONOUS_MODE)
                    .means("whether commits [wait for standbys](../options/synchronous.md)")
                    .byDefault("off")),
    SYNCHRONOUS_MODE_STRICT(
            key("synchronous_mode_strict", Form.BOOLEAN)
                    .means("commits also wait while there is no standby")
                    .byDefault(false)),
    SYNCHRONOUS_NODE_COUNT(
            key("synchronous_node_count", Form.atLeast(1))
                    .means("number of standbys that confirm each commit")
                    .byDefault(1)),
    MASTER_START_TIMEOUT(
            key("master_start_timeout", Form.ANY).olderNameOf("primary_start_timeout")),
    MASTER_STOP_TIMEOUT(key("master_stop_timeout", Form.ANY).olderNameOf("primary_stop_timeout")),
    PERMANENT_SLOTS(key("permanent_slots", Form.ANY).olderNameOf("slots")),
    PERMANENT_REPLICATION_SLOTS(key("permanent_replication_slots", Form.ANY).olderNameOf("slots")),
    PRIMARY_RACE_BACKOFF(
            key("primary_race_backoff", Form.ANY).ignored("not supported; causes a warning"));

    private final Setting setting;

    ClusterKey(Setting setting) {
        this.setting = setting;
    }

    @Override
    public Setting setting() {
        return setting;
    }
}
