package io.kumki.agent.postgres.sql;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.rejoin.Poll;
import io.kumki.agent.postgres.rejoin.TestServer;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.HbaLine;
import io.kumki.dcs.cluster.HbaRules;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares our reading of {@code pg_hba.conf}, and our quoting of SQL, with a real server's. */
class HbaRulesIT {

    private static TestServer server;
    private static Connection superuser;

    @BeforeAll
    static void start(@TempDir Path base) throws Exception {
        server = TestServer.at(base, "a").create();
        superuser =
                PgConnections.openPatiently(
                        PgConnections.Target.local(server.config(), "test"), Duration.ZERO);
        for (String role : List.of("app", "a\"b", "a\u3000b")) {
            Sql.execute(superuser, "CREATE ROLE " + Sql.identifier(role) + " LOGIN");
        }
    }

    @AfterAll
    static void stop() throws SQLException {
        superuser.close();
        server.close();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    app       | true  | host all app 127.0.0.9/8 trust
                    app       | true  | host all app 0177.0.0.1/32 trust
                    app       | true  | host all app 127.9.0.1 255.0.255.255 trust
                    app       | true  | host all app 10.0.0.0 24 trust
                    app       | true  | "host" shop, postgres a"p"p "127.0.0.1/32" trust
                    app       | true  | host "all" all all reject;host all all all trust
                    a"b       | true  | host all "a""b" all trust
                    a\u3000b  | true  | host all a\u3000b all trust
                    app       | false | host all app ::/0 trust
                    app       | false | host all "+app" all trust
                    app       | false | host all "@app" all trust
                    app       | false | host +postgres app all trust
                    app       | false | host replication app all trust
                    app       | false | host all app all "reject"
                    app       | false | host all all 127.0.0.0 255.0.0.0 reject;host all app 127.0.0.1/32 trust
                    """)
    void weAdmitTheClientsThatPostgresAdmits(String role, boolean admitted, String lines)
            throws Exception {
        String file = lines.replace(';', '\n');
        load(file);
        HbaRules rules = new HbaRules(HbaLine.parse(file));

        assertThat(logsIn(role)).as("PostgreSQL").isEqualTo(admitted);
        assertThat(rules.locksOutClient("postgres", role, Optional.of("127.0.0.1")))
                .isEqualTo(!admitted);
    }

    @ParameterizedTest
    @ValueSource(strings = {"on", "off"})
    void aQuotedTextArrivesUnchanged(String conforming) throws SQLException {
        String text = "it's \\' a \"?\" {fn x}; \\";
        Sql.execute(superuser, "SET standard_conforming_strings = " + conforming);

        assertThat(
                        Sql.value(
                                superuser,
                                "SELECT " + Sql.literal(text) + " AS " + Sql.identifier(text)))
                .contains(text);
    }

    /** The postmaster has read the file before it accepts another connection. */
    private static void load(String file) throws Exception {
        Files.writeString(server.dataDir.resolve("pg_hba.conf"), file + "\n");
        assertThat(Sql.column(superuser, "SELECT error FROM pg_hba_file_rules")).isEmpty();
        String query = "SELECT pg_conf_load_time()::text";
        Optional<String> before = Sql.value(superuser, query);
        Sql.execute(superuser, "SELECT pg_reload_conf()");
        Poll.until("the reload", () -> Sql.value(superuser, query), now -> !now.equals(before));
    }

    private static boolean logsIn(String role) {
        try (Connection _ =
                DriverManager.getConnection(
                        "jdbc:postgresql://127.0.0.1:" + server.port + "/postgres", role, "")) {
            return true;
        } catch (SQLException e) {
            assertThat(e.getMessage()).contains("pg_hba.conf");
            return false;
        }
    }
}
