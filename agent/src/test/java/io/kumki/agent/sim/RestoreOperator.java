package io.kumki.agent.sim;

import io.kumki.dcs.ClusterStore;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.RestoreState.Generation;
import io.kumki.dcs.cluster.RestoreState.Phase;
import io.kumki.dcs.cluster.RestoreState.Report;
import io.kumki.dcs.cluster.RestoreState.Request;
import io.kumki.dcs.cluster.RestoreState.Stage;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * Restores, cancels, undoes and confirms whenever {@code kumkictl restore} allows it. After the
 * faults, the operator only confirms.
 */
final class RestoreOperator {

    private final Cluster cluster;
    private final SimEtcd etcd;
    private final Chance chance;
    private final SimFaults faults;

    RestoreOperator(Cluster cluster, Chance chance, SimFaults faults) {
        this.cluster = cluster;
        this.etcd = cluster.etcd();
        this.chance = chance;
        this.faults = faults;
    }

    void begin() {
        etcd.watch(change -> {
            boolean step =
                    change == ClusterStore.Change.ANY || change == ClusterStore.Change.LEADER;
            if (step && etcd.view().procedure().isPresent() && chance.happens(0.15)) {
                cluster.world()
                        .after(
                                chance.millis(0, 300),
                                chance.happens(0.5) ? faults::strike : () -> cancel(etcd));
            }
        });
        looksLater();
    }

    static void cancel(SimEtcd etcd) {
        if (!etcd.down()) {
            etcd.view().restore().cancelled().ifPresent(next -> etcd.put(SimEtcd.RESTORE, next, 0));
        }
    }

    private void looksLater() {
        cluster.world()
                .after(
                        chance.millis(300, 3_000),
                        () -> {
                            if (!etcd.down()) {
                                next(etcd.view())
                                        .ifPresent(key -> {
                                            cluster.world().trace(() -> "operator writes " + key);
                                            etcd.put(SimEtcd.RESTORE, key, 0);
                                        });
                            }
                            looksLater();
                        });
    }

    private Optional<RestoreState> next(ClusterView view) {
        RestoreState key = view.restore();
        if (key.requestIn(Phase.CHECKING).isPresent()) {
            return afterCheck(view, key.request().orElseThrow());
        }
        if (key.started().isPresent() || chance.happens(0.7)) {
            return Optional.empty();
        }
        boolean runs = view.hasRunningPrimary();
        Generation open =
                key.current().filter(last -> last.stage() != Stage.CONFIRMED).orElse(null);
        if (open == null) {
            return view.leader()
                    .filter(_ -> runs)
                    .flatMap(leader -> request(view, Optional.of(Instant.EPOCH), leader));
        }
        if (runs
                && open.stage() == Stage.KEPT
                && (faults.over() || open.undoes() || chance.happens(0.3))) {
            return Optional.of(
                    key.withoutRequest()
                            .with(open.at(Stage.CONFIRMED, open.timeline(), open.detail())));
        }
        MemberName member =
                chance.happens(0.6)
                        ? open.origin().leader()
                        : new MemberName(chance.oneOf(cluster.nodes()).name());
        return open.undoes() && runs ? Optional.empty() : request(view, Optional.empty(), member);
    }

    private Optional<RestoreState> request(
            ClusterView view, Optional<Instant> target, MemberName member) {
        long number = view.restore().nextNumber(Instant.EPOCH.plusNanos(cluster.world().now()));
        return view.member(member)
                .filter(_ -> !faults.over())
                .map(_ ->
                        view.restore()
                                .with(
                                        new Request(
                                                number,
                                                target,
                                                member,
                                                Phase.CHECKING,
                                                Map.of(),
                                                "")));
    }

    private Optional<RestoreState> afterCheck(ClusterView view, Request request) {
        Map<MemberName, Report> reports = request.reports();
        if (faults.over() || !reports.values().stream().allMatch(Report::ok)) {
            return Optional.of(view.restore().withoutRequest());
        }
        return reports.containsKey(request.member())
                        && reports.keySet().containsAll(view.members().keySet())
                ? Optional.of(view.restore().with(request.at(Phase.PREPARING, "")))
                : Optional.empty();
    }
}
