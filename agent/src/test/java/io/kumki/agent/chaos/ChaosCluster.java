package io.kumki.agent.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kumki.agent.chaos.Checker.Row;
import io.kumki.agent.chaos.Checker.Table;
import io.kumki.dcs.TimeLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** The nodes of a {@link ChaosLayout} and three etcd members, each on its host. */
final class ChaosCluster {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration PROBE = Duration.ofSeconds(1);

    /** Characters of a member's decisions in a report; the newest come first. */
    private static final int DECISIONS_SHOWN = 1500;

    final Hosts hosts;
    final Sites sites;
    final List<ChaosNode> nodes = new ArrayList<>();
    final List<ChaosEtcd> etcd = new ArrayList<>();

    private final Options options;

    ChaosCluster(Options options) {
        this.options = options;
        Path home = options.home();
        hosts = new Hosts(options.slot());
        sites = new Sites(this, options);
        options.etcdHosts()
                .forEach(name -> etcd.add(new ChaosEtcd(name, options.etcdHosts(), hosts, home)));
        for (String name : options.layout().members) {
            nodes.add(new ChaosNode(name, hosts, options));
        }
        Hosts.giveToPostgres(home);
        Hosts.giveToPostgres(home.resolve("logs/."));
    }

    void start() {
        sites.moveApart();
        etcd.forEach(ChaosEtcd::start);
        require(
                "an etcd leader",
                Duration.ofSeconds(30),
                () -> etcd.stream().anyMatch(ChaosEtcd::leads));
        nodes.forEach(ChaosNode::start);
        require(
                "a leader and streaming standbys",
                TimeLimit.scaled(Duration.ofSeconds(90)),
                this::healthy);
    }

    /** With the table and the role that a {@link Client} uses. */
    void startForClients() throws SQLException {
        start();
        execute(
                awaitComplete(),
                "CREATE TABLE chaos (id bigint, server text, mark text); CREATE ROLE app LOGIN PASSWORD '"
                        + ChaosNode.PASSWORD
                        + "'; GRANT ALL ON chaos TO app");
    }

    /** Starts what a fault has ended, and returns the next leader's rows. */
    Table restartAllAndRead() throws SQLException {
        etcd.forEach(ChaosEtcd::start);
        nodes.forEach(ChaosNode::start);
        return table(awaitComplete());
    }

    /** To this host, or else to another in its site. */
    void moveEtcdLeaderTo(String host) {
        ChaosEtcd local =
                etcd.stream()
                        .filter(member -> options.layout().beside(host).contains(member.name))
                        .min(Comparator.comparing(member -> !member.name.equals(host)))
                        .orElseThrow();
        require(
                "etcd's leader on " + local.name,
                Duration.ofSeconds(120),
                () -> {
                    etcd.stream()
                            .filter(member -> member != local && member.leads())
                            .forEach(member -> member.handOverTo(local));
                    return local.leads() && etcd.stream().allMatch(ChaosEtcd::hasLeader);
                });
    }

    /** The time of day, as the logs have it. */
    static String clock() {
        return "%tT".formatted(LocalTime.now(ZoneId.systemDefault()));
    }

    /** Leaves this node only its clients, and returns what heals that. */
    Runnable leaveOnlyClients(ChaosNode node) {
        return hosts.cutOff(
                node.name,
                Stream.concat(options.layout().members.stream(), options.etcdHosts().stream())
                        .distinct()
                        .filter(host -> !host.equals(node.name))
                        .toList());
    }

    static String load() throws IOException {
        return Files.readString(Path.of("/proc/loadavg")).split(" ", -1)[0];
    }

    static void require(String what, Duration limit, BooleanSupplier condition) {
        if (!await(limit, condition)) {
            throw new IllegalStateException("not within " + limit.toSeconds() + " s: " + what);
        }
    }

