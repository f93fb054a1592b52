package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Users' drivers with their defaults, through PgBouncer 1.24, and their frameworks on HAProxy's
 * port 5000, while the cluster goes through planned changes and faults.
 */
class RealClientsIT {

    static final Path PGBOUNCER = Path.of("/var/tmp/kumki-pgbouncer-new/pgbouncer");
    static final Path SERVERS = Path.of("/var/tmp/kumki-upgrade-programs");
    private static final String NEXT_PASSWORD = "next-Secr3t";
    private static final int TTL = 120;

    private final TestCluster cluster =
            TestCluster.prepare(
                    3, new TestCluster.Settings(TTL, 2, 5, "synchronous_mode: true", ""));
    private final TestPoolers poolers = new TestPoolers(cluster);
    private final RealClients clients = new RealClients(cluster, poolers);

    @AfterEach
    void end() {
        try (cluster) {
            clients.close();
        }
    }

    @Test
    void noResultIsWrongAndNoRowIsLost() throws Exception {
        assumeTrue(
                Stream.of(PGBOUNCER, ClientWriter.NODE_MODULES, SERVERS.resolve("17/complete"))
                        .allMatch(Files::exists),
                "NOT TESTED: run tools/deps/fetch-clients and tools/deps/fetch-upgrade-programs 17");
        start();
        givesUpForALongTransaction();
        switchesOverToTheAsynchronousStandby();
        restartsAllMembers();
        rotatesPasswords();
        outlastsEtcd();
        failsOver();
        loadsADump();
        upgrades();
        frameworksFitTheFirstAddressButNotThePooler();
    }

    /** These servers have no log file, like those in containers. */
    private void frameworksFitTheFirstAddressButNotThePooler() {
        for (Framework framework : List.of(Framework.DJANGO, Framework.PHP, Framework.SQLALCHEMY)) {
            assertThat(framework.check(clients.firstPort()))
                    .allMatch(line -> line.startsWith("right"));
        }
        InProcessCtl ctl = new InProcessCtl(leader());
        assertThat(ctl.prints("doctor -f json")).doesNotContain("a cursor", "PHP couldn't");

        int pooler = poolers.port(cluster.others(leader()).getFirst());
        assertThat(Framework.DJANGO.check(pooler))
                .anyMatch(line -> line.startsWith("error iterator()"));
        // PHP 8.4 with libpq 17 keeps it
        boolean losesCommit = Framework.PHP.check(pooler).contains("wrong PDO's commit: 0");
        Await.untilAsserted(
                "doctor's findings",
                TestCluster.HEALTHY,
                () ->
                        assertThat(ctl.prints("doctor -f json"))
                                .contains("has lost a cursor")
                                .matches(text -> text.contains("PHP couldn't free") == losesCommit),
                cluster::describe);
    }

    private void start() throws Exception {
        for (TestNode node : cluster.nodes) {
            Path dumps = Files.createDirectories(cluster.home().resolve("dumps"));
            node.set("dumps", "{directory: " + dumps + ", filter: app}");
            node.set("postgresql.bin_dir", SERVERS + "/15/bin");
            node.edit(file ->
                    file.setAll(
                            TestCluster.DCS_PARAMETERS,
                            "{wal_level: logical, max_standby_streaming_delay: -1, wal_retrieve_retry_interval: 500}"));
            for (String role : List.of("superuser", "replication", "rewind")) {
                node.set("postgresql.authentication." + role + ".next_password", NEXT_PASSWORD);
            }
            // on a busy machine, a short transaction can take seconds
            poolers.enable(node, "program: " + PGBOUNCER, "hold_timeout: 60", "drain_timeout: 10");
            node.start();
            leader();
        }
        cluster.awaitHealthy();
        poolers.createApplication();
        try (Connection owner = TestPoolers.connect(leader().pgPort, "app", "postgres", "")) {
            TestPoolers.query(owner, Files.readString(ClientWriter.SCRIPTS.resolve("schema.sql")));
        }
        ctl(
                0,
                "edit-config --force -s slots.feed.type=logical -s slots.feed.database=app -s slots.feed.plugin=test_decoding");
        clients.awaitSlots();
        clients.start();
        clients.addFrameworks(leader());
        assertNoClientNoticed();
    }

