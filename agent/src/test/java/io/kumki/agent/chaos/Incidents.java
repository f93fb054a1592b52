package io.kumki.agent.chaos;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Faults of several steps: operators' commands, maintenance mode, hanging servers, late volumes.
 */
final class Incidents {

    private static final Duration STEP_LIMIT = Duration.ofSeconds(45);

    /**
     * Longer than a leader waits for a silent server with a short {@code primary_start_timeout}.
     */
    private static final Duration HANG = Duration.ofSeconds(20);

    enum Kind {
        RESTART,
        FAILOVER,
        REINITIALIZE_ALL_STANDBYS,
        STOP_IN_MAINTENANCE,
        SWITCHOVER_IN_MAINTENANCE,
        OLD_DATA_IN_MAINTENANCE,
        HANGING_SERVER,
        LATE_VOLUME
    }

    private final ChaosCluster cluster;
    private final Random random;
    private final Consumer<String> say;
    private final List<Kind> remaining = new ArrayList<>();
    private final Set<ChaosNode> mountedLate = new LinkedHashSet<>();
    private int mounts;

    Incidents(ChaosCluster cluster, long seed, Consumer<String> say) {
        this.cluster = cluster;
        this.random = new Random(seed);
        this.say = say;
    }

    /** Every kind comes once before any comes again. */
    Kind next() {
        if (remaining.isEmpty()) {
            remaining.addAll(List.of(Kind.values()));
            Collections.shuffle(remaining, random);
        }
        return remaining.removeLast();
    }

    /** Returns when the incident is over. */
    void run(Kind kind, ChaosNode leader) {
        ChaosNode standby = cluster.others(leader).get(random.nextInt(2));
        ChaosNode either = random.nextBoolean() ? leader : standby;
        Duration delay = Duration.ofMillis(random.nextInt(100, 10_000));
        switch (kind) {
            case RESTART -> post(either, "/restart", "{}");
            case FAILOVER ->
                    post(leader, "/failover", "{\"candidate\": \"%s\"}".formatted(standby.name));
            case REINITIALIZE_ALL_STANDBYS ->
                    cluster.others(leader).forEach(node -> post(node, "/reinitialize", "{}"));
            case STOP_IN_MAINTENANCE ->
                    inMaintenance(() -> {
                        stopByHand(either);
                        sleep(delay);
                        post(either, "/restart", "{}");
                    });
            case SWITCHOVER_IN_MAINTENANCE ->
                    inMaintenance(() ->
                            post(
                                    leader,
                                    "/switchover",
                                    "{\"leader\": \"%s\", \"candidate\": \"%s\"}"
                                            .formatted(
                                                    leader.name, cluster.successor(leader).name)));
            case OLD_DATA_IN_MAINTENANCE -> startOldData(leader, delay);
            case HANGING_SERVER -> hang(leader);
            case LATE_VOLUME -> mountLate(cluster.withKumki(either), delay);
        }
    }

    private void post(ChaosNode node, String path, String body) {
        say.accept(
                "    POST %s on %s: %s"
                        .formatted(path, node.name, node.request("POST", path, body)));
    }

    private void configure(String patch) {
        ChaosCluster.require(
                "a member accepts " + patch,
                STEP_LIMIT,
                () ->
                        cluster.nodes.stream()
                                .anyMatch(node ->
                                        node.request("PATCH", "/config", patch).startsWith("200")));
    }

    private void inMaintenance(Runnable work) {
        configure("{\"pause\": true}");
        awaitMaintenance();
        work.run();
        configure("{\"pause\": null}");
        // as "kumkictl resume --wait" does, because an agent that misses the end stops no server
        awaitAgents(
                "all agents have left maintenance mode",
                status -> !status.isEmpty() && !status.contains("\"pause\""));
    }

    private void awaitMaintenance() {
        awaitAgents("all agents are in maintenance mode", status -> status.contains("\"pause\""));
    }

    private void awaitAgents(String what, Predicate<String> status) {
        ChaosCluster.require(
                what,
                STEP_LIMIT,
                () ->
                        cluster.nodes.stream()
                                .filter(ChaosNode::agentLives)
                                .allMatch(node -> status.test(node.body("/patroni"))));
    }

