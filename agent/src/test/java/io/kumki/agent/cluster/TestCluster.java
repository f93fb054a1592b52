package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.agent.fixture.TestDirectories;
import io.kumki.agent.postgres.InstalledPostgres;
import io.kumki.agent.postgres.files.UnlistedFiles;
import io.kumki.dcs.etcd.EtcdProcess;
import io.kumki.dcs.etcd.GrpcWarmUp;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** A real cluster on loopback: etcd, agents and servers as processes; all of them end with it. */
final class TestCluster implements AutoCloseable {

    static final Duration HEALTHY = Duration.ofSeconds(90);

    /** The path of the server parameters that all members share. */
    static final String DCS_PARAMETERS = "bootstrap.dcs.postgresql.parameters";

    /** The first rule in each member's {@code postgresql.pg_hba}. */
    static final String ADMITS_ALL = "host all all 127.0.0.1/32 scram-sha-256";

    final EtcdProcess etcd;
    final List<TestNode> nodes = new ArrayList<>();
    private final Path home;
    private final Settings settings;
    private final Set<UserSettings> users;

    /** What differs from the usual: {@code ttl: 20, loop_wait: 2, retry_timeout: 5}. */
    record Settings(
            int ttl,
            int loopWait,
            int retryTimeout,
            String extraDcs,
            String tags,
            Set<UserSettings> users) {
        static final Settings USUAL = new Settings(20, 2, 5, "", "");

        Settings(int ttl, int loopWait, int retryTimeout, String extraDcs, String tags) {
            this(ttl, loopWait, retryTimeout, extraDcs, tags, Set.of());
        }

        /** Asynchronous unless the test names a mode. With {@code null}, the default applies. */
        String dcs() {
            return extraDcs.contains("synchronous_mode:")
                    ? extraDcs
                    : "synchronous_mode: false\n" + extraDcs;
        }

        /** A test with a lease below 10 s needs the tag {@code timed}. */
        Settings withTtl(int seconds) {
            return new Settings(seconds, 1, 3, extraDcs, tags, users);
        }

        Settings with(UserSettings first, UserSettings... more) {
            return new Settings(
                    ttl, loopWait, retryTimeout, extraDcs, tags, EnumSet.of(first, more));
        }
    }

    private TestCluster(EtcdProcess etcd, Path home, Settings settings) {
        this.etcd = etcd;
        this.home = home;
        this.settings = settings;
        this.users = settings.users();
    }

    static TestCluster prepare(int nodes, Settings settings) {
        return prepare(nodes, settings, EtcdProcess.single());
    }

