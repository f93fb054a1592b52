package io.kumki.config.schema;

import static io.kumki.config.schema.Setting.key;

/**
 * The keys inside the sections of the dynamic configuration. {@link ClusterSchema} has the top
 * level.
 */
@SuppressWarnings("ImmutableEnumChecker") // a Setting never changes
public enum ClusterSectionKey implements Key {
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
                    .means("the remote that may overwrite data which only this cluster has"));

    private final Setting setting;

    ClusterSectionKey(Setting setting) {
        this.setting = setting;
    }

    @Override
    public Setting setting() {
        return setting;
    }
}