    private void givesUpForALongTransaction() throws Exception {
        TestNode leader = leader();
        try (Report report = new Report(poolers.port(leader))) {
            for (String command : List.of("switchover", "restart " + leader.name)) {
                assertThat(ctl(1, command + " --force --max-wait 2 --give-up"))
                        .contains("gave up after 2 s, because a transaction on " + leader.name)
                        .doesNotContain("Ended a");
                report.assertUnchanged();
            }
        }
    }

    private void switchesOverToTheAsynchronousStandby() throws Exception {
        TestNode old = leader();
        TestNode candidate = standby("replica");
        assertThat(
                        old.send(
                                        "POST",
                                        "/switchover",
                                        "{\"leader\": \"%s\", \"candidate\": \"%s\"}"
                                                .formatted(old.name, candidate.name))
                                .orElseThrow()
                                .statusCode())
                .isEqualTo(412);
        clients.stallConsumer();
        try (Report blocksReplay = new Report(candidate.pgPort)) {
            RealClients.query(old, "app", "ALTER TABLE years ADD note text");
            blocksReplay.assertUnchanged();
            try (Report _ = new Report(old.pgPort)) {
                assertThat(ctl(0, "switchover --force --max-wait 5 --candidate " + candidate.name))
                        .contains("Successfully switched over to \"" + candidate.name)
                        .containsPattern(
                                "Ended a transaction on "
                                        + old.name
                                        + ": process \\d+ of analyst in app");
            }
        }
        assertNoClientNoticed();
    }

    private void restartsAllMembers() throws Exception {
        TestNode standby = standby("replica");
        clients.stallConsumer();
        try (Report report = new Report(standby.pgPort)) {
            assertThat(ctl(1, "restart --rolling --force --max-wait 1 --give-up"))
                    .contains("a transaction on " + standby.name);
            report.assertUnchanged();
            assertThat(ctl(0, "restart --rolling --force --max-wait 1"))
                    .contains("Restarted n1, n2, n3", "Ended a transaction on " + standby.name);
        }
        assertNoClientNoticed();
    }

    private void rotatesPasswords() throws Exception {
        try (Report report = new Report(standby("replica").pgPort)) {
            ctl(0, "passwords rotate --force");
            report.assertUnchanged();
        }
        cluster.nodes.forEach(node -> node.password = NEXT_PASSWORD);
        assertNoClientNoticed();
    }

    private void outlastsEtcd() throws Exception {
        TestNode leader = leader();
        ctl(0, "edit-config --force -s ttl=20 -s failsafe_mode=false");
        long turns = leader.turns();
        await("the shorter lease", () -> leader.turns() > turns + 2);
        clients.stallConsumer();
        try (Report _ = new Report(standby("sync_standby").pgPort)) {
            cluster.etcd.freeze(0);
            await("the demotion", () -> leader.query("SELECT pg_is_in_recovery()").equals("t"));
            cluster.etcd.thaw(0);
            leader();
        }
        ctl(0, "edit-config --force -s failsafe_mode=null -s ttl=" + TTL);
        assertRecovered();
    }

    private void failsOver() throws Exception {
        TestNode old = leader();
        try (Report _ = new Report(standby("sync_standby").pgPort)) {
            RealClients.query(old, "app", "ALTER TABLE years DROP note");
            cluster.killAndExpire(old);
            cluster.awaitLeaderOtherThan(old, TestCluster.HEALTHY);
        }
        old.start();
        assertRecovered();
    }

