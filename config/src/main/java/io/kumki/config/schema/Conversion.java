package io.kumki.config.schema;

/** How the text of a variable becomes a value. */
public enum Conversion {
    TEXT,
    INTEGER,
    BOOLEAN,
    LIST,
    MAPPING,
    /** Text, or a list of names if no {@code %(name)} is in it. */
    LOG_FORMAT
}
