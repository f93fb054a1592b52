package io.kumki.config.schema;

import static io.kumki.config.schema.Setting.key;

/** The section {@code bootstrap}. {@link ClusterSchema} has the keys of {@code bootstrap.dcs}. */
@SuppressWarnings("ImmutableEnumChecker") // a Setting never changes
public enum BootstrapKey implements Key {
    SECTION(key("bootstrap", Form.MAPPING)),
    DCS(key("bootstrap.dcs", Form.MAPPING).requiredStrictly()),
    INITDB(key("bootstrap.initdb", Form.TEXTS_OR_MAPPINGS).means("options of `initdb`")),
    METHOD(
            key("bootstrap.method", Form.TEXT)
                    .means("the name of a section with your own command")
                    .byDefault("initdb")),
    FROM_BACKUP(key("bootstrap.from_backup", Form.MAPPING)),
    FROM_BACKUP_MODE(
            key("bootstrap.from_backup.mode", Form.choice(false, "recovery", "clone"))
                    .means(
                            "creates the cluster [from a pgBackRest repository](../tasks/recover.md)")),
    FROM_BACKUP_TIME(
            key("bootstrap.from_backup.time", Form.TIME)
                    .means("where the replay ends")
                    .derivedDefault("the end of the archive")),
    FROM_BACKUP_RESTORE_POINT(
            key("bootstrap.from_backup.restore_point", Form.TIME)
                    .means("with Citus, the restore point of all groups")),
    FROM_BACKUP_TIMELINE(
            key("bootstrap.from_backup.timeline", Form.yamlInteger(1, 999_999_999))
                    .means("the timeline to follow")
                    .derivedDefault("the cluster's own")),
    FROM_BACKUP_ACCEPT_GAP(
            key("bootstrap.from_backup.accept_gap", Form.BOOLEAN)
                    .means("ends the replay at a gap in the WAL, and loses all later commits")
                    .byDefault(false)),
    FROM_BACKUP_STANZA(
            key("bootstrap.from_backup.stanza", Form.NAME)
                    .means("the stanza of a clone's source; with Citus, `-GROUP` is appended")
                    .derivedDefault("this cluster's")),
    FROM_BACKUP_PATH(
            key("bootstrap.from_backup.path", Form.PATH)
                    .means("the `repo1-path` of a clone's source")
                    .derivedDefault("this cluster's")),
    FROM_BACKUP_CONFIG(
            key("bootstrap.from_backup.config", Form.PATH)
                    .means("pgBackRest's configuration file for a clone's source")
                    .derivedDefault("this cluster's")),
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
