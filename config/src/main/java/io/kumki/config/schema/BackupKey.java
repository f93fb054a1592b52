package io.kumki.config.schema;

import static io.kumki.config.schema.Setting.key;

/** The section {@code backup}. */
@SuppressWarnings("ImmutableEnumChecker") // a Setting never changes
public enum BackupKey implements Key {
    SECTION(key("backup", Form.MAPPING)),
    ENABLED(
            key("backup.enabled", Form.BOOLEAN)
                    .means(
                            "scheduled [backups](../tasks/backup.md) with pgBackRest; off without the"
                                    + " section")
                    .required("enabled: true")),
    STANZA(
            key("backup.stanza", Form.NAME)
                    .means("the stanza; with Citus, `-GROUP` is appended")
                    .derivedDefault("the scope")),
    STANDBY(
            key("backup.standby", Form.NAME)
                    .means(
                            "the member that takes the backups while it is a [streaming"
                                    + " standby](../tasks/backup.md)")),
    CONFIG(
            key("backup.config", Form.PATH)
                    .means("pgBackRest's configuration file, if it isn't the default one")),
    HOUR(
            key("backup.hour", Form.yamlInteger(0, 23))
                    .means("the hour in UTC at which backups become due")
                    .byDefault(1)),
    FULL_DAYS(
            key("backup.full_days", Form.yamlInteger(1, 9999))
                    .means("days between full backups")
                    .byDefault(7)),
    DIFFERENTIAL_DAYS(
            key("backup.differential_days", Form.yamlInteger(1, 9999))
                    .means("days between differential backups")
                    .byDefault(1)),
    KEEP_FULL(
            key("backup.keep_full", Form.yamlInteger(1, 9999))
                    .means("full backups to keep")
                    .byDefault(2)),
    KEEP_DIFFERENTIAL(
            key("backup.keep_differential", Form.yamlInteger(1, 9999))
                    .means("differential backups to keep")
                    .byDefault(6)),
    VERIFY(key("backup.verify", Form.MAPPING)),
    VERIFY_INTERVAL_HOURS(
            key("backup.verify.interval_hours", Form.yamlInteger(0, 99_999))
                    .means(
                            "hours between [test restores](../tasks/backup.md#verify-a-backup); 0 turns the schedule off")
                    .byDefault(0)),
    VERIFY_QUERY(
            key("backup.verify.query", Form.TEXT)
                    .means("a query that must return true on the restored data")),
    VERIFY_DATABASE(
            key("backup.verify.database", Form.TEXT)
                    .means("the database for that query")
                    .byDefault("postgres")),
    VERIFY_DIRECTORY(
            key("backup.verify.directory", Form.PATH)
                    .means("an existing directory with room for the restored data")
                    .derivedDefault("the data directory's parent")),
    VERIFY_MEMBER(
            key("backup.verify.member", Form.NAME)
                    .means("the member that verifies while it streams or leads")
                    .derivedDefault("the first streaming standby by name"));

    private final Setting setting;

    BackupKey(Setting setting) {
        this.setting = setting;
    }

    @Override
    public Setting setting() {
        return setting;
    }
}
