package io.kumki.agent.sim;

import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Tags;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * A person who reads what the members say, and does it, when nobody takes writes. Without such a
 * message nothing is done.
 */
final class Operator {

    private static final long LOOKS_EACH = 5 * SimWorld.SECOND;

    private final Cluster cluster;
    private long waitsUntil;
    private boolean told;

    Operator(Cluster cluster) {
        this.cluster = cluster;
    }

    void begin() {
        SimWorld world = cluster.world();
        world.after(
                LOOKS_EACH,
                () -> {
                    told = nobodyWrites() && (told || asked(""));
                    if (nobodyWrites() && asked("failsafe_mode=false")) {
                        endFailsafeMode();
                    }
                    if (nobodyWrites() && world.now() >= waitsUntil && asked("")) {
                        waitsUntil =
                                world.now() + cluster.scenario().ttl().multipliedBy(2).toNanos();
                        helps();
                    }
                    begin();
                });
    }

    private boolean nobodyWrites() {
        return cluster.leader().filter(node -> node.server().writable()).isEmpty();
    }

    private boolean asked(String what) {
        return cluster.nodes().stream()
                .flatMap(node -> node.asksPerson().stream())
                .anyMatch(text -> text.contains(what));
    }

    /** A person was told, and no member is left that may lead and has a whole copy. */
    boolean nobodyIsLeft() {
        return (told || asked("")) && most().isEmpty();
    }

    private void helps() {

        Optional<SimNode> most = most();
        if (most.isPresent()) {
            failover(most.get());
        } else {
            cluster.leader().ifPresent(leader -> leader.lasts(Lasting.MACHINE_LOST));
        }
    }

    private void failover(SimNode candidate) {
        cluster.world().trace(() -> "an operator asks for " + candidate.name());
        cluster.invariants().operatorChose();
        cluster.etcd()
                .put(
                        "failover",
                        new FailoverRequest(
                                Optional.empty(),
                                Optional.of(new MemberName(candidate.name())),
                                Optional.empty(),
                                0),
                        0);
    }

    private void endFailsafeMode() {
        Optional<DynamicConfig> config = cluster.etcd().view().config();
        config.ifPresent(now -> {
            cluster.world().trace(() -> "an operator ends failsafe mode");
            Map<String, Object> values = new LinkedHashMap<>(now.values());
            values.put("failsafe_mode", false);
            cluster.etcd().put("config", values, 0);
        });
    }

    /** The member with the most WAL of those that may lead. */
    private Optional<SimNode> most() {
        return cluster.nodes().stream()
                .filter(this::canLead)
                .max(
                        Comparator.<SimNode>comparingInt(node -> node.server().branch().timeline())
                                .thenComparingLong(node -> node.server().end()));
    }

    private boolean canLead(SimNode node) {
        return node.agentWorks()
                && node.lasting().isEmpty()
                && node.server().runningStandby()
                && !cluster.scenario().tags().getOrDefault(node.name(), Tags.NONE).nofailover();
    }
}
