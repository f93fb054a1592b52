package io.kumki.agent.sim;

import io.kumki.agent.postgres.process.ShutdownListener;
import io.kumki.agent.postgres.process.StopMode;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ScheduledRestart;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A person who switches maintenance mode on, works on servers by hand, and switches it off again.
 * Stops and starts go past the agents; a restart, a switchover and a failover are asked of them.
 * Sometimes the wrong server is started, or the wrong one is named.
 */
final class Maintainer {

    private final Cluster cluster;
    private final SimWorld world;
    private final Chance chance;
    private boolean works;

    Maintainer(Cluster cluster, Chance chance) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.chance = chance;
    }

    boolean works() {
        return works;
    }

    /** Whether maintenance mode could be switched on: there is a configuration to write it to. */
    boolean begin() {
        works = pause(true);
        if (works) {
            next();
        }
        return works;
    }

    void end() {
        works = false;
        pause(false);
    }

    boolean pause(boolean on) {
        return cluster.etcd()
                .view()
                .config()
                .map(config -> {
                    Map<String, Object> values = new LinkedHashMap<>(config.values());
                    values.put("pause", on);
                    world.trace(() -> "operator: maintenance mode " + (on ? "on" : "off"));
                    cluster.etcd().put("config", values, 0);
                    return true;
                })
                .orElse(false);
    }

    private void next() {
        world.after(
                chance.millis(1_000, 12_000),
                () -> {
                    if (works) {
                        act(chance.oneOf(cluster.nodes()));
                        next();
                    }
                });
    }

    private void act(SimNode node) {
        if (node.machine().down() || node.machine().frozen()) {
            return;
        }
        int deed = chance.oneOf(List.of(0, 0, 1, 1, 1, 2, 3, 4));
        switch (deed) {
            case 0 -> stop(node);
            case 1 -> start(node);
            case 2 -> restart(node);
            case 3 -> cluster.leader().ifPresent(leader -> request(Optional.of(leader.name())));
            default -> request(Optional.empty());
        }
    }

    private void stop(SimNode node) {
        if (node.server().runs(SimServer.Phase.RUNNING)) {
            world.trace(() -> "operator: pg_ctl stop on " + node.name());
            shell(node).stop(StopMode.FAST_NO_CHECKPOINT, Optional.empty(), ShutdownListener.NONE);
        }
    }

    /** Whatever it was when it was stopped. */
    void start(SimNode node) {
        SimServer server = node.server();
        boolean primary = !server.standbySignal();
        boolean copied = server.backupLabel() || !server.branch().writer().equals(server.name());
        if (server.runs(SimServer.Phase.STOPPED)
                && server.initialized()
                && !(primary && copied)) { // those are given a standby.signal
            world.trace(() -> "operator: pg_ctl start on " + node.name());
            shell(node).startByHand();
            cluster.invariants().startedByHand(server);
            node.watchdog().serverStartedByHand();
        }
    }

    private SimPostgres shell(SimNode node) {
        return new SimPostgres(node, node.new Agent(), chance.fork());
    }

    private void restart(SimNode node) {
        var loop = node.loop();
        if (loop != null && node.agentWorks()) {
            world.trace(() -> "operator: kumkictl restart " + node.name());
            world.after(
                    chance.millis(1, 50),
                    node.agent(),
                    () -> loop.requests().restart(ScheduledRestart.Conditions.NONE));
        }
    }

    /**
     * @param leader for a switchover; empty: a failover, mostly to the member with the newest data
     */
    private void request(Optional<String> leader) {
        List<SimNode> able =
                new ArrayList<>(
                        cluster.nodes().stream()
                                .filter(node -> !leader.equals(Optional.of(node.name())))
                                .filter(node ->
                                        !cluster.etcd().leader().equals(Optional.of(node.name())))
                                .filter(node -> node.server().runs(SimServer.Phase.RUNNING))
                                .toList());
        if (able.isEmpty()) {
            return;
        }
        SimNode newest =
                able.stream()
                        .max(
                                Comparator.<SimNode>comparingInt(
                                                node -> node.server().branch().timeline())
                                        .thenComparingLong(node -> node.server().end()))
                        .orElseThrow();
        SimNode candidate = chance.happens(0.8) ? newest : chance.oneOf(able);
        world.trace(() ->
                "operator: "
                        + (leader.isPresent() ? "switchover" : "failover")
                        + " to "
                        + candidate.name());
        cluster.invariants().requested();
        cluster.etcd()
                .put(
                        "failover",
                        new FailoverRequest(
                                leader.map(MemberName::new),
                                Optional.of(new MemberName(candidate.name())),
                                Optional.empty(),
                                0),
                        0);
    }
}
