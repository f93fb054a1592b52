package io.kumki.config.schema;

import static io.kumki.config.schema.Setting.key;

/** The section {@code dumps}. */
@SuppressWarnings("ImmutableEnumChecker") // a Setting never changes
public enum DumpKey implements Key {
    SECTION(key("dumps", Form.MAPPING)),
    DIRECTORY(
            key("dumps.directory", Form.OWN_DIRECTORY)
                    .means(
                            "where scheduled [dumps](../tasks/backup.md#dumps) go; off without the section")
                    .required("directory: /var/backups/kumki")),
    ENABLED(
            key("dumps.enabled", Form.BOOLEAN)
                    .means("`false` switches the section off")
                    .byDefault(true)),
    INTERVAL_MINUTES(
            key("dumps.interval_minutes", Form.yamlInteger(1, 999_999))
                    .means("minutes between dumps")
                    .byDefault(60)),
    FILTER(
            key("dumps.filter", Form.TEXT)
                    .means("dump only the databases whose names contain this text")),
    KEEP_LAST(
            key("dumps.keep_last", Form.yamlInteger(1, 9999))
                    .means("newest dumps to keep of each database")
                    .byDefault(24)),
    KEEP_DAILY(
            key("dumps.keep_daily", Form.yamlInteger(0, 9999))
                    .means("earlier days whose last dump is also kept")
                    .byDefault(7));

    private final Setting setting;

    DumpKey(Setting setting) {
        this.setting = setting;
    }

    @Override
    public Setting setting() {
        return setting;
    }
}
