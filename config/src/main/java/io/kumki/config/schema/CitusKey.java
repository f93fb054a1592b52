package io.kumki.config.schema;

import static io.kumki.config.schema.Setting.key;

/** The section {@code citus}. */
@SuppressWarnings("ImmutableEnumChecker") // a Setting never changes
public enum CitusKey implements Key {
    SECTION(key("citus", Form.MAPPING)),
    DATABASE(
            key("citus.database", Form.TEXT)
                    .means("the database with the Citus extension")
                    .requiredStrictly()
                    .variable("CITUS_DATABASE")),
    GROUP(
            key("citus.group", Form.yamlInteger(0, Integer.MAX_VALUE))
                    .means("the node's [Citus](../start/citus.md) group; 0 is the coordinator")
                    .requiredStrictly()
                    .variable("CITUS_GROUP", Conversion.INTEGER));

    private final Setting setting;

    CitusKey(Setting setting) {
        this.setting = setting;
    }

    @Override
    public Setting setting() {
        return setting;
    }
}
