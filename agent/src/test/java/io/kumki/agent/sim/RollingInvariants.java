package io.kumki.agent.sim;

import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ProcedureRun.Phase;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A rolling restart stops one server at a time, leaves none out, and fails only because of a fault.
 */
final class RollingInvariants {
    private final Cluster cluster;

    /** When each member was last stopped for a step, unless it has accepted connections since. */
    private final Map<String, Long> stopped = new TreeMap<>();

    private String seen = "";
    private int completed;

    RollingInvariants(Cluster cluster) {
        this.cluster = cluster;
    }

    void restarts(SimNode node) {
        cluster.etcd()
                .view()
                .procedures()
                .of(ProcedureKind.ROLLING_RESTART)
                .filter(ProcedureRun::active)
                .filter(run ->
                        run.step().startsWith("RESTART")
                                && run.value("member").orElseThrow().equals(node.name()))
                .ifPresent(_ -> stopped.put(node.name(), cluster.world().now()));
    }

    void accepts(SimServer server) {
        stopped.remove(server.name());
    }

    void keyChanged() {
        ProcedureRun run = cluster.etcd().view().procedures().run().orElse(null);
        if (run == null || seen.equals(run.number() + run.step() + run.phase())) {
            return;
        }
        seen = run.number() + run.step() + run.phase();
        List<SimNode> members =
                cluster.nodes().stream()
                        .filter(node -> run.reports().containsKey(new MemberName(node.name())))
                        .toList();
        if (run.active() && run.step().matches("(RESTART|SWITCHOVER).*")) {
            members.stream()
                    .filter(this::isStillDown)
                    .forEach(node ->
                            cluster.world()
                                    .violate(
                                            "a rolling restart waits for each member: "
                                                    + node.name()
                                                    + " is down at "
                                                    + run.detail()));
        } else if (run.phase() == Phase.DONE) {
            completed++;
            long requested = Duration.ofMillis(run.number()).toNanos();
            members.stream()
                    .filter(node -> node.server().startedAt() < requested)
                    .forEach(node ->
                            cluster.world()
                                    .violate(
                                            "a rolling restart leaves no member out: "
                                                    + node.name()));
        } else if (run.phase() == Phase.FAILED
                && cluster.scenario().isOrdinaryDay()
                && !run.detail().contains("cancelled")) {
            cluster.world().violate("a rolling restart succeeds without faults: " + run.detail());
        }
    }

    private boolean isStillDown(SimNode node) {
        // if its agent died before the stop, the server has never changed
        return (cluster.scenario().isOrdinaryDay()
                        || node.steadySince() < stopped.getOrDefault(node.name(), Long.MIN_VALUE))
                && !node.server().runs(SimServer.Phase.RUNNING);
    }

    String summary() {
        return completed == 0 ? "" : ", " + completed + " rolling restarts";
    }
}