    static TestCluster prepare(int nodes, Settings settings, EtcdProcess etcd) {
        GrpcWarmUp.once(); // for InProcessCtl
        try {
            Path home = Files.createTempDirectory("kumki-it");
            TestCluster cluster = new TestCluster(etcd, home, settings);
            for (int i = 1; i <= nodes; i++) {
                cluster.addNode("n" + i);
            }
            return cluster;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static TestCluster start(int nodes, Settings settings) {
        return start(nodes, settings, EtcdProcess.single());
    }

    static TestCluster start(int nodes, Settings settings, EtcdProcess etcd) {
        TestCluster cluster = prepare(nodes, settings, etcd);
        try {
            cluster.nodes.forEach(TestNode::start);
            cluster.awaitHealthy();
            return cluster;
        } catch (Throwable failure) {
            cluster.close();
            throw failure;
        }
    }

    TestNode addNode(String name) {
        TestNode node = new TestNode(name, home);
        UserSettings.prepare(users, node);
        node.writeConfig(yaml(node));
        nodes.add(node);
        return node;
    }

    String yaml(TestNode node) {
        return UserSettings.applied(users, plainYaml(node), node.dir);
    }

    private String plainYaml(TestNode node) {
        return """
        scope: it
        name: %1$s
        restapi:
          listen: 127.0.0.1:%2$d
          connect_address: 127.0.0.1:%2$d
        etcd3:
          hosts: %3$s
        bootstrap:
          dcs:
            ttl: %4$d
            loop_wait: %5$d
            retry_timeout: %6$d
        %7$s
            postgresql:
              use_pg_rewind: true
              remove_data_directory_on_rewind_failure: true
              remove_data_directory_on_diverged_timelines: true
              parameters:
                max_connections: 50
        %13$s
          initdb:
            - encoding: UTF8
            - data-checksums
            - no-sync
        postgresql:
          listen: 127.0.0.1:%8$d
          connect_address: 127.0.0.1:%8$d
          data_dir: %9$s
          bin_dir: %14$s
          pgpass: %10$s
          authentication:
            superuser: {username: postgres, password: %11$s}
            replication: {username: replicator, password: %11$s}
            rewind: {username: rewinder, password: %11$s}
          pg_hba:
            - host all all 127.0.0.1/32 scram-sha-256
            - host replication replicator 127.0.0.1/32 scram-sha-256
          parameters:
            unix_socket_directories: ''
            fsync: "off"
            shared_buffers: 16MB
        %12$s
        """
                .formatted(
                        node.name,
                        node.restPort,
                        etcdHosts(),
                        settings.ttl(),
                        settings.loopWait(),
                        settings.retryTimeout(),
                        settings.dcs().indent(4).stripTrailing(),
                        node.pgPort,
                        node.data(),
                        node.dir.resolve("pgpass"),
                        TestNode.PASSWORD,
                        settings.tags(),
                        UserSettings.parameters(users).indent(8).stripTrailing(),
                        InstalledPostgres.BIN);
    }

    String etcdHosts() {
        return etcd.endpoints().stream()
                .map(uri -> uri.getHost() + ":" + uri.getPort())
                .collect(Collectors.joining(","));
    }

    Path home() {
        return home;
    }

    /** One leads, and all others stream from it. */
    void awaitHealthy() {
        Await.until(
                "a healthy cluster",
                HEALTHY,
                () -> {
                    assertThat(nodes).as(this::describe).anyMatch(TestNode::agentLives);
                    return healthy();
                },
                this::describe);
        for (TestNode node : nodes) {
            Await.until(
                    "the users' settings on " + node.name,
                    HEALTHY,
                    () -> {
                        UserSettings.verify(users, node);
                        return true;
                    },
                    this::describe);
        }
    }

    /**
     * The first questions are answered from memory, so a cluster that isn't ready yet is hardly
     * disturbed.
     */
    boolean healthy() {
        Optional<TestNode> found = currentLeader();
        if (found.isEmpty()) {
            return false;
        }
        TestNode leader = found.get();
        List<TestNode> standbys = others(leader).stream().filter(TestNode::agentLives).toList();
        if (!standbys.stream().allMatch(node -> streams(node, "/patroni"))) {
            return false;
        }
        Map<String, String> states = statesAt(leader);
        return states.size() == nodes.size()
                && states.getOrDefault(leader.name, "").equals("leader running")
                && states.values().stream().filter(text -> text.endsWith("streaming")).count()
                        == nodes.size() - 1
                // memory and member keys are a turn old, so they may show a stream that a restart
                // of the primary has ended
                && standbys.stream().allMatch(node -> streams(node, "/patroni?fresh=true"));
    }

    private static boolean streams(TestNode node, String route) {
        return node.json(route).path("replication_state").asText().equals("streaming");
    }

    /** Member name to role and state, as the first node that answers says. */
    Map<String, String> states() {
        return nodes.stream()
                .filter(TestNode::agentLives)
                .map(TestCluster::statesAt)
                .filter(states -> !states.isEmpty())
                .findFirst()
                .orElseGet(TreeMap::new);
    }

    private static Map<String, String> statesAt(TestNode node) {
        Map<String, String> states = new TreeMap<>();
        for (JsonNode member : node.jsonIfOk("/cluster").path("members")) {
            states.put(
                    member.path("name").asText(),
                    member.path("role").asText() + " " + member.path("state").asText());
        }
        return states;
    }

    /**
     * The member that answers {@code /primary}. It waits, because one slow look at the server can
     * hide a leader for a turn.
     */
    TestNode leader() {
        return Await.value("a leader", HEALTHY, this::currentLeader, this::describe);
    }

    /** For a condition, or to show that there is none. */
    Optional<TestNode> currentLeader() {
        return leaderOtherThan(null);
    }

    /** One that doesn't answer, because it is frozen, isn't asked. */
    private Optional<TestNode> leaderOtherThan(TestNode old) {
        return nodes.stream()
                .filter(node -> node != old)
                .filter(TestNode::agentLives)
                .filter(TestNode::leads)
                .findFirst();
    }

    /** The leader, once its server takes writes. */
    TestNode awaitLeader(Duration limit) {
        return awaitLeaderOtherThan(null, limit);
    }

    TestNode awaitLeaderOtherThan(TestNode old, Duration limit) {
        return Await.value(
                "a new leader that takes writes",
                limit,
                () -> {
                    Optional<TestNode> leader = leaderOtherThan(old);
                    boolean writes =
                            leader.isPresent()
                                    && leader.get().query("SELECT pg_is_in_recovery()").equals("f");
                    return leader.filter(_ -> writes);
                },
                this::describe);
    }

    void awaitDecision(TestNode node, String rule) {
        Await.until(
                rule,
                HEALTHY,
                () -> node.json("/decisions").toString().contains(rule),
                this::describe);
    }

    /** An agent's last write to its member key, which stays until the lease ends. */
    void awaitShownAsStopped(TestNode node) {
        Await.until(
                node.name + " to be shown as stopped",
                HEALTHY,
                () -> states().getOrDefault(node.name, "").endsWith("stopped"),
                this::describe);
    }

    /** Kills a node and ends its lease, so that the test needn't wait for the ttl. */
    void killAndExpire(TestNode node) {
        node.killAll();
        expireLeaseOf(node);
    }

    /** The node's server must not be able to take writes any more. */
    void expireLeaseOf(TestNode node) {
        etcd.expireLeaseOf("/service/it/members/" + node.name);
    }

    List<TestNode> others(TestNode node) {
        return nodes.stream().filter(other -> other != node).toList();
    }

    /** The first line stands in the summary of a run, which may be all that CI keeps. */
    String describe() {
        StringBuilder text = new StringBuilder(states().toString());
        text.append(" with the users' settings ").append(users);
        nodes.forEach(node -> text.append("; ").append(node.lastWords()));
        nodes.forEach(node -> text.append('\n').append(node.logTail()));
        return text.toString();
    }

    @Override
    public void close() {
        nodes.forEach(TestNode::end);
        etcd.close();
        TestDirectories.release(home);
        nodes.forEach(node ->
                assertThat(UnlistedFiles.around(node.data()))
                        .as("files that KumkiFile must list")
                        .isEmpty());
        nodes.forEach(node ->
                assertThat(BlockingCalls.in(node.blockingCalls()))
                        .as("calls that block the event loop")
                        .isEmpty());
        if (!Boolean.getBoolean("kumki.it.keep")) {
            TestDirectories.remove(home);
        }
    }
}
