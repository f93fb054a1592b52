package io.kumki.agent.features.health;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.common.sql.Sql;
import io.kumki.health.SelfTest;
import io.kumki.health.SelfTest.Kind;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * Checks that this machine has the libraries and the sort orders that the databases use. A standby
 * replays their WAL without them. It loads no library, because that would run its code.
 *
 * <p>A run logs in to a limited number of databases, those with the oldest results first. So its
 * cost doesn't grow with their number. Calls block. Thread-safe.
 */
final class DatabaseSurvey {

    private static final Duration SQL_LIMIT = Duration.ofSeconds(10);
    private static final int VISITS_IN_A_RUN = 25;
    private static final int MOST_REPORTED = 10;

    /** A session in a template would delay CREATE DATABASE. */
    private static final String DATABASES =
            "SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate AND datconnlimit <> -2";

    /** PostgreSQL records the version of a database's own collation since 15. */
    private static final String CHANGED_DEFAULTS =
            DATABASES + " AND datcollversion <> pg_database_collation_actual_version(oid)";

    /** The lower numbers belong to PostgreSQL's own functions. */
    private static final String USED =
            """
            SELECT probin FROM pg_proc WHERE oid >= 16384 AND probin <> ''
            UNION SELECT plugin FROM pg_replication_slots WHERE database = current_database()
            """;

    /** pg_depend omits the built-in collations. */
    private static final String CHANGED_COLLATION =
            """
            WITH used AS MATERIALIZED (
              SELECT oid, collname, collversion FROM pg_collation WHERE collversion IS NOT NULL
              AND oid IN (SELECT refobjid FROM pg_depend WHERE refclassid = 'pg_collation'::regclass
                    UNION SELECT unnest(indcollation) FROM pg_index))
            SELECT collname FROM used WHERE collversion <> pg_collation_actual_version(oid)
            """;

    /**
     * @param number grows with each visit
     * @param failure why the database couldn't be read
     * @param broken whether every client would get that failure
     */
    private record Visit(
            long number,
            List<String> libraries,
            Optional<String> changedCollation,
            Optional<String> failure,
            boolean broken) {

        static final Visit NONE =
                new Visit(
                        0,
                        List.of(),
                        Optional.empty(),
                        Optional.of("its turn hasn't come yet"),
                        false);
    }

    private final Map<String, Visit> visits = new ConcurrentSkipListMap<>();
    private final AtomicLong numbers = new AtomicLong();

    /** Returns one failure for each missing library, changed collation and broken database. */
    List<SelfTest> run(PostgresConfig config) throws SQLException {
        Target local = Target.local(config, "health");
        Set<String> databases;
        Libraries installed;
        SortedMap<String, String> changed = new TreeMap<>();
        try (Connection connection = PgConnections.open(local, SQL_LIMIT)) {
            databases = Set.copyOf(column(connection, DATABASES));
            installed = Libraries.of(connection);
            if (connection.getMetaData().getDatabaseMajorVersion() >= 15) {
                column(connection, CHANGED_DEFAULTS).forEach(name -> changed.put(name, "default"));
            }
        }
        visits.keySet().retainAll(databases);
        databases.forEach(name -> visits.putIfAbsent(name, Visit.NONE));
        Set<String> due = due(installed);
        due.forEach(name -> visits.put(name, visit(local.to(name))));
        if (due.stream()
                .anyMatch(name -> visits.getOrDefault(name, Visit.NONE).failure().isPresent())) {
            // only the catalog shows whether a database was just dropped or closed
            try (Connection connection = PgConnections.open(local, SQL_LIMIT)) {
                visits.keySet().retainAll(Set.copyOf(column(connection, DATABASES)));
            }
        }

        SortedMap<String, String> users = new TreeMap<>();
        visits.forEach((database, visit) -> {
            visit.libraries().forEach(library -> users.putIfAbsent(library, database));
            visit.changedCollation().ifPresent(name -> changed.putIfAbsent(database, name));
        });
        List<SelfTest> results =
                new ArrayList<>(List.of(SelfTest.ended(Kind.libraries, "", unread())));
        users.forEach((library, database) -> {
            if (!installed.has(library)) {
                results.add(
                        SelfTest.failed(
                                Kind.libraries,
                                library,
                                "the database " + database + " uses " + library));
            }
        });
        changed.entrySet().stream()
                .limit(MOST_REPORTED)
                .map(one -> SelfTest.failed(Kind.collations, one.getKey(), one.getValue()))
                .forEach(results::add);
        visits.entrySet().stream()
                .filter(one -> one.getValue().broken())
                .limit(MOST_REPORTED)
                .map(one -> SelfTest.ended(Kind.databases, one.getKey(), one.getValue().failure()))
                .forEach(results::add);
        return results;
    }

    /**
     * The databases to visit now. They include those with a problem, so that a repair shows at
     * once.
     */
    private Set<String> due(Libraries installed) {
        List<Map.Entry<String, Visit>> oldestFirst =
                visits.entrySet().stream()
                        .sorted(Comparator.comparingLong(entry -> entry.getValue().number()))
                        .toList();
        Set<String> due = new LinkedHashSet<>();
        Stream.concat(
                        oldestFirst.stream()
                                .filter(entry ->
                                        entry.getValue().broken()
                                                || entry.getValue().changedCollation().isPresent()
                                                || !entry.getValue().libraries().stream()
                                                        .allMatch(installed::has))
                                .limit(MOST_REPORTED),
                        oldestFirst.stream().limit(VISITS_IN_A_RUN))
                .forEach(entry -> due.add(entry.getKey()));
        return due;
    }

    private Visit visit(Target database) {
        long number = numbers.incrementAndGet();
        try (Connection connection = PgConnections.open(database, SQL_LIMIT)) {
            return new Visit(
                    number,
                    column(connection, USED),
                    Sql.value(connection, CHANGED_COLLATION),
                    Optional.empty(),
                    false);
        } catch (SQLException e) {
            String state = String.valueOf(e.getSQLState());
            // a missing locale or file, unlike an access rule, a lock or a full server
            boolean broken = state.matches("(XX|58|22)...");
            return new Visit(
                    number, List.of(), Optional.empty(), Optional.of(Sql.message(e)), broken);
        }
    }

    private Optional<String> unread() {
        List<String> unread =
                visits.entrySet().stream()
                        .filter(entry -> !entry.getValue().broken())
                        .flatMap(entry ->
                                entry
                                        .getValue()
                                        .failure()
                                        .map(why -> entry.getKey() + " (" + why + ")")
                                        .stream())
                        .toList();
        return unread.stream()
                .findFirst()
                .map(first ->
                        "it hasn't read %d of %d databases, such as %s"
                                .formatted(unread.size(), visits.size(), first));
    }

    private static List<String> column(Connection connection, String sql) throws SQLException {
        return Sql.column(connection, sql);
    }
}
