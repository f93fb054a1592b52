package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Dumps and loads on two members with separate directories. */
class DumpIT {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final String SHOP = "prod/it's";

    private final TestCluster cluster =
            TestCluster.prepare(2, new TestCluster.Settings(120, 1, 30, "", ""));
    private final TestNode leader = cluster.nodes.getFirst();
    private final TestNode standby = cluster.nodes.getLast();
    private final InProcessCtl ctl = new InProcessCtl(leader);

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void theStandbyDumpsAndItsFileReplacesADatabase() throws Exception {
        startAndAwaitDumps(leader);
        assertThat(leader.send("GET", "/metrics", "").orElseThrow().body())
                .containsPattern("kumki_dump_nothing_matches\\S* 1");
        assertThat(ctl.exits(2, "doctor --skip sql")).contains("matches no database");
        createShop();
        LivedIn lived = new LivedIn(leader);
        leader.execute("CHECKPOINT"); // or the base backup waits for a slow one
        startAndAwaitDumps(standby);
        String file = dumpIn(ctl.exits(0, "dump list"));
        Path path = standby.dir.resolve("dumps").resolve(file);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                .isEqualTo("rw-------");
        inShop("UPDATE public.orders SET n = 2");

        aBadDumpChangesNothing(path);
        aLoadKeepsTheOldDatabaseAndItsProperties(file);
        aDumpThatTheStandbyCannotFinishIsRepeatedFromTheLeader();
        assertThat(path).as("expired").doesNotExist();
        assertThat(path.resolveSibling("cut.dump")).exists();
        aLateStandbyDumpsFromTheLeader();
        aDumpHasTheRowsOfUnloggedTables();
        errorsThatLoseNoRowsCanBeSkipped();
        aLivedInDatabaseComesBack(lived);
    }

    private void aLivedInDatabaseComesBack(LivedIn lived) throws Exception {
        String file =
                Pattern.compile("Bob\\S+\\.dump")
                        .matcher(ctl.exits(0, "dump run"))
                        .results()
                        .findFirst()
                        .orElseThrow()
                        .group();

        ctl.exits(0, "dump load --force", file, "second");
        lived.assertCopy(
                "second",
                leader,
                List.of("slot lived_feed", "prepared payment", LivedIn.SUBSCRIPTION));

        assertThat(ctl.exits(1, "dump load --force", file, LivedIn.DATABASE))
                .contains("prepared transaction");
        lived.commitPrepared(leader);
        assertThat(ctl.exits(0, "dump load --force", file, LivedIn.DATABASE))
                .contains(LivedIn.SLOT_WARNING, "the subscription lived_prices");
        // the dump is older than the payment
        lived.assertAfter(
                "a load",
                leader,
                List.of("slot lived_feed", "rows of payments", LivedIn.SUBSCRIPTION));
    }

    private void errorsThatLoseNoRowsCanBeSkipped() throws Exception {
        inShop(
                """
                SET shop.only_in_this_session = 1;
                CREATE MATERIALIZED VIEW totals AS SELECT current_setting('shop.only_in_this_session');
                CREATE SUBSCRIPTION feed CONNECTION 'host=/nowhere' PUBLICATION p WITH (connect = false);
                CREATE ROLE analyst;
                GRANT SELECT ON orders TO analyst
                """);
        String file = dumpIn(ctl.exits(0, "dump run --member " + leader.name));
        inShop("DROP OWNED BY analyst; DROP ROLE analyst; UPDATE orders SET n = 4");
        String load = "dump load --force --member " + leader.name;

        assertThat(ctl.exits(1, load, file, SHOP)).contains("analyst", "--skip-errors");
        assertThat(order(SHOP)).isEqualTo(4);

        assertThat(ctl.exits(0, load + " --skip-errors", file, SHOP))
                .contains("analyst", "REFRESH MATERIALIZED VIEW");
        assertThat(order(SHOP)).isEqualTo(3);
    }

    private void aDumpHasTheRowsOfUnloggedTables() throws Exception {
        inShop("ALTER TABLE public.orders SET UNLOGGED; CREATE ROLE after_the_change");
        awaitOnStandby("SELECT count(*) FROM pg_roles WHERE rolname = 'after_the_change'");
        String file = dumpIn(ctl.exits(0, "dump run --member " + standby.name));

        ctl.exits(0, "dump load --force", file, "carts");

        assertThat(order("carts")).isEqualTo(3);
    }

    private void aLateStandbyDumpsFromTheLeader() throws Exception {
        // outside maintenance mode, the agent resumes the replay
        ctl.exits(0, "pause --wait");
        standby.query("SELECT pg_wal_replay_pause()");
        inShop("UPDATE public.orders SET n = 3");
        String file = dumpIn(ctl.exits(0, "dump run"));
        assertThat(standby.dir.resolve("dumps").resolve(file)).exists();
        standby.query("SELECT pg_wal_replay_resume()");
        ctl.exits(0, "resume --wait");
        ctl.exits(0, "dump load --force", file, "fresh");
        assertThat(order("fresh")).isEqualTo(3);
    }

    private void aBadDumpChangesNothing(Path good) throws Exception {
        byte[] bytes = Files.readAllBytes(good);
        Files.write(good.resolveSibling("cut.dump"), Arrays.copyOf(bytes, bytes.length - 20));
        String load = "dump load --force --member " + standby.name;
        assertThat(ctl.exits(1, load, "cut.dump", SHOP)).contains("pg_restore failed");
        assertThat(ctl.exits(1, load, "../cut.dump", SHOP)).contains("without a path");
        assertThat(ctl.exits(1, load, "cut.dump", "postgres")).contains("another name");
        String connections = "ALTER DATABASE \"" + SHOP + "\" ALLOW_CONNECTIONS ";
        leader.execute(connections + false);
        assertThat(ctl.exits(1, load, "cut.dump", SHOP)).contains(connections + true, "RENAME TO");
        leader.execute(connections + true);
        assertThat(order(SHOP)).isEqualTo(2);
        assertThat(leader.query("SELECT count(*) FROM pg_database WHERE datname LIKE 'kumki%'"))
                .isEqualTo("0");
    }

