package io.kumki.agent.health;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.common.sql.Sql;
import io.kumki.health.SelfTest;
import io.kumki.health.SelfTest.Kind;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Looks for the libraries that the databases' functions and slots name. A standby replays {@code
 * CREATE EXTENSION} without them. It loads none, because that would run their code.
 */
record LibraryTest(PostgresConfig config) {

    private static final Duration SQL_LIMIT = Duration.ofSeconds(10);

    /** A session in a template would delay CREATE DATABASE. */
    private static final String DATABASES =
            "SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate AND datconnlimit <> -2 ORDER BY 1";

    /** The lower numbers belong to PostgreSQL's own functions. */
    private static final String USED =
            """
            SELECT probin FROM pg_proc WHERE oid >= 16384 AND probin <> ''
             UNION SELECT plugin FROM pg_replication_slots WHERE database = current_database()
            """;

    /** Blocks. It returns one failure for each missing library. */
    List<SelfTest> run() throws SQLException {
        Target local = Target.local(config, "health");
        List<String> databases;
        String own;
        String searchPath;
        try (Connection connection = PgConnections.open(local, SQL_LIMIT)) {
            databases = Sql.rows(connection, row -> row.getString(1), DATABASES);
            own =
                    Sql.value(connection, "SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR'")
                            .orElseThrow();
            searchPath = Sql.value(connection, "SHOW dynamic_library_path").orElse("");
        }
        SortedMap<String, String> users = new TreeMap<>();
        for (String database : databases) {
            used(local.to(database)).forEach(library -> users.putIfAbsent(library, database));
        }
        List<SelfTest> results = new ArrayList<>(List.of(SelfTest.passed(Kind.libraries, "")));
        users.forEach((library, database) -> {
            if (!isInstalled(library, own, searchPath)) {
                results.add(
                        SelfTest.failed(
                                Kind.libraries,
                                library,
                                "the database " + database + " uses " + library));
            }
        });
        return results;
    }

    /**
     * Empty for a database that was just dropped or closed, or that pg_hba.conf keeps the agent
     * from.
     */
    private static List<String> used(Target database) throws SQLException {
        try (Connection connection = PgConnections.open(database, SQL_LIMIT)) {
            return Sql.rows(connection, row -> row.getString(1), USED);
        } catch (SQLException e) {
            if (String.valueOf(e.getSQLState()).matches("3D000|55000|57P04|28...")) {
                return List.of();
            }
            throw e;
        }
    }

    /** PostgreSQL 18 also searches the path for a name that begins with its own directory. */
    static boolean isInstalled(String library, String ownDirectory, String searchPath) {
        String name = library.replaceFirst("^\\$libdir/", "");
        return Stream.concat(Stream.of("$libdir"), Stream.of(searchPath.split(":", -1)))
                .map(directory -> Path.of(directory.replace("$libdir", ownDirectory)))
                .flatMap(directory -> Stream.of(name, name + ".so").map(directory::resolve))
                .anyMatch(Files::isRegularFile);
    }
}
