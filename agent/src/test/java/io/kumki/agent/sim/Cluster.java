package io.kumki.agent.sim;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Situation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** All that one seed drives: machines, network, store, and what watches them. */
final class Cluster {

    /** Rules that tell an operator to lend a hand, where the configuration forbids the agent to. */
    private static final Set<String> FLAGGED =
            new TreeSet<>(
                    List.of(
                            "rejoin.needs-hand",
                            "rejoin.keeps-newer-timeline",
                            "data.half-rewound"));

    private final SimWorld world;
    private final Scenario scenario;
    private final ClusterSettings settings;
    private final SimNetwork network;
    private final SimEtcd etcd;
    private final Mishaps mishaps = new Mishaps();
    private final Invariants invariants;
    private final SimArchive archive;
    private final RestoreInvariants restores = new RestoreInvariants(this);
    private final UpgradeInvariants upgrades = new UpgradeInvariants(this);
    private final RollingInvariants rolling = new RollingInvariants(this);
    private final List<SimNode> nodes = new ArrayList<>();
    private @Nullable SimNode namesake;

    Cluster(SimWorld world, Scenario scenario, Chance chance, Function<Situation, Decision> rules) {
        this.world = world;
        this.scenario = scenario;
        this.settings = scenario.settings();
        this.network = new SimNetwork(world, chance.fork());
        this.etcd = new SimEtcd(world, chance.fork());
        this.invariants = new Invariants(this);
        this.archive =
                new SimArchive(
                        world,
                        scenario.has(SimFaults.Kind.COPY_PROMOTED) || scenario.restoresData());
        for (String name : scenario.nodes()) {
            nodes.add(
                    new SimNode(
                            name,
                            new SimNode.Parts(world, network, etcd, scenario, this, rules),
                            chance.fork()));
        }
    }

    SimWorld world() {
        return world;
    }

    Scenario scenario() {
        return scenario;
    }

    /** Those that the scenario's dynamic configuration says. */
    ClusterSettings settings() {
        return settings;
    }

    SimNetwork network() {
        return network;
    }

    SimEtcd etcd() {
        return etcd;
    }

    Mishaps mishaps() {
        return mishaps;
    }

    SimArchive archive() {
        return archive;
    }

    RestoreInvariants restores() {
        return restores;
    }

    RollingInvariants rolling() {
        return rolling;
    }

    UpgradeInvariants upgrades() {
        return upgrades;
    }

    Invariants invariants() {
        return invariants;
    }

    List<SimNode> nodes() {
        return nodes;
    }

    @Nullable SimNode node(String name) {
        for (SimNode node : nodes) {
            if (node.name().equals(name)) {
                return node;
            }
        }
        return null;
    }

    @Nullable SimServer server(String name) {
        SimNode node = node(name);
        return node == null ? null : node.server();
    }

    /**
     * Starts a copy of the leader's machine, one at a time. It reaches etcd and the members, but
     * their requests go to the original.
     */
    Optional<SimNode> startNamesake(Chance chance) {
        if (ailment().isPresent() || namesake != null && namesake.lasting().isEmpty()) {
            return Optional.empty();
        }
        SimNode original = leader().orElseThrow();
        SimNode copy = new SimNode(original.name(), original.parts(), chance.fork());
        namesake = copy;
        copy.server().snapshotOf(original.server());
        copy.startAgent();
        return Optional.of(copy);
    }

    Optional<SimNode> leader() {
        return etcd.leader().map(this::node);
    }

    /** With a lasting fault an operator may have chosen a member that lacks this one's timeline. */
    private boolean keepsWhatOperatorGaveUp(SimNode node) {
        return nodes.stream().anyMatch(other -> other.lasting().isPresent())
                && node.lastRule().equals("rejoin.keeps-newer-timeline");
    }

    /** What keeps the cluster from being whole; empty if it is. */
    Optional<String> ailment() {
        Optional<SimNode> leader = leader();
        if (leader.isEmpty()) {
            return Optional.of("nobody leads");
        }
        SimNode primary = leader.get();
        if (!primary.server().writable() || !primary.agentWorks()) {
            return Optional.of("leader " + primary.name() + " takes no writes");
        }
        for (SimNode node : nodes) {
            if (node.has(Lasting.MACHINE_LOST) || node.has(Lasting.SERVER_HANGS)) {
                continue;
            }
            if (node != primary && node.toldRole().equals("primary")) {
                return Optional.of("the callbacks of " + node.name() + " still know a primary");
            }
            boolean streams = node.agentWorks() && node.replication().streamsFrom(primary.name());
            boolean flagged = FLAGGED.contains(node.lastRule()) || keepsWhatOperatorGaveUp(node);
            if (node != primary && !streams && !flagged) {
                return Optional.of(node.name() + " doesn't stream, its rule is " + node.lastRule());
            }
        }
        return Optional.empty();
    }
}
