package io.kumki.ha.fencing;

import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LifecycleMemory;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.Optional;

/**
 * Keeps out data of another cluster (by its system identifier) and a second node with the same name
 * (by its lease).
 */
public final class IdentityRules {

    public static final String NAMESAKE =
            "the leader key names this member, but an agent on another machine holds its lease";

    private static final Duration SOON = Duration.ofMillis(200);

    private IdentityRules() {}

    public static Optional<Decision> leavesForeignCluster(Situation s) {
        Optional<String> cluster = s.cluster().systemIdentifier();
        Optional<String> own = s.server().control().map(LocalServer.ControlData::systemIdentifier);
        if (cluster.isEmpty()
                || own.isEmpty()
                || cluster.equals(own)
                || s.cluster().hasReplaced(own.get())
                || s.etcdSilent()) {
            return Optional.empty();
        }
        String reason =
                "the data directory's system identifier is "
                        + own.get()
                        + ", the cluster's is "
                        + cluster.get()
                        + ": it belongs to another cluster; nothing was touched. Point this member to an empty data directory,"
                        + " or remove the cluster from etcd if it is stale";
        if (s.iHoldKey()) {
            return Optional.of(
                    Decision.of(
                                    "identity.foreign-data-gives-up-lead",
                                    reason,
                                    s.memory(),
                                    new Action.ReleaseLeadership(Optional.empty()))
                            .atOnce());
        }
        return Optional.of(
                s.paused()
                        ? Decision.of("identity.foreign-data-in-pause", reason, s.memory())
                        : Decision.of(
                                "identity.foreign-data",
                                reason,
                                s.memory(),
                                new Action.Exit(reason, Action.ExitKind.FATAL)));
    }

    /**
     * If etcd has no cluster but the data directory has one, the last primary registers it. So does
     * any member that saw etcd lose it.
     */
    public static Optional<Decision> recordsMissingIdentifier(Situation s) {
        if (s.cluster().systemIdentifier().isPresent()
                || s.server().control().isEmpty()
                || s.ongoing().isPresent()
                || s.paused()
                || s.endingAsked()
                || !(s.memory().lifecycle().bootstrap()
                        instanceof LifecycleMemory.BootstrapStage.None)
                || s.otherLeads()) {
            return Optional.empty();
        }
        LocalServer.ControlData control = s.server().control().get();
        if (control.restored() && s.cluster().initialize().isEmpty()) {
            return leadsWithBackup(s);
        }
        boolean wasStandby =
                s.server().answer().isPresent() ? s.server().standby() : control.standbySignal();
        // a standby cluster has nothing but standbys
        boolean ofStandbyCluster = s.followsRemote() && s.cluster().initialize().isEmpty();
        if (wasStandby && !s.iHoldKey() && !ofStandbyCluster) {
            if (s.cluster().initialize().isPresent()) {
                return Optional.of(
                        Decision.of(
                                "identity.standby-waits-for-primary",
                                "a member is creating a cluster, and this data directory is a standby's. If no member is creating one, remove the key \"initialize\"",
                                s.memory()));
            }
            // any other standby may be left over from a cluster that an operator removed
            if (!control.demoted() && s.memory().history().storeTrust().doubt().isEmpty()) {
                return Optional.empty();
            }
        }
        if (s.cluster().initialize().isPresent()) {
            // started for an election it would be a standby, which waits for its primary
            boolean waits =
                    !s.iHoldKey() && s.server().postmaster() == LocalServer.Postmaster.STOPPED;
            return waits
                    ? Optional.of(
                            Decision.of(
                                    "identity.waits-for-creation",
                                    "a member is creating another cluster, but this data directory is a primary's: if"
                                            + " no member is creating one, remove the key \"initialize\", and this data is"
                                            + " used",
                                    s.memory()))
                    : Optional.empty();
        }
        return Optional.of(
                Decision.of(
                                "identity.introduces-cluster",
                                "no cluster is registered; this data directory's identifier is "
                                        + control.systemIdentifier(),
                                s.memory(),
                                new Action.RecordIdentifier(control.systemIdentifier(), true))
                        .atOnce());
    }

    /**
     * The cluster starts again from a backup. The leader key comes first, so that no member with
     * other data begins it at the same time.
     */
    private static Optional<Decision> leadsWithBackup(Situation s) {
        return s.vacant() && s.server().postmaster() == LocalServer.Postmaster.STOPPED
                ? Optional.of(
                        Decision.of(
                                        "identity.restored-backup-leads",
                                        "no cluster is registered, and the data directory is a restored backup"
                                                + " (recovery.signal)",
                                        s.memory(),
                                        new Action.AcquireLeadership())
                                .atOnce())
                : Optional.empty();
    }

    /** Of two nodes with one name, the later one exits before it does any harm. */
    public static Optional<Decision> leavesNameToAnother(Situation s) {
        if (s.self().namesake().isEmpty()) {
            return Optional.empty();
        }
        String reason =
                "another agent has the name "
                        + s.me()
                        + " ("
                        + s.self().namesake().get()
                        + "): give this node another name, or stop the other one";
        boolean down =
                s.server().postmaster() == LocalServer.Postmaster.STOPPED && s.ongoing().isEmpty();
        if (s.paused() || down) {
            return Optional.of(
                    Decision.of(
                            "identity.name-taken",
                            reason,
                            s.memory(),
                            new Action.Exit(reason, Action.ExitKind.FATAL)));
        }
        return Optional.of(
                FencingRules.fencing(s)
                        ? Decision.of("identity.name-taken-stops", reason, s.memory()).after(SOON)
                        : Decision.of(
                                        "identity.name-taken-stops",
                                        reason,
                                        s.memory().withoutStepDown(),
                                        new Action.Fence())
                                .atOnce());
    }

    /** Waits until the key expires, or the other agent proves to be running. */
    public static Optional<Decision> waitsForLease(Situation s) {
        return s.namesakeLeads()
                ? Optional.of(
                        Decision.of(
                                "identity.waits-for-lease",
                                NAMESAKE + "; waiting until that lease ends",
                                s.memory()))
                : Optional.empty();
    }
}
