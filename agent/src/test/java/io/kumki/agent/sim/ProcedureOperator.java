package io.kumki.agent.sim;

import io.kumki.dcs.ClusterStore;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MajorUpgrade;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRefusedException;
import io.kumki.dcs.cluster.ProcedureRequests;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ProcedureState;
import java.time.Instant;
import java.util.Map;
import java.util.function.Function;

/**
 * Requests, starts and cancels procedures whenever kumkictl allows it. After the faults, the
 * operator only confirms an upgrade.
 */
record ProcedureOperator(Cluster cluster, Chance chance, SimFaults faults) {
    void begin() {
        if (cluster.scenario().rolls()) {
            cluster.etcd().watch(_ -> cluster.rolling().keyChanged());
        }
        cluster.etcd()
                .watch(change -> {
                    if (change == ClusterStore.Change.ANY
                            && cluster.etcd().view().procedures().active().isPresent()
                            && chance.happens(0.04)) {
                        cluster.world()
                                .after(
                                        chance.millis(0, 300),
                                        chance.happens(0.8)
                                                ? faults::strike
                                                : () -> cancel(cluster));
                    }
                });
        looksLater();
    }

    static void cancel(Cluster cluster) {
        write(cluster, ProcedureRequests::cancel);
    }

    private void looksLater() {
        cluster.world()
                .after(
                        chance.millis(300, 3_000),
                        () -> {
                            write(cluster, this::next);
                            looksLater();
                        });
    }

    private ProcedureState next(ClusterView view) {
        ProcedureRun checked =
                view.procedures()
                        .run()
                        .filter(run -> run.phase() == ProcedureRun.Phase.CHECKING)
                        .orElse(null);
        if (checked != null) {
            return chance.happens(0.2)
                    ? ProcedureRequests.cancel(view)
                    : ProcedureRequests.start(view, checked.number());
        }
        Instant now = Instant.EPOCH.plusNanos(cluster.world().now());
        if (cluster.scenario().rolls()) {
            return faults.over() || chance.happens(0.7)
                    ? view.procedures()
                    : ProcedureRequests.check(view, ProcedureKind.ROLLING_RESTART, Map.of(), now);
        }
        if (view.upgrade().filter(MajorUpgrade::unconfirmed).isPresent()) {
            return chance.happens(0.8)
                    ? view.procedures()
                    : ProcedureRequests.check(
                            view,
                            faults.over() || chance.happens(0.5)
                                    ? ProcedureKind.UPGRADE_CONFIRM
                                    : ProcedureKind.UPGRADE_UNDO,
                            Map.of(),
                            now);
        }
        return faults.over()
                ? view.procedures()
                : ProcedureRequests.check(
                        view,
                        ProcedureKind.UPGRADE,
                        Map.of(
                                "to",
                                "18",
                                "reserve",
                                chance.happens(0.2) ? "" : chance.oneOf(cluster.nodes()).name()),
                        now);
    }

    private static void write(Cluster cluster, Function<ClusterView, ProcedureState> change) {
        ClusterView view = cluster.etcd().view();
        try {
            ProcedureState next = change.apply(view);
            if (!cluster.etcd().down() && !next.equals(view.procedures())) {
                cluster.world().trace(() -> "operator writes " + next);
                cluster.etcd().put(SimEtcd.PROCEDURE, next, 0);
            }
        } catch (ProcedureRefusedException e) {
            cluster.world().trace(() -> "operator is refused: " + e.getMessage());
        }
    }
}
