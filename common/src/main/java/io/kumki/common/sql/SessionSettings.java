package io.kumki.common.sql;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The settings of Kumki's own sessions, which override the defaults of server, database and role.
 * Otherwise a time-out could end a backup, and a read-only default could keep a role from being
 * created.
 *
 * <p>Settings at a login override all defaults, but one that the server doesn't know fails the
 * login. So a connection sets the newer ones afterwards, when it knows the version.
 */
public final class SessionSettings {

    /**
     * The start-up option that keeps a login trigger from failing the login, or from waiting for a
     * standby. Only a superuser may use it, and only where {@link #hasLoginTriggers} is true.
     */
    public static final String NO_TRIGGERS = " -c event_triggers=off";

    /**
     * The query to run before a statement that has a password or its hash. No log, statistic or
     * audit keeps the session's later statements. It needs a superuser.
     */
    public static final String NO_LOGGING =
            """
            SELECT count(pg_catalog.set_config(name, quiet, false)) FROM pg_catalog.pg_settings JOIN (VALUES
              ('log_statement', 'none'), ('log_min_error_statement', 'panic'), ('log_duration', 'off'),
              ('log_min_duration_statement', '-1'), ('log_min_duration_sample', '-1'), ('log_transaction_sample_rate', '0'),
              ('log_lock_waits', 'off'), ('log_temp_files', '-1'), ('log_parameter_max_length_on_error', '0'),
              ('debug_print_raw_parse', 'off'), ('debug_print_parse', 'off'), ('debug_print_rewritten', 'off'),
              ('debug_print_plan', 'off'), ('track_activities', 'off'), ('pg_stat_statements.track', 'none'),
              ('pgaudit.log', 'none'), ('auto_explain.log_min_duration', '-1'), ('citus.log_remote_commands', 'off')
            ) wanted (name, quiet) USING (name)\
            """;

    /** A hot standby refuses serializable transactions. */
    private static final List<String> ALL_MAJORS =
            List.of(
                    "role=none",
                    "lock_timeout=0",
                    "idle_in_transaction_session_timeout=0",
                    "default_transaction_isolation=read\\ committed",
                    "default_transaction_read_only=off");

    private static final int IDLE_SESSION_TIMEOUT = 14;
    private static final int TRANSACTION_TIMEOUT = 17;
    private static final int LOGIN_TRIGGERS = 17;

    private SessionSettings() {}

    public static boolean hasLoginTriggers(int major) {
        return major >= LOGIN_TRIGGERS;
    }

    /**
     * The value of {@code PGOPTIONS} for programs that work for as long as they need. Any role may
     * use it.
     *
     * @param major of the server
     */
    public static String forPrograms(int major) {
        return options(
                Stream.concat(
                        Stream.of("statement_timeout=0"),
                        timeouts(major).stream().map(name -> name + "=0")));
    }

    /** Like {@link #forPrograms}, for a superuser's program. It fires no event trigger. */
    public static String forSuperusersPrograms(int major) {
        return forPrograms(major) + (hasLoginTriggers(major) ? NO_TRIGGERS : "");
    }

    /**
     * The start-up options of a connection.
     *
     * @param statementMillis zero: no limit
     */
    public static String atLogin(long statementMillis) {
        return options(Stream.of("statement_timeout=" + statementMillis, "search_path=pg_catalog"));
    }

    /**
     * More start-up options, for a superuser that knows the server's version. Without them, a
     * time-out could end the session before its first query.
     */
    public static String atSuperusersLogin(int major) {
        return timeouts(major).stream()
                        .map(name -> " -c " + name + "=0")
                        .collect(Collectors.joining())
                + (hasLoginTriggers(major) ? NO_TRIGGERS : "");
    }

    /**
     * The query that sets the rest. Only a superuser may keep out of the statistics.
     *
     * @param major of the server
     */
    public static String afterLogin(int major) {
        List<String> calls = new ArrayList<>();
        timeouts(major).forEach(name -> calls.add("set_config('" + name + "', '0', false)"));
        calls.add(
                "CASE WHEN current_setting('is_superuser') = 'on'"
                        + " THEN set_config('pg_stat_statements.track', 'none', false) END");
        return "SELECT " + String.join(", ", calls);
    }

    private static List<String> timeouts(int major) {
        List<String> names = new ArrayList<>();
        if (major >= IDLE_SESSION_TIMEOUT) {
            names.add("idle_session_timeout");
        }
        if (major >= TRANSACTION_TIMEOUT) {
            names.add("transaction_timeout");
        }
        return names;
    }

    private static String options(Stream<String> more) {
        return Stream.concat(ALL_MAJORS.stream(), more)
                .map(setting -> "-c " + setting)
                .collect(Collectors.joining(" "));
    }
}
