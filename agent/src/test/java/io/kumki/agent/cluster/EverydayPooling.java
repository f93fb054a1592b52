package io.kumki.agent.cluster;

import static io.kumki.agent.cluster.TestPoolers.query;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.postgres.InstalledPostgres;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The scenarios of {@link PoolerIT} in which the primary stays. */
abstract class EverydayPooling extends PooledCluster {

    private static final String BIN = InstalledPostgres.BIN + "/";

    @Test
    void admitsOnlyWhatTheServerAdmits() throws Exception {
        TestNode leader = leader();
        int port = poolers.port(cluster.others(leader).getFirst());
        try (Connection client =
                TestPoolers.connect(
                        port,
                        "app",
                        "app",
                        "&sslmode=verify-full&sslrootcert=" + keys.file("ca.crt"))) {
            assertThat(
                            query(
                                    client,
                                    "SELECT ssl AND NOT pg_is_in_recovery() FROM pg_stat_ssl WHERE pid = pg_backend_pid()"))
                    .isEqualTo("t");
        }
        try (Connection client = TestPoolers.connect(port, "postgres", "app", "")) {
            assertThatThrownBy(() -> query(client, "SELECT kumki_pooler.login('app')"))
                    .hasMessageContaining("permission denied");
        }
        // the server would admit this one, because the pooler reaches it with TLS
        assertThatThrownBy(() -> TestPoolers.connect(port, "app", "app", "&sslmode=disable"))
                .hasMessageContaining("login rejected");
        assertThatThrownBy(() -> TestPoolers.connect(port, "pgbouncer", "pgbouncer", ""))
                .hasMessageContaining("FATAL");
        leader.execute(
                "CREATE ROLE expired LOGIN VALID UNTIL '2020-01-01' PASSWORD '"
                        + TestNode.PASSWORD
                        + "'; CREATE ROLE other LOGIN PASSWORD 'other'");
        for (String role : List.of("postgres", "replicator", "expired", "other", "kumki_pooler")) {
            assertThatThrownBy(() -> TestPoolers.connect(port, "app", role, ""))
                    .as(role)
                    .hasMessageMatching(".*(no such user|authentication failed|login rejected).*");
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    SET search_path = nowhere | SHOW search_path
                    SET ROLE pg_database_owner | SELECT current_user
                    SET app.tenant = 7 | SELECT coalesce(current_setting('app.tenant', true), '')
                    CREATE TEMP TABLE mine () | SELECT to_regclass('mine') IS NULL
                    SELECT pg_advisory_lock(1) | SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'
                    LISTEN news | SELECT count(*) FROM pg_listening_channels()
                    PREPARE mine AS SELECT 1 | SELECT count(*) FROM pg_prepared_statements WHERE from_sql
                    DECLARE mine CURSOR WITH HOLD FOR SELECT 1 | SELECT count(*) FROM pg_cursors WHERE is_holdable
                    """)
    void noSessionStateReachesAnotherClient(String change, String question) throws Exception {
        for (TestNode node : cluster.nodes) {
            try (Connection first = poolers.connect(node);
                    Connection second = poolers.connect(node)) {
                String clean = query(second, question);
                List<String> inherited = new ArrayList<>();
                until(
                        "both clients in the same session",
                        () -> {
                            query(first, "BEGIN");
                            String session = query(first, "SELECT pg_backend_pid()");
                            query(first, change);

                            query(first, "COMMIT");
                            // a session that is still being reset would be passed over
                            until(
                                    "an idle session",
                                    () ->
                                            leader().query(
                                                            "SELECT count(*) FROM pg_stat_activity WHERE state <> 'idle' AND pid = "
                                                                    + session)
                                                    .equals("0"));
                            query(second, "BEGIN");
                            if (query(second, "SELECT pg_backend_pid()").equals(session)) {
                                inherited.add(query(second, question));
                            }
                            query(second, "COMMIT");
                            return !inherited.isEmpty();
                        });
                assertThat(inherited).containsExactly(clean);
            }
        }
    }

    @Test
    void namedStatementsWorkOrFailButNeverMix() throws Exception {
        repeatTwoStatements(newer, "&prepareThreshold=5");
        repeatTwoStatements(older, "");
        assertThatThrownBy(() -> repeatTwoStatements(older, "&prepareThreshold=5"))
                .hasMessageMatching(".*prepared statement .* does not exist");
        assertThat(older.json("/patroni").at("/pooler/named_statements").asText())
                .isEqualTo("false");
        assertThat(newer.json("/patroni").at("/pooler/named_statements").asText())
                .isEqualTo("true");
    }

    private void repeatTwoStatements(TestNode node, String options) throws SQLException {
        try (Connection first = TestPoolers.connect(poolers.port(node), "app", "app", options);
                Connection second =
                        TestPoolers.connect(poolers.port(node), "app", "app", options)) {
            for (int i = 0; i < 20; i++) {
                Connection client = i % 2 == 0 ? first : second;
                client.setAutoCommit(false);
                try (PreparedStatement statement = client.prepareStatement("SELECT " + i % 2);
                        ResultSet result = statement.executeQuery()) {
                    assertThat(result.next()).isTrue();
                    assertThat(result.getInt(1)).isEqualTo(i % 2);
                }
                client.commit();
            }
        }
    }

    @Test
    void aDumpThroughThePoolerIsEndedAndReported() throws Exception {
        try (Connection blocker = poolers.connect(older)) {
            query(blocker, "BEGIN; LOCK pooled");
            assertThat(run(poolers.port(newer), BIN + "pg_dump").exitCode()).isEqualTo(1);
        }
        awaitProblem(newer, "pg_dump has used");
        assertThat(
                        new InProcessCtl(leader())
                                .exits(
                                        1,
                                        "doctor --skip leader,standbys,sync,disk,etcd,certificates"))
                .contains(
                        "the pooler of n2: pg_dump has used",
                        "the PgBouncer of n1 is older than 1.22");
    }

    @Test
    void aDatabaseIsCopiedUsedAndDropped() throws Exception {
        TestNode leader = leader();
        String dump = cluster.home().resolve("dump.sql").toString();
        assertThat(run(leader.pgPort, BIN + "pg_dump", "-f", dump).exitCode()).isZero();
        leader.execute("CREATE DATABASE copy OWNER app");
        Tools.Result load =
                run(
                        poolers.port(older),
                        BIN + "psql",
                        "-1X",
                        "-vON_ERROR_STOP=1",
                        "-f",
                        dump,
                        "copy");
        assertThat(load.exitCode()).as(load.output()).isZero();
        try (Connection client = TestPoolers.connect(poolers.port(older), "copy", "app", "")) {
            assertThat(query(client, "SELECT 'pooled'::regclass")).isEqualTo("pooled");
            String session = query(client, "SELECT pg_backend_pid()");
            new InProcessCtl(leader).exits(0, "reconnect --force");
            assertThat(query(client, "SELECT pg_backend_pid()")).isNotEqualTo(session);
        }
        new InProcessCtl(leader).exits(0, "reconnect --force");
        leader.execute("DROP DATABASE copy");
        assertThat(run(poolers.port(newer), BIN + "psql", "copy").output())
                .contains("does not exist");
        assertThat(run(poolers.port(older), BIN + "psql", "copy").output())
                .contains("query_wait_timeout");
    }

    @Test
    void aDumpWithThePoolersSchemaLoads() throws Exception {
        TestNode leader = leader();
        String dump = cluster.home().resolve("with-schema.sql").toString();
        assertThat(
                        run(leader.pgPort, BIN + "pg_dump", "-Upostgres", "-f", dump, "postgres")
                                .exitCode())
                .isZero();
        assertThat(Path.of(dump)).content().contains("CREATE SCHEMA kumki_pooler");
        leader.execute("CREATE DATABASE restored");
        Tools.Result load =
                run(
                        leader.pgPort,
                        BIN + "psql",
                        "-Upostgres",
                        "-1X",
                        "-vON_ERROR_STOP=1",
                        "-f",
                        dump,
                        "restored");
        assertThat(load.exitCode()).as(load.output()).isZero();
        try (Connection client = TestPoolers.connect(poolers.port(older), "restored", "app", "")) {
            assertThatThrownBy(() ->
                            query(client, "SELECT information_schema.kumki_pooler_login('app')"))
                    .hasMessageContaining("permission denied");
        }
        for (String role : List.of("postgres", "replicator", "o'neill")) {
            assertThat(refusal(poolers.port(older), "restored", role, ""))
                    .as(role)
                    .containsPattern("no such user|authentication failed");
        }
    }

    @Test
    void reportsThatNoNewClientCanLogIn() throws Exception {
        String problem = "new clients can't log in";
        TestNode leader = leader();
        InProcessCtl ctl = new InProcessCtl(leader);
        leader.execute("ALTER ROLE kumki_pooler NOLOGIN");
        try {
            ctl.exits(0, "reconnect --force");
            for (TestNode node : cluster.nodes) {
                awaitProblem(node, problem);
                assertThat(node.logText()).contains(problem + " through the pooler: ");
            }
        } finally {
            leader.execute("ALTER ROLE kumki_pooler LOGIN");
        }
        for (TestNode node : cluster.nodes) {
            until(
                    "a login that works on " + node.name,
                    () ->
                            !node.json("/patroni")
                                    .at("/pooler/problems")
                                    .toString()
                                    .contains(problem));
        }
    }

    @Test
    void itsLogIsSavedBesideTheData() {
        Path log = Path.of(newer.data() + ".kumki-pooler", "pgbouncer-primary.log");
        assertThat(refusal(poolers.port(newer), "app", "stranger", "")).isNotEmpty();
        until(
                "the refusal in " + log,
                () -> Files.exists(log) && Files.readString(log).contains("no such user"));
    }

    @Test
    void followsOnlyTheRulesInForce() throws Exception {
        Path file = newer.data().resolve("pg_hba.conf");
        String rules = Files.readString(file);
        int port = poolers.port(newer);
        try {
            Files.writeString(file, "host all app all scram-sha256\n" + rules);
            newer.query("SELECT pg_reload_conf()");
            awaitProblem(newer, "PostgreSQL refuses line 1");
            assertThat(refusal(port, "app", "app", "")).isEmpty();
            Files.writeString(file, "host all app all reject\n" + rules);
            awaitProblem(newer, "aren't in force");
            assertThat(refusal(port, "app", "app", "")).isEmpty();
            newer.query("SELECT pg_reload_conf()");
            until("the new rule", () -> !refusal(port, "app", "app", "").isEmpty());
        } finally {
            Files.writeString(file, rules);
            newer.query("SELECT pg_reload_conf()");
        }
    }

    @Test
    void noticesChangedPrivilegesAndAFullServer() throws Exception {
        TestNode leader = leader();
        int port = poolers.port(newer);
        createRole("guest");
        createRole("visitor");
        leader.execute("CREATE DATABASE closed");
        assertThat(refusal(port, "closed", "guest", "")).isEmpty();
        assertThat(refusal(port, "app", "visitor", "")).isEmpty();
        leader.execute(
                "REVOKE CONNECT ON DATABASE closed FROM PUBLIC; CREATE ROLE banned ROLE visitor");
        until(
                "the revoked privilege",
                () -> refusal(port, "closed", "guest", "").contains("permission denied"));
        until(
                "the group's new member",
                () -> refusal(port, "app", "visitor", "").contains("login rejected"));
        List<Connection> crowd = new ArrayList<>();
        try {
            until(
                    "the warning",
                    () -> {
                        while (Integer.parseInt(
                                        leader.query(
                                                "SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend'"))
                                < 45) {
                            crowd.add(leader.connect());
                        }
                        return leader.logText().contains("nearly all of max_connections");
                    });
        } finally {
            for (Connection connection : crowd) {
                connection.close();
            }
        }
    }
}