    private void stopByHand(ChaosNode node) {
        say.accept("    the operator stops the server of " + node.name);
        node.postmaster().ifPresent(pid -> Hosts.signal("INT", pid));
        ChaosCluster.require(node.name + " stops", STEP_LIMIT, () -> node.postmaster().isEmpty());
    }

    /**
     * After a failover the operator stops the new primary, and restarts the former one by mistake.
     */
    private void startOldData(ChaosNode former, Duration delay) {
        if (former.runsPatroni()) {
            say.accept("    skipped, because Patroni would start the old data");
            return;
        }
        powerOff(former);
        ChaosCluster.await(STEP_LIMIT, () -> cluster.leader().isPresent());
        sleep(delay);
        inMaintenance(() -> {
            former.start();
            awaitMaintenance();
            cluster.leader().ifPresent(this::stopByHand);
            sleep(Duration.ofSeconds(3));
            post(former, "/restart", "{}");
            sleep(delay);
        });
    }

    private void hang(ChaosNode node) {
        configure("{\"primary_start_timeout\": 5}");
        ChaosCluster.require("a synchronous standby", STEP_LIMIT, () -> cluster.hasSuccessor(node));
        Optional<Long> hung = node.postmaster();
        Runnable thaw =
                cluster.hosts.freezer.freeze(() -> cluster.hosts.processes(node.name, "postgres"));
        sleep(HANG);
        if (cluster.replacesWhenHung(node)) {
            // if the successor stalls after the kill, the same member starts a new server
            ChaosCluster.require(
                    "another server takes writes",
                    STEP_LIMIT,
                    () ->
                            cluster.leader()
                                    .flatMap(ChaosNode::postmaster)
                                    .filter(pid -> !hung.equals(Optional.of(pid)))
                                    .isPresent());
            say.accept(
                    "    %s leads now"
                            .formatted(
                                    cluster.leader()
                                            .map(leader -> leader.name)
                                            .orElse("no member")));
        }
        thaw.run();
        configure("{\"primary_start_timeout\": 30}");
    }

    /** Where a volume is until it is mounted at the data directory. */
    static Path unmounted(Path data) {
        return data.resolveSibling("volume");
    }

    /** As with a mount, processes keep the directory that they have open, and the path changes. */
    private void mountLate(ChaosNode node, Duration delay) {
        say.accept(
                "    %s reboots, and gets its volume after %d ms"
                        .formatted(node.name, delay.toMillis()));
        powerOff(node);
        Path volume = unmounted(node.data);
        try {
            Files.move(node.data, volume);
            Hosts.giveToPostgres(Files.createDirectory(node.data));
            node.start();
            if (++mounts % 2 == 1) {
                // without a leader there is no copy, and the volume comes anyway
                ChaosCluster.await(STEP_LIMIT, () -> node.postmaster().isPresent());
            }
            sleep(delay);
            Runnable thaw = cluster.hosts.freeze(node.name);
            boolean covered = node.postmaster().isPresent();
            Files.move(node.data, node.data.resolveSibling("below-mount-" + mounts));
            Files.move(volume, node.data);
            thaw.run();
            mountedLate.add(node);
            if (covered) {
                say.accept("    the volume covers a running server");
                ChaosCluster.require(
                        node.name + " refuses the volume", STEP_LIMIT, () -> asksForReinit(node));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** After a late volume, the agent may ask its operator for a new base backup. */
    void reinitializeIfAsked() {
        mountedLate.stream()
                .filter(Incidents::asksForReinit)
                .forEach(node -> post(node, "/reinitialize", "{}"));
    }

    private static boolean asksForReinit(ChaosNode node) {
        return ChaosCluster.lastRule(node).equals("data.unreadable");
    }

    private void powerOff(ChaosNode node) {
        cluster.hosts.powerOff(node.name);
        ChaosCluster.require(node.name + " is off", STEP_LIMIT, () -> !node.agentLives());
    }

    private static void sleep(Duration time) {
        ChaosCluster.await(time, () -> false);
    }
}
