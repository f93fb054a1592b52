package io.kumki.agent.sim;

import io.kumki.dcs.cluster.MajorUpgrade;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureState;
import io.kumki.ha.upgrade.UpgradeDisk;
import java.util.Objects;
import java.util.Optional;

/**
 * What an upgrade must keep besides the {@link Invariants}. Those also check that a cancelled one
 * loses nothing.
 */
final class UpgradeInvariants {
    private final Cluster cluster;

    /** All of the old primary's WAL. */
    private final Acknowledged upgraded = new Acknowledged();

    private int upgrades;
    private int undos;

    UpgradeInvariants(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Before etcd applies a point of no return. */
    void changesIdentity(ProcedureState next) {
        MajorUpgrade upgrade = next.upgrade().orElseThrow();
        if (upgrade.unconfirmed()) {
            upgrades++;
            SimServer primary =
                    cluster.leader().flatMap(node -> node.upgrade().source()).orElseThrow();
            cluster.invariants().keepsWhatWasAcknowledged(primary);
            upgraded.clear();
            upgraded.add(primary.branch(), primary.end());
            for (MemberName name : next.run().orElseThrow().reports().keySet()) {
                mustHaveAll(
                        Objects.requireNonNull(cluster.node(name.value()))
                                .upgrade()
                                .source()
                                .orElseThrow());
            }
        } else {
            undos++;
            mustHaveAll(upgrade.reserve().map(name -> cluster.server(name.value())).orElseThrow());
        }
        cluster.invariants().dataReplaced();
    }

    private void mustHaveAll(SimServer data) {
        upgraded.lackedBy(data)
                .ifPresent(commit ->
                        cluster.world()
                                .violate(
                                        "linked data has every commit: "
                                                + data.name()
                                                + " lacks "
                                                + commit));
    }

    void committed(SimServer server) {
        if (upgrades > 0 && !isCurrent(server)) {
            cluster.world().violate("replaced data takes no commits: " + server.name());
        }
    }

    void afterLoss(SimNode node) {
        if (cluster.nodes().stream()
                .map(SimNode::server)
                .noneMatch(data -> data.initialized() && isCurrent(data))) {
            cluster.world()
                    .violate(
                            "the last copy of the cluster's version is never removed: "
                                    + node.name());
        }
    }

    private boolean isCurrent(SimServer data) {
        return cluster.etcd().view().initialize().equals(Optional.of(data.systemIdentifier()));
    }

    /**
     * What is left to do; empty once no procedure runs, and no member keeps files of an upgrade.
     */
    Optional<String> unfinished() {
        return cluster.etcd()
                .view()
                .procedures()
                .active()
                .map(run -> "the procedure doesn't end: " + run)
                .or(() ->
                        cluster.nodes().stream()
                                .filter(node -> !node.upgrade().disk().equals(UpgradeDisk.CLEAN))
                                .findFirst()
                                .map(node -> node.name() + " keeps " + node.upgrade().disk()));
    }

    String summary() {
        return upgrades == 0 ? "" : ", " + upgrades + " upgrades, " + undos + " undos";
    }
}
