package io.kumki.ha.election;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.ClusterStatus.Writer;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SlotNames;
import io.kumki.ha.fencing.FailsafeRules;
import io.kumki.ha.fencing.IdentityRules;
import io.kumki.ha.fencing.LeaseGapRules;
import io.kumki.ha.history.CleanRelease;
import io.kumki.ha.history.TimelineCheck;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.keys.Requests;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer.ControlData;
import io.kumki.ha.model.Situation;
import java.util.List;
import java.util.Optional;

/**
 * A cleanly stopped primary takes the free leader key before it starts, if no member has led since.
 * It then keeps its timeline and its unlogged tables, which a start as a standby would empty.
 */
public final class ResumeRules {

    private ResumeRules() {}

    /** Empty if the stopped server must start as a standby, and win an election. */
    public static Optional<Decision> decide(Situation s, ControlData control) {
        if (!mayLead(s) || !hasEveryCommit(s, control)) {
            return Optional.empty();
        }
        if (s.namesakeLeads()) {
            return IdentityRules.waitsForLease(s);
        }
        if (s.self().unfit().isPresent()) {
            // a required guard needs a moment to start
            return Election.isPatient(s)
                    ? Election.defers(s, "election.unfit", s.self().unfit().get())
                    : Optional.empty();
        }
        // Patroni and earlier releases leave the checkpoint in etcd until after their promotion
        List<Member> others = Election.electorate(s);
        if (s.peers().isEmpty() && !others.isEmpty()) {
            return Optional.of(
                    Election.ask(
                            s,
                            "election.primary-asks",
                            "the leader key is free, and the local server was the last primary",
                            others));
        }
        if (OtherMembers.answers(s).values().stream()
                .anyMatch(answer ->
                        LeaseGapRules.showsLaterLeader(answer, control.timeline()).isPresent())) {
            return Optional.empty();
        }
        Optional<Decision> barred = FailsafeRules.barsLeadership(s, lastLeader(s));
        if (barred.isPresent() && !FailsafeRules.names(s, lastLeader(s))) {
            return Optional.empty();
        }
        return barred.or(() ->
                Optional.of(
                        Election.take(
                                s,
                                "election.primary-takes-key-back",
                                "this primary was stopped cleanly, and no member has led since")));
    }

    private static boolean mayLead(Situation s) {
        return !s.followsRemote()
                && !s.self().tags().nofailover()
                && TimelineCheck.ended(s).isEmpty()
                && Requests.dueRequest(s).isEmpty()
                && s.memory().history().storeTrust().doubt().isEmpty()
                && s.memory().rejoin().failedStarts() == 0;
    }

    private static boolean hasEveryCommit(Situation s, ControlData control) {
        boolean ownsSyncKey =
                !s.cluster().sync().active()
                        || s.cluster().sync().leader().equals(Optional.of(lastLeader(s)));
        return control.isShutDownPrimary()
                && ownsSyncKey
                && control.timeline() >= s.memory().history().timelines().newest()
                && (endsWithRelease(s, control) || isOnlyMember(s, control) || isAdopted(s));
    }

    /** The checkpoint identifies the data, so the member may have a new name. */
    private static boolean endsWithRelease(Situation s, ControlData control) {
        return CleanRelease.leader(s)
                .filter(last -> wrote(last, control))
                .flatMap(Writer::shutdownLsn)
                .equals(Optional.of(control.checkpointLsn()));
    }

    /** Without other members no release is needed, as when etcd was stopped at the same time. */
    private static boolean isOnlyMember(Situation s, ControlData control) {
        ClusterStatus status = s.cluster().status();
        if (!OtherMembers.everKnown(s, false).isEmpty()) {
            return false;
        }
        if (status.equals(ClusterStatus.NONE)) {
            // a server without etcd keeps its configuration over a restart, but not its status
            return s.cluster().config().isPresent();
        }
        return status.retainSlots().equals(List.of(SlotNames.of(s.me())))
                && status.writerIf(s.me()).filter(last -> wrote(last, control)).isPresent()
                && status.leaderLsn().orElse(Lsn.ZERO).compareTo(control.checkpointLsn()) <= 0;
    }

    /** The cluster begins with this data, so no other member can have later commits. */
    public static boolean isAdopted(Situation s) {
        return s.self().newcomer()
                && s.cluster().config().isEmpty()
                && s.cluster().status().equals(ClusterStatus.NONE);
    }

    private static boolean wrote(Writer last, ControlData control) {
        return last.systemIdentifier().equals(control.systemIdentifier())
                && last.timeline() == control.timeline();
    }

    private static MemberName lastLeader(Situation s) {
        return CleanRelease.leader(s).map(Writer::name).orElse(s.me());
    }
}