    /** Whether the condition was reached within the limit. */
    static boolean await(Duration limit, BooleanSupplier condition) {
        long deadline = System.nanoTime() + limit.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                return false;
            }
            try {
                TimeUnit.MILLISECONDS.sleep(100); // polling pause of the awaiting itself
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return false;
            }
        }
        return true;
    }

    Optional<ChaosNode> leader() {
        return nodes.stream().filter(node -> node.status("/primary", PROBE) == 200).findFirst();
    }

    /** Whether another member must take over if this leader's server hangs. */
    boolean replacesWhenHung(ChaosNode leader) {
        // Patroni's votes don't count in a quorum
        boolean lacksVotes = options.mode().isQuorum() && options.patroni().isPresent();
        return !leader.runsPatroni() && !lacksVotes;
    }

    /** Whether the leader has chosen a synchronous standby, if the mode needs one. */
    boolean hasSuccessor(ChaosNode leader) {
        String path = options.mode().isQuorum() ? "/quorum" : "/sync";
        return !options.mode().keepsAll()
                || others(leader).stream().anyMatch(node -> node.status(path, PROBE) == 200);
    }

    /** A standby to which a switchover is allowed, if there is one. */
    ChaosNode successor(ChaosNode leader) {
        return others(leader).stream()
                .filter(node -> node.status("/sync", PROBE) == 200)
                .findFirst()
                .orElse(others(leader).getFirst());
    }

    /**
     * This node, or another if it runs Patroni: for faults that Patroni doesn't protect against.
     */
    ChaosNode withKumki(ChaosNode node) {
        return node.runsPatroni() ? nodes.getFirst() : node;
    }

    List<ChaosNode> others(ChaosNode node) {
        return nodes.stream().filter(other -> other != node).toList();
    }

    /** One leads, the others stream from it. */
    boolean healthy() {
        Optional<ChaosNode> leader = leader();
        return leader.isPresent()
                && states(leader.get()).values().stream()
                                .filter(state -> state.equals("streaming"))
                                .count()
                        == nodes.size() - 1;
    }

    /** Member to state, as that node says. */
    private static Map<String, String> states(ChaosNode node) {
        Map<String, String> states = new HashMap<>();
        try {
            for (JsonNode member : JSON.readTree(node.body("/cluster")).path("members")) {
                states.put(member.path("name").asText(), member.path("state").asText());
            }
        } catch (IOException _) {
            states.clear(); // half an answer of one that is ending
        }
        return states;
    }

    /** The rule of the node's newest decision; empty if its agent doesn't answer. */
    static String lastRule(ChaosNode node) {
        try {
            return JSON.readTree(node.body("/decisions")).path(0).path("rule").asText();
        } catch (IOException _) {
            return ""; // an incomplete answer from an agent that is ending
        }
    }

    /** What each node says of the cluster. */
    String describe() {
        StringBuilder text = new StringBuilder();
        for (ChaosNode node : nodes) {
            text.append("  ").append(node.name).append(": ").append(node.body("/cluster"));
            String decisions = node.body("/decisions");
            text.append("\n    last decisions: ")
                    .append(decisions, 0, Math.min(decisions.length(), DECISIONS_SHOWN))
                    .append('\n');
        }
        return text.toString();
    }

    /** All rows of a node, read from the table itself and not from its index. */
    static Table table(ChaosNode node) throws SQLException {
        try (Connection connection = node.connect();
                Statement statement = connection.createStatement()) {
            statement.execute(
                    "SET enable_indexscan = off; SET enable_indexonlyscan = off; SET"
                            + " enable_bitmapscan = off");
            Map<Long, Row> rows = new HashMap<>();
            List<Long> duplicates = new ArrayList<>();
            try (ResultSet found = statement.executeQuery("SELECT id, server, mark FROM chaos")) {
                while (found.next()) {
                    long id = found.getLong(1);
                    if (rows.put(id, new Row(found.getString(2), found.getString(3))) != null) {
                        duplicates.add(id);
                    }
                }
            }
            return new Table(rows, duplicates);
        }
    }

    static String query(ChaosNode node, String sql) throws SQLException {
        try (Connection connection = node.connect();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            return rows.next() ? String.valueOf(rows.getString(1)) : "";
        }
    }

    static void execute(ChaosNode node, String sql) throws SQLException {
        try (Connection connection = node.connect();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /** Waits until all standbys stream and one of them may take over; returns the leader. */
    ChaosNode awaitComplete() {
        AtomicReference<Optional<ChaosNode>> found = new AtomicReference<>(Optional.empty());
        require(
                "a complete cluster",
                TimeLimit.scaled(Duration.ofSeconds(120)),
                () -> {
                    found.set(
                            leader().filter(_ -> healthy())
                                    .filter(this::hasSuccessor)
                                    .filter(this::feedsAll)
                                    .filter(this::hasAllVoters));
                    return found.get().isPresent();
                });
        return found.get().orElseThrow();
    }

    /** The member keys may be older than the last fault. */
    private boolean feedsAll(ChaosNode leader) {
        return ChaosEtcd.parse(leader.body("/patroni?fresh=true"))
                .path("replication")
                .findValuesAsText("state")
                .equals(Collections.nCopies(nodes.size() - 1, "streaming"));
    }

    static void pause(Duration time) {
        try {
            Thread.sleep(time);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    private boolean hasAllVoters(ChaosNode leader) {
        return !options.mode().isQuorum()
                || options.layout() == ChaosLayout.TWO_AND_ONE
                || ChaosEtcd.parse(leader.body("/cluster")).findValuesAsText("role").stream()
                        .noneMatch("replica"::equals);
    }
}
