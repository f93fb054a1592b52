package io.kumki.agent.features.citus;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.postgres.sql.ConnInfo;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.RoleSql;
import io.kumki.common.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;

/** The database that has the Citus extension, on the local server and on others. Calls block. */
final class CitusDatabase {

    private static final Duration REPORT_LIMIT = Duration.ofSeconds(2);

    private static final String UNKNOWN_DATABASE = "3D000";
    private static final String DUPLICATE_DATABASE = "42P04";
    private static final String LOGIN_REFUSED_CLASS = "28";

    /**
     * Without LIMIT the planner expects thousands of rows, and compiling the query takes seconds.
     */
    private static final String DATA =
            """
            SELECT l.groupid, (SELECT count(*) FROM pg_dist_placement p
                JOIN pg_dist_shard USING (shardid) JOIN pg_dist_partition t USING (logicalrelid)
                WHERE l.groupid = 0 OR p.groupid = l.groupid AND t.repmodel <> 't'),
                %s
            FROM pg_dist_local_group l LIMIT 1
            """
                    .formatted(Sessions.COMMITS_WAIT);

    private final String name;
    private final Supplier<PostgresConfig> config;

    /**
     * @param config asked at each call, so that a reload applies at once
     */
    CitusDatabase(String name, Supplier<PostgresConfig> config) {
        this.name = name;
        this.config = config;
    }

    String name() {
        return name;
    }

    Credentials credentials() {
        return config.get().superuser();
    }

    String superuser() {
        return config.get().superuser().username().orElse("postgres");
    }

    /** Connects to the local server; a zero limit means none. */
    Connection connect(Duration statementLimit) throws SQLException {
        return PgConnections.openPatiently(local(), statementLimit);
    }

    PgConnections.Target local() {
        return PgConnections.Target.local(config.get(), "citus").to(name);
    }

    PgConnections.Target at(NodeAddress address) {
        return PgConnections.Target.of(
                        config.get(),
                        address.host(),
                        address.port(),
                        config.get().superuser(),
                        "citus")
                .to(name);
    }

    /** Creates the database, the extension, and the superuser's credentials for other nodes. */
    void create(int group) throws SQLException {
        try (Connection connection =
                PgConnections.openPatiently(
                        local().to(config.get().listen().database()), Duration.ZERO)) {
            Sql.execute(connection, "CREATE DATABASE " + Sql.identifier(name));
        } catch (SQLException e) {
            if (!DUPLICATE_DATABASE.equals(e.getSQLState())) {
                throw e;
            }
        }
        try (Connection connection = connect(Duration.ZERO)) {
            Sql.execute(connection, "CREATE EXTENSION IF NOT EXISTS citus");
            String authinfo = authinfo(config.get().superuser());
            if (!authinfo.isEmpty()) {
                RoleSql.silence(connection);
                Sql.execute(
                        connection,
                        "INSERT INTO pg_dist_authinfo VALUES (0, current_user, "
                                + Sql.literal(authinfo)
                                + ") ON CONFLICT DO NOTHING");
            }
            if (group == CitusNode.COORDINATOR) {
                PostgresConfig.Listen listen = config.get().listen();
                Sql.execute(
                        connection,
                        NodeTable.sql(
                                new NodeChange.Add(
                                        group,
                                        new NodeAddress(listen.connectHost(), listen.connectPort()),
                                        NodeRow.Role.PRIMARY)));
            }
        }
    }

    static String authinfo(Credentials superuser) {
        Map<String, String> values = new TreeMap<>(superuser.options());
        values.keySet().retainAll(List.of("sslcert", "sslkey"));
        superuser.password().ifPresent(password -> values.put("password", password));
        return new ConnInfo(values).text();
    }

    ServerReport askLocal() {
        return ask(local());
    }

    ServerReport ask(NodeAddress address) {
        return ask(at(address));
    }

    private static ServerReport ask(PgConnections.Target target) {
        try (Connection connection = PgConnections.open(target, REPORT_LIMIT)) {
            Optional<String> version =
                    Sql.value(
                            connection,
                            "SELECT extversion FROM pg_extension WHERE extname = 'citus'");
            if (version.isEmpty()) {
                return new ServerReport.NoExtension();
            }
            return Sql.<ServerReport>rows(
                            connection,
                            row ->
                                    new ServerReport.Citus(
                                            version.get(),
                                            row.getInt(1),
                                            row.getLong(2),
                                            row.getBoolean(3)),
                            DATA)
                    .stream()
                    .findFirst()
                    .orElse(new ServerReport.NoAnswer("pg_dist_local_group is empty"));
        } catch (SQLException e) {
            String state = String.valueOf(e.getSQLState());
            if (state.equals(UNKNOWN_DATABASE)) {
                return new ServerReport.NoDatabase();
            }
            return state.startsWith(LOGIN_REFUSED_CLASS)
                    ? new ServerReport.LoginRefused(oneLine(e))
                    : new ServerReport.NoAnswer(oneLine(e));
        }
    }

    static String oneLine(Throwable failure) {
        return String.valueOf(failure.getMessage()).replaceAll("\\s+", " ");
    }
}
