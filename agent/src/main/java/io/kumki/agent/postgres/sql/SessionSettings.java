package io.kumki.agent.postgres.sql;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Settings of the agent's own sessions, which override the defaults of server, database and role.
 * Otherwise those could break high availability: a hot standby refuses serializable transactions,
 * and a read-only session can't create roles.
 *
 * <p>Settings that any role may change are sent at login, which overrides all defaults. An unknown
 * or superuser-only setting would fail the login. Those are set afterwards, when the version and
 * the role's rights are known.
 */
public final class SessionSettings {

    private static final List<String> ALL_MAJORS =
            List.of(
                    "lock_timeout=0",
                    "default_transaction_isolation=read\\ committed",
                    "default_transaction_read_only=off");

    private static final int IDLE_SESSION_TIMEOUT = 14;

    private static final int TRANSACTION_TIMEOUT = 17;

    private SessionSettings() {}

    /**
     * The value of {@code PGOPTIONS} for programs that work for as long as they need.
     *
     * @param major of the server and the program
     */
    public static String forPrograms(int major) {
        return options(
                Stream.concat(
                        Stream.concat(Stream.of("statement_timeout=0"), ALL_MAJORS.stream()),
                        timeouts(major).stream().map(name -> name + "=0")));
    }

    /**
     * The start-up options of a connection.
     *
     * @param statementMillis zero: no limit
     */
    static String atLogin(long statementMillis) {
        return options(
                Stream.concat(
                        Stream.of("statement_timeout=" + statementMillis, "search_path=pg_catalog"),
                        ALL_MAJORS.stream()));
    }

    /**
     * The query that sets the rest. The agent's commits wait for no standby. Because this is set
     * after login, the agent can still read the users' value.
     *
     * <p>Only a superuser may keep out of the statistics.
     *
     * @param major of the server
     */
    static String afterLogin(int major) {
        List<String> calls = new ArrayList<>();
        calls.add("set_config('synchronous_commit', 'local', false)");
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

    private static String options(Stream<String> settings) {
        return settings.map(setting -> "-c " + setting).collect(Collectors.joining(" "));
    }
}