    private void loadsADump() throws Exception {
        RealClients.query(leader(), "app", "INSERT INTO carts SELECT generate_series(1, 50)");
        List<String> committed = clients.committed();
        ctl(0, "dump run app");
        String newest =
                Pattern.compile("\\S*app\\S*\\.dump")
                        .matcher(ctl(0, "dump list"))
                        .results()
                        .map(found -> found.group())
                        .max(Comparator.naturalOrder())
                        .orElseThrow();
        ctl(0, "dump load --force " + newest + " copy");
        RealClients.assertHas(leader(), "copy", committed);
        assertObjectsIn("copy");
        assertNoClientNoticed();
    }

    private void upgrades() throws Exception {
        TestNode standby = standby("sync_standby");
        try (Report _ = new Report(standby.pgPort)) {
            assertThat(ctl(0, "upgrade --force --to 17 --max-wait 1"))
                    .contains("Ended a transaction on " + standby.name);
        }
        ctl(0, "upgrade --force --confirm");
        assertNoClientNoticed();
        assertObjectsIn("app");
        for (TestNode node : cluster.nodes) {
            assertThat(node.query("SHOW server_version_num")).startsWith("17");
        }
    }

    private void assertObjectsIn(String database) throws SQLException {
        assertThat(
                        RealClients.query(
                                leader(),
                                database,
                                "SELECT concat_ws(', ', (TABLE totals), (SELECT count(*) FROM carts), (SELECT count(*) FROM customers WHERE name LIKE 'Özd%'), encode(lo_get(4712), 'escape'), has_table_privilege('web', 'ledger', 'INSERT'))"))
                .isEqualTo("125250, 50, 500, an invoice, t");
    }

    private void assertNoClientNoticed() throws Exception {
        clients.awaitSlots();
        clients.dumpThrough(cluster.nodes.getFirst());
        clients.assertIntact(leader());
        clients.assertNoErrors();
        clients.consumeFrom(leader());
    }

    /** Clients may have seen errors, but they continue by themselves. */
    private void assertRecovered() throws Exception {
        clients.awaitSlots();
        clients.assertIntact(leader());
        clients.forgetErrors();
        assertNoClientNoticed();
    }

    private TestNode leader() {
        return cluster.awaitLeader(TestCluster.HEALTHY);
    }

    private TestNode standby(String role) {
        await(
                "one synchronous standby",
                () ->
                        cluster.states()
                                .values()
                                .containsAll(
                                        List.of("replica streaming", "sync_standby streaming")));
        return cluster.nodes.stream()
                .filter(node -> cluster.states().get(node.name).startsWith(role))
                .findFirst()
                .orElseThrow();
    }

    private String ctl(int exitCode, String words) throws Exception {
        FutureTask<String> command =
                new FutureTask<>(
                        () -> new InProcessCtl(cluster.nodes.getFirst()).exits(exitCode, words));
        Thread.ofPlatform().daemon().start(command);
        try {
            Await.until(
                    "the end of " + words,
                    TestCluster.HEALTHY.multipliedBy(2),
                    command::isDone,
                    cluster::describe);
            return command.get();
        } finally {
            command.cancel(true);
        }
    }

    private void await(String what, Await.Condition condition) {
        Await.until(what, TestCluster.HEALTHY, condition, cluster::describe);
    }

    /** A reader that keeps its snapshot and its locks until it is closed. */
    private static final class Report implements AutoCloseable {

        private static final String QUERY = "SELECT count(*) FROM ledger, years";

        private final Connection connection;
        private final String result;

        Report(int port) throws SQLException {
            connection = TestPoolers.connect(port, "app", "analyst", "");
            TestPoolers.query(connection, "BEGIN ISOLATION LEVEL REPEATABLE READ");
            result = TestPoolers.query(connection, QUERY);
        }

        void assertUnchanged() throws SQLException {
            assertThat(TestPoolers.query(connection, QUERY)).isEqualTo(result);
        }

        @Override
        public void close() throws SQLException {
            connection.close();
        }
    }
}
