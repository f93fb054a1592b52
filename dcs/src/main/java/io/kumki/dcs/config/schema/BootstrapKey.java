package io.kumki.dcs.config.schema;

import static io.kumki.dcs.config.schema.Setting.key;

/** The section {@code bootstrap}. {@link ClusterKey} has the keys of {@code bootstrap.dcs}. */
@SuppressWarnings("ImmutableEnumChecker") // a Setting never changes
public enum BootstrapKey implements Key {
    SECTION(key("bootstrap", Form.MAPPING)),
    DCS(key("bootstrap.dcs", Form.MAPPING).requiredStrictly()),
    INITDB(key("bootstrap.initdb", Form.TEXTS_OR_MAPPINGS).means("options of `initdb`")),
    METHOD(
            key("bootstrap.method", Form.TEXT)
                    .means("the name of a section with your own command")
                    .byDefault("initdb")),
    POST_BOOTSTRAP(
            key("bootstrap.post_bootstrap", Form.TEXT)
                    .means("a command that runs afterwards, with a connection string")),
    POST_INIT(key("bootstrap.post_init", Form.TEXT).olderNameOf("bootstrap.post_bootstrap")),
    LISTEN(
            key("bootstrap.listen", Form.choice(false, "all", "loopback", "socket"))
                    .means(
                            "where the server listens between `initdb` and the end of"
                                    + " `post_bootstrap`; `socket` acts as `loopback` without"
                                    + " `use_unix_socket`")
                    .byDefault("all")),
    PG_HBA(
            key("bootstrap.pg_hba", Form.TEXTS)
                    .means("lines for the first `pg_hba.conf`; prefer `postgresql.pg_hba`")),
    USERS(key("bootstrap.users", Form.ANY).ignored("create roles in `bootstrap.post_bootstrap`"));

    private final Setting setting;

    BootstrapKey(Setting setting) {
        this.setting = setting;
    }

    @Override
    public Setting setting() {
        return setting;
    }
}
