package io.kumki.config.schema;

import static io.kumki.config.schema.Setting.key;

/** The section {@code log}. */
@SuppressWarnings("ImmutableEnumChecker") // a Setting never changes
public enum LogKey implements Key {
    SECTION(key("log", Form.MAPPING)),
    TYPE(
            key("log.type", Form.choice(true, "plain", "json"))
                    .means("`json` writes one JSON object per line")
                    .byDefault("plain")
                    .inDryRun()
                    .variable("LOG_TYPE")),
    LEVEL(
            key(
                            "log.level",
                            Form.choice(
                                    true,
                                    "DEBUG",
                                    "INFO",
                                    "WARN",
                                    "WARNING",
                                    "ERROR",
                                    "FATAL",
                                    "CRITICAL"))
                    .means("the lowest level that is logged")
                    .byDefault("INFO")
                    .inDryRun()
                    .variable("LOGLEVEL")
                    .variable("LOG_LEVEL")),
    TRACEBACK_LEVEL(
            key("log.traceback_level", Form.choice(false, "DEBUG", "ERROR"))
                    .ignored("the log's format is fixed")
                    .byDefault("ERROR")
                    .inDryRun()
                    .variable("LOG_TRACEBACK_LEVEL")),
    FORMAT(
            key("log.format", LogFormat.FORM)
                    .ignored("the log's format is fixed")
                    .variable("LOGFORMAT")
                    .variable("LOG_FORMAT", Conversion.LOG_FORMAT)),
    DATEFORMAT(
            key("log.dateformat", Form.TEXT)
                    .ignored("the log's format is fixed")
                    .variable("LOG_DATEFMT")
                    .variable("LOG_DATEFORMAT")),
    DIR(
            key("log.dir", Form.PATH)
                    .means(
                            "the directory of `patroni.log`. Records that the file can't take"
                                    + " go to standard error, and `logger_records_lost` in `/patroni`"
                                    + " counts them until the next reload")
                    .derivedDefault("standard error")
                    .variable("LOG_DIR")),
    STATIC_FIELDS(
            key("log.static_fields", Form.MAPPING)
                    .means("fields to add to each JSON object")
                    .variable("LOG_STATIC_FIELDS", Conversion.MAPPING)),
    LOGGERS(
            key("log.loggers", Form.MAPPING)
                    .means("levels of single loggers")
                    .variable("LOG_LOGGERS", Conversion.MAPPING)),
    MAX_QUEUE_SIZE(
            key("log.max_queue_size", Form.integer())
                    .means(
                            "records that may wait for a slow log, at least 100. Further ones are dropped, and `logger_records_lost` counts them")
                    .byDefault(1000)
                    .inDryRun()
                    .variable("LOG_MAX_QUEUE_SIZE", Conversion.INTEGER)),
    FILE_NUM(
            key("log.file_num", Form.integer())
                    .means("rotated files to keep; `patroni.log.1` is the newest")
                    .byDefault(4)
                    .variable("LOG_FILE_NUM", Conversion.INTEGER)),
    FILE_SIZE(
            key("log.file_size", Form.integer())
                    .means("bytes after which the file is rotated")
                    .byDefault(25_000_000)
                    .variable("LOG_FILE_SIZE", Conversion.INTEGER)),
    MODE(
            key("log.mode", Form.yamlInteger(0, 511))
                    .means("permissions of a new file, such as `0640`")
                    .derivedDefault("by umask")
                    .variable("LOG_MODE", Conversion.INTEGER)),
    DEDUPLICATE_HEARTBEAT_LOGS(
            key("log.deduplicate_heartbeat_logs", Form.BOOLEAN)
                    .ignored("the log's format is fixed")
                    .byDefault(false)
                    .inDryRun()
                    .variable("LOG_DEDUPLICATE_HEARTBEAT_LOGS", Conversion.BOOLEAN));

    private final Setting setting;

    LogKey(Setting setting) {
        this.setting = setting;
    }

    @Override
    public Setting setting() {
        return setting;
    }
}
