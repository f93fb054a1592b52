package io.kumki.agent.features.pooler;

import io.kumki.agent.config.PoolerSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The query that cleans a server's session for the next client.
 *
 * <p>PgBouncer 1.26 accepts {@code search_path} and {@code default_transaction_read_only} at a
 * client's login, and no setting makes it refuse them. It sets such a value once on each server
 * connection, and relies on the server to report later changes. PostgreSQL reports the first only
 * from 18, and the second from 14. After {@code DISCARD ALL} on an older server, the client's next
 * transaction would silently run without its value.
 *
 * <p>The reset can't keep the value either, because it may come from a client's {@code SET}, which
 * the next client must not inherit. So it ends that session, and PgBouncer sets the value again on
 * a new one.
 */
final class SessionReset {

    private static final Logger LOG = LoggerFactory.getLogger(SessionReset.class);

    private static final String QUERY = "server_reset_query";
    private static final String TRACKED = "track_extra_parameters";
    private static final String PLAIN = "DISCARD ALL";

    /**
     * {@code DISCARD ALL} can't share a query with other statements, so this lists its steps.
     * PgBouncer ignores an error in the reset. An error therefore leaves a transaction open, and
     * the server ends the session after a millisecond. That needs no privilege.
     *
     * <p>The query asks for the server's version, so it stays right during a major upgrade and its
     * undo. It has few spaces, because PgBouncer can send at most 506 characters.
     */
    private static final String GUARDED =
            """
            BEGIN;SET idle_in_transaction_session_timeout=1;COMMIT AND CHAIN;\
            SELECT('the pooler ends a session that has its own '||n||'; use ALTER ROLE or SET LOCAL')::int \
            FROM(VALUES('search_path',180000),('default_transaction_read_only',140000))p(n,v)\
            WHERE current_setting('server_version_num')::int<v AND current_setting(n)<>set_config(n,NULL,false);\
            CLOSE ALL;RESET SESSION AUTHORIZATION;RESET ALL;DEALLOCATE ALL;UNLISTEN *;\
            SELECT pg_advisory_unlock_all();DISCARD TEMP;DISCARD SEQUENCES;END\
            """;

    /** The first major version of PostgreSQL that reports each parameter, if not all do. */
    private static final Map<String, Integer> REPORTED_FROM =
            Map.of("search_path", 18, "scram_iterations", 16, "default_transaction_read_only", 14);

    private static final Set<String> ALWAYS_REPORTED =
            Set.of(
                    "application_name",
                    "client_encoding",
                    "datestyle",
                    "intervalstyle",
                    "session_authorization",
                    "standard_conforming_strings",
                    "timezone");

    private SessionReset() {}

    /**
     * @param pooler PgBouncer's version, such as 118 for 1.18
     */
    static String query(int pooler) {
        return acceptsSearchPath(pooler) ? GUARDED : PLAIN;
    }

    /**
     * Whether drivers can use named prepared statements. PgBouncer 1.21 shares them between
     * clients, but only 1.22 notices that the reset has removed them.
     */
    static boolean keepsStatements(PgBouncerProgram program, PoolerSettings settings) {
        return program.hasPreparedStatements()
                && (program.version() >= 122 || !settings.resetsSessions());
    }

    /**
     * Logs what clients lose with these versions and settings.
     *
     * @param server PostgreSQL's major version, if it is known
     */
    static void warn(PoolerVersions.Range range, OptionalInt server, PoolerSettings settings) {
        if (settings.sharesSessions() && !keepsStatements(range.oldest(), settings)) {
            LOG.warn(
                    "with this PgBouncer, drivers that name their prepared statements get errors; install 1.22 or newer from Debian 13 or PostgreSQL's own package repository, or see docs/tasks/pooler.md");
        }
        List<String> lost =
                server.isPresent() ? lost(range.newest(), server.getAsInt(), settings) : List.of();
        if (!lost.isEmpty()) {
            LOG.atWarn()
                    .addKeyValue("parameters", lost)
                    .log(
                            "a pooled client that sets these parameters at its login silently loses them, unless an extension such as Citus reports them; remove server_reset_query and track_extra_parameters from pgbouncer.parameters, or use ALTER ROLE");
        }
    }

    /**
     * The parameters that a client can set at its login and then silently loses, because of the
     * operator's {@code pgbouncer.parameters}.
     *
     * @param server PostgreSQL's major version
     */
    static List<String> lost(int pooler, int server, PoolerSettings settings) {
        Map<String, String> own = settings.parameters();
        boolean resets =
                settings.resetsSessions()
                        || !settings.sharesSessions() && !"".equals(own.get(QUERY));
        List<String> names =
                new ArrayList<>(
                        List.of(
                                own.getOrDefault(TRACKED, "")
                                        .toLowerCase(Locale.ROOT)
                                        .split("[,\\s]+")));
        if (acceptsSearchPath(pooler)) {
            if (!resets) {
                return List.of();
            }
            List<String> guarded = List.of("search_path", "default_transaction_read_only");
            names.removeAll(guarded);
            if (own.containsKey(QUERY)) {
                names.addAll(guarded);
            }
        }
        return names.stream()
                .filter(name -> !name.isEmpty() && !ALWAYS_REPORTED.contains(name))
                .filter(name -> server < REPORTED_FROM.getOrDefault(name, Integer.MAX_VALUE))
                .toList();
    }

    private static boolean acceptsSearchPath(int pooler) {
        return pooler >= 126;
    }
}
