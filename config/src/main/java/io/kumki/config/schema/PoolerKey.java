package io.kumki.config.schema;

import static io.kumki.config.schema.Setting.key;

/** The section {@code pgbouncer}. */
@SuppressWarnings("ImmutableEnumChecker") // a Setting never changes
public enum PoolerKey implements Key {
    SECTION(key("pgbouncer", Form.MAPPING)),
    ENABLED(
            key("pgbouncer.enabled", Form.BOOLEAN)
                    .means(
                            "a [pooler](../tasks/pooler.md) that follows the primary; off without the section")
                    .required("enabled: true")),
    LISTEN(
            key("pgbouncer.listen", Form.ADDRESS)
                    .means(
                            "the address that leads to the primary. A change disconnects its clients")
                    .byDefault("0.0.0.0:6432")),
    STANDBY_LISTEN(
            key("pgbouncer.standby_listen", Form.ADDRESS)
                    .means("a second address, which leads to the local server")),
    POOL_MODE(
            key("pgbouncer.pool_mode", Form.choice(true, "transaction", "session", "statement"))
                    .means(
                            "how long a client keeps its server connection. Only applications that [fit](../tasks/pooler.md#transaction-mode) can use another mode than `session`")
                    .derivedDefault("the cluster's `pool_mode`, else `session`")),
    MAX_CLIENT_CONN(
            key("pgbouncer.max_client_conn", Form.yamlInteger(1, 1_000_000))
                    .means("the most clients of one address")
                    .derivedDefault("in `session` mode from `max_connections`, else 1000")),
    DEFAULT_POOL_SIZE(
            key("pgbouncer.default_pool_size", Form.yamlInteger(1, 100_000))
                    .means(
                            "the most server connections for one role and database, from each member")
                    .derivedDefault("in `session` mode from `max_connections`, else 20")),
    DRAIN_TIMEOUT(
            key("pgbouncer.drain_timeout", Form.yamlInteger(1, 60))
                    .means("seconds that a planned stop waits for open transactions")
                    .byDefault(2)),
    HOLD_TIMEOUT(
            key("pgbouncer.hold_timeout", Form.yamlInteger(0, 240))
                    .means(
                            "seconds after which held clients continue in any case; 0 turns the hold off. `session` mode has no hold")
                    .byDefault(15)),
    AUTH_PASSWORD(
            key("pgbouncer.auth_password", Form.TEXT)
                    .means(
                            "the secret behind the password of the role `kumki_pooler`, the same on all members")
                    .derivedDefault("the replication password, else the superuser's")
                    .masked()),
    PROGRAM(
            key("pgbouncer.program", Form.PATH)
                    .means("PgBouncer 1.18 or newer")
                    .derivedDefault("`/usr/sbin/pgbouncer`, else from the `PATH`")),
    SIDECAR(
            key("pgbouncer.sidecar", Form.TEXT)
                    .means(
                            "the host name of a [container that runs the pooler](pooler.md#in-a-sidecar). A change needs a restart of the agent")),
    PARAMETERS(
            key("pgbouncer.parameters", Form.MAPPING)
                    .means(
                            "other settings of `pgbouncer.ini`, except those for logins, addresses and files"));

    private final Setting setting;

    PoolerKey(Setting setting) {
        this.setting = setting;
    }

    @Override
    public Setting setting() {
        return setting;
    }
}