    private void aLoadKeepsTheOldDatabaseAndItsProperties(String file) throws Exception {
        ctl.exits(0, "dump load --force", file, "copy");
        assertThat(properties("copy")).isEqualTo(properties(SHOP)).contains("7MB", "9MB");
        leader.execute("ALTER DATABASE \"" + SHOP + "\" CONNECTION LIMIT 17");
        String before = properties(SHOP);
        assertThat(ctl.exits(1, "dump load", file, SHOP)).contains("Aborted");
        try (Connection session = connect(SHOP)) {
            ctl.exits(0, "dump load --force", file, SHOP);
            assertThat(session.isValid(10)).isFalse();
        }
        assertThat(order(SHOP)).isEqualTo(1);
        assertThat(properties(SHOP)).isEqualTo(before);
        assertThat(
                        order(
                                leader.query(
                                        "SELECT datname FROM pg_database WHERE datname LIKE 'kumki_old%'")))
                .isEqualTo(2);
    }

    /** The standby ends the dump's session, as it does in a recovery conflict. */
    private void aDumpThatTheStandbyCannotFinishIsRepeatedFromTheLeader() throws Exception {
        FutureTask<String> run = new FutureTask<>(() -> ctl.exits(0, "dump run"));
        try (Connection session = connect(SHOP);
                Statement statement = session.createStatement()) {
            statement.execute("BEGIN; LOCK public.orders");
            leader.execute("CREATE ROLE after_the_lock");
            awaitOnStandby("SELECT count(*) FROM pg_roles WHERE rolname = 'after_the_lock'");
            Thread.ofPlatform().daemon().start(run);
            awaitOnStandby(
                    "SELECT count(pg_terminate_backend(pid)) FROM pg_locks WHERE NOT granted");
        }
        Await.until("the dump", LIMIT, run::isDone, standby::logTail);
        assertThat(standby.dir.resolve("dumps").resolve(dumpIn(run.get()))).exists();
        assertThat(standby.logText()).contains("repeated from the leader");
    }

    private void awaitOnStandby(String count) {
        Await.until(count, LIMIT, () -> standby.query(count).equals("1"), standby::logTail);
    }

    private void startAndAwaitDumps(TestNode node) {
        node.writeConfig(
                LivedIn.withTablespace(cluster.yaml(node), node)
                        + "\ndumps: {directory: %s/dumps, filter: \"'s\", interval_minutes: 999999, keep_last: 1, keep_daily: 0}\n"
                                .formatted(node.dir));
        node.start();
        Await.until(
                "dumps",
                LIMIT,
                () ->
                        node.json("/patroni").path("dumps").has("last_success")
                                || node.json("/patroni").at("/dumps/failing").asBoolean(),
                node::logTail);
        assertThat(node.json("/dumps").path("error").asText()).isEmpty();
    }

    private void createShop() throws SQLException {
        for (String sql :
                List.of(
                        "CREATE ROLE seller",
                        "CREATE DATABASE @ OWNER seller TEMPLATE template0 ENCODING LATIN1 LOCALE 'C'",
                        "REVOKE ALL ON DATABASE @ FROM PUBLIC",
                        "GRANT CONNECT ON DATABASE @ TO replicator",
                        "ALTER DATABASE @ SET work_mem = '7MB'",
                        "ALTER ROLE seller IN DATABASE @ SET work_mem = '9MB'")) {
            leader.execute(sql.replace("@", "\"" + SHOP + "\""));
        }
        inShop("CREATE TABLE public.orders AS SELECT 1 AS n");
    }

    private String properties(String database) throws SQLException {
        return leader.query(
                "SELECT (datdba, encoding, datcollate, datacl, datconnlimit, ARRAY(SELECT (setrole, setconfig)::text FROM pg_db_role_setting WHERE setdatabase = d.oid ORDER BY 1))::text FROM pg_database d WHERE datname = $$"
                        + database
                        + "$$");
    }

    private static String dumpIn(String output) {
        assertThat(output).contains("roles.", "prod%2F").doesNotContain("postgres.", "kumki_old");
        return Pattern.compile("prod\\S+\\.dump")
                .matcher(output)
                .results()
                .findFirst()
                .orElseThrow()
                .group();
    }

    private void inShop(String sql) throws SQLException {
        try (Connection session = connect(SHOP);
                Statement statement = session.createStatement()) {
            statement.execute(sql);
        }
    }

    private int order(String database) throws SQLException {
        try (Connection session = connect(database);
                Statement statement = session.createStatement();
                ResultSet rows = statement.executeQuery("SELECT n FROM public.orders")) {
            assertThat(rows.next()).isTrue();
            return rows.getInt(1);
        }
    }

    private Connection connect(String database) throws SQLException {
        return DriverManager.getConnection(
                "jdbc:postgresql://127.0.0.1:"
                        + leader.pgPort
                        + "/"
                        + URLEncoder.encode(database, StandardCharsets.UTF_8)
                        + "?"
                        + TestNode.jdbcTimeouts()
                        + leader.jdbcOptions,
                "postgres",
                TestNode.PASSWORD);
    }
}
