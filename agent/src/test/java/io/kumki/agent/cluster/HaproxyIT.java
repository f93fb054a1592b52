package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kumki.common.sql.Sql;
import io.kumki.dcs.TimeLimit;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** The generated {@code haproxy.cfg} sends writes to the leader, and reads to the standbys. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class HaproxyIT {

    private static final String GSS_REQUEST = "0000000804d21630";
    private static final String OLDER_THAN_THE_DRAIN =
            "SELECT FROM pg_stat_activity WHERE pid = pg_backend_pid() AND backend_start < now() - interval '10 s'";

    private TestCluster cluster;
    private TestHaproxy haproxy;

    @BeforeAll
    void start() throws Exception {
        assumeTrue(Files.isExecutable(TestHaproxy.PROGRAM), "package haproxy isn't installed");
        cluster = TestCluster.start(3, TestCluster.Settings.USUAL.withTtl(20));
        haproxy = new TestHaproxy(cluster, List.of(), TestHaproxy::patient);
    }

    @AfterAll
    void end() throws Exception {
        if (haproxy != null) {
            haproxy.close();
        }
        if (cluster != null) {
            cluster.close();
        }
    }

    @BeforeEach
    void healthy() {
        cluster.nodes.stream().filter(node -> !node.agentLives()).forEach(TestNode::start);
        cluster.awaitHealthy();
        awaitWritesGoTo(cluster, haproxy.writePort);
    }

    @Test
    void writesFollowTheLeaderThroughSwitchoverAndFailover() throws Exception {
        TestNode old = cluster.leader();
        FutureTask<Void> switchover = new FutureTask<>(() -> switchOver(old), null);
        // a login that has begun is a running request, although the server doesn't list it yet
        try (Socket login = new Socket(InetAddress.getLoopbackAddress(), haproxy.writePort)) {
            login.getOutputStream().write(HexFormat.of().parseHex(GSS_REQUEST));
            assertThat((char) login.getInputStream().read()).isIn('G', 'N');
            int logged = haproxy.log().length();
            Thread.ofPlatform().daemon().start(switchover);
            awaitDrain(old, logged);
            awaitTurns(cluster.others(old).getFirst(), 1);
            assertThat(old.query("SELECT pg_is_in_recovery()")).isEqualTo("f");
        }
        switchover.get();
        cluster.awaitHealthy();
        TestNode second = cluster.leader();
        cluster.killAndExpire(second);
        cluster.awaitLeaderOtherThan(second, Duration.ofSeconds(40));
        awaitWritesGoTo(cluster, haproxy.writePort);
    }

    @Test
    void aStoppedAgentLetsARunningRequestFinishWhileNewConnectionsWait() throws Exception {
        TestNode old = cluster.leader();
        int logged = haproxy.log().length();
        FutureTask<Integer> waiting = new FutureTask<>(() -> serverBehind(haproxy.writePort));
        try (Connection request = connect(haproxy.writePort)) {
            Sql.execute(request, "BEGIN; INSERT INTO through_proxy VALUES (4711)");
            TestNode.signal("TERM", old.agentPid());
            awaitDrain(old, logged);
            Thread.ofPlatform().daemon().start(waiting);
            assertThat(old.leads()).isFalse();
            Sql.execute(request, "COMMIT");
        }

        TestNode next = cluster.awaitLeaderOtherThan(old, TestCluster.HEALTHY);
        assertThat(waiting.get()).isEqualTo(next.pgPort);
        assertThat(next.query("SELECT count(*) FROM through_proxy WHERE id = 4711")).isEqualTo("1");
        Await.until(
                "the agent's end", TestCluster.HEALTHY, () -> !old.agentLives(), cluster::describe);
    }

    @Test
    void anIdleSessionOutlastsTheLeadersAgentAndDelaysNoSwitchover() throws Exception {
        TestNode leader = cluster.leader();
        InProcessCtl ctl = new InProcessCtl(leader);
        ctl.exits(0, "pause --wait");
        awaitTurns(leader, 3);
        try (Connection session = connect(haproxy.writePort)) {
            assertThat(leader.stop()).isZero();
            awaitTurns(cluster.others(leader).getFirst(), 3);
            assertThat(writes(haproxy.writePort)).isTrue();
            leader.start();
            cluster.awaitHealthy();
            ctl.exits(0, "resume --wait");
            awaitTurns(leader, 3);
            assertThat(Sql.value(session, "SELECT 1")).contains("1");

            TestNode.signal("KILL", leader.agentPid());
            Await.until(
                    "the agent's end",
                    TestCluster.HEALTHY,
                    () -> !leader.agentLives(),
                    cluster::describe);
            leader.start();
            cluster.awaitHealthy();
            assertThat(Sql.value(session, "SELECT 1")).contains("1");

            Await.until(
                    "the age of a pool's session",
                    TestCluster.HEALTHY,
                    () -> Sql.exists(session, OLDER_THAN_THE_DRAIN),
                    cluster::describe);
            assertThat(writes(haproxy.writePort)).isTrue();
            switchOver(leader);
            assertThat(
                            leader.logText()
                                    .lines()
                                    .filter(line -> line.contains("the drain has ended")))
                    .last(InstanceOfAssertFactories.STRING)
                    .contains("balancersWithSessions=1", "requestsEnded=true");
        }
    }

    private void awaitDrain(TestNode leader, int logged) {
        Await.until(
                "the drain",
                TestCluster.HEALTHY,
                () -> haproxy.log().indexOf("write/" + leader.name + " is stopping", logged) >= 0,
                haproxy::log);
    }

    private void switchOver(TestNode old) {
        String body =
                "{\"leader\":\"%s\",\"candidate\":\"%s\"}"
                        .formatted(old.name, cluster.others(old).getFirst().name);
        assertThat(old.send("POST", "/switchover", body).orElseThrow().statusCode()).isEqualTo(200);
        awaitWritesGoTo(cluster, haproxy.writePort);
    }

    /** HAProxy checks each agent more than once in three turns. */
    private void awaitTurns(TestNode node, int count) {
        long before = node.turns();
        Await.until(
                "more turns",
                TestCluster.HEALTHY,
                () -> node.turns() >= before + count,
                cluster::describe);
    }

    /** The recipe of docs/options/read-your-writes.md. */
    @Test
    void twoThousandReadsOfReplicasSeeTheWriteBeforeThem() throws Exception {
        cluster.leader()
                .execute(
                        "CREATE TABLE read_back (id int PRIMARY KEY, value int NOT NULL);"
                                + "INSERT INTO read_back SELECT i, 0 FROM generate_series(1, 4) i");
        Await.until(
                "both replicas behind the read port",
                Duration.ofSeconds(30),
                () -> {
                    int one = serverBehind(haproxy.readPort);
                    int other = serverBehind(haproxy.readPort);
                    int leader = cluster.leader().pgPort;
                    return one != other && one != leader && other != leader;
                },
                cluster::describe);
        List<RowReadBack> clients = new ArrayList<>();
        List<CompletableFuture<Void>> done = new ArrayList<>();
        try {
            for (int id = 1; id <= 4; id++) {
                RowReadBack client =
                        new RowReadBack(cluster, id, haproxy.writePort, haproxy.readPort);
                clients.add(client);
                done.add(client.start(500));
            }
            for (CompletableFuture<Void> one : done) {
                one.get(TimeLimit.scaled(Duration.ofSeconds(150)).toSeconds(), TimeUnit.SECONDS);
            }
        } finally {
            clients.forEach(RowReadBack::close);
        }
        assertThat(clients.stream().mapToInt(client -> client.fromReplica.get()).sum())
                .as("reads from replicas, the others from the primary")
                .isGreaterThan(1_800);
        assertThat(clients).allMatch(client -> client.replicas() == 2);
    }

    private static void awaitWritesGoTo(TestCluster cluster, int port) {
        Await.until(
                "writes through HAProxy to reach the leader",
                Duration.ofSeconds(30),
                () -> {
                    Optional<TestNode> leader = cluster.currentLeader();
                    return leader.isPresent()
                            && serverBehind(port) == leader.get().pgPort
                            && writes(port);
                },
                cluster::describe);
    }

    static Connection connect(int port) throws Exception {
        return DriverManager.getConnection(
                "jdbc:postgresql://127.0.0.1:"
                        + port
                        + "/postgres?sslResponseTimeout=120000&socketTimeout=120",
                "postgres",
                TestNode.PASSWORD);
    }

    private static int serverBehind(int port) throws Exception {
        try (Connection connection = connect(port);
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SHOW port")) {
            rows.next();
            return rows.getInt(1);
        }
    }

    private static boolean writes(int port) throws Exception {
        try (Connection connection = connect(port);
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE IF NOT EXISTS through_proxy (id int)");
            return statement.executeUpdate("INSERT INTO through_proxy VALUES (1)") == 1;
        }
    }
}
