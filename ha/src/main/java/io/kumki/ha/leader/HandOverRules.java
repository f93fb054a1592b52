package io.kumki.ha.leader;

import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.ha.election.Candidates;
import io.kumki.ha.fencing.LeaseGapRules;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.keys.SyncKey;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LeaderMemory.StepDown;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Situation;
import io.kumki.ha.sync.StrictGate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;

/**
 * The second half of a planned hand-over. The leader releases the key once a member has the last
 * WAL record. If none gets it, the leader starts its primary again.
 */
public final class HandOverRules {

    /**
     * How long a stopped leader waits for a member that has everything before it takes leadership
     * back.
     */
    private static final Duration HAND_OVER_BUDGET = Duration.ofSeconds(5);

    private static final Duration SOON = Duration.ofMillis(50);

    private HandOverRules() {}

    /**
     * While the server waits for its senders, no commit can follow. So the key is released as soon
     * as a member has all WAL. That doesn't hold if an operator has started the server again.
     */
    public static Optional<Decision> releasesEarly(Situation s) {
        return s.memory()
                .leader()
                .stepDown()
                .filter(stepDown -> s.iHoldKey() && stepDown.shutdown().isPresent())
                .filter(stepDown -> !ranAgain(s, stepDown))
                .flatMap(stepDown -> handOver(s, stepDown));
    }

    private static boolean ranAgain(Situation s, StepDown stepDown) {
        return stepDown.shutdown()
                .filter(shutdown -> !shutdown.end().isLatest(s.server()))
                .isPresent();
    }

    /** The server is stopped for a planned hand-over. */
    public static Optional<Decision> handsOver(Situation s) {
        if (!s.iHoldKey() || s.memory().leader().stepDown().isEmpty() || s.ongoing().isPresent()) {
            return Optional.empty();
        }
        StepDown stepDown = s.memory().leader().stepDown().get();
        if (s.followsRemote()) {
            return Optional.of(
                    Decision.of(
                                    "standby-leader.drops-hand-over",
                                    "standby_cluster was configured meanwhile, so this server doesn't become the primary again",
                                    s.memory().withoutStepDown(),
                                    clearOwn(stepDown))
                            .atOnce());
        }
        boolean stopped = s.server().postmaster() == LocalServer.Postmaster.STOPPED;
        if (!stopped || ranAgain(s, stepDown) || stepDown.failure().isPresent()) {
            return Optional.of(
                    Decision.of(
                                    "switchover.stop-failed",
                                    stepDown.failure().orElse("the server was started again"),
                                    s.memory().withoutStepDown(),
                                    clearOwn(stepDown))
                            .atOnce());
        }
        if (stepDown.shutdown().isEmpty()) {
            // for example, an operator stopped it first
            boolean clean =
                    s.server()
                            .control()
                            .filter(control ->
                                    control.state() == LocalServer.ClusterState.SHUT_DOWN)
                            .isPresent();
            return Optional.of(
                    clean
                            ? takeBack(
                                    s,
                                    stepDown,
                                    "the agent missed the server's shutdown, so the end of its WAL is unknown")
                            : toSynchronous(s, stepDown, "the server did not shut down cleanly"));
        }
        return handOver(s, stepDown);
    }

    /**
     * No member is known to have the end of the WAL. Only a synchronous standby may take over,
     * because it has every acknowledged commit. In a quorum no single standby is sure to, so the
     * members vote even if a candidate was named.
     */
    private static Decision toSynchronous(Situation s, StepDown stepDown, String why) {
        SyncState sync = s.cluster().sync();
        boolean votes = sync.syncQuorum() > 0;
        boolean confirmed =
                SyncKey.syncActive(s) && sync.leader().filter(s.me()::equals).isPresent();
        List<Member> asked =
                OtherMembers.toAsk(s, votes ? Optional.empty() : stepDown.candidate()).stream()
                        .filter(member -> sync.namesStandby(member.name()))
                        .toList();
        if (!confirmed || asked.isEmpty()) {
            return takeBack(s, stepDown, why);
        }
        if (s.peers().isEmpty()) {
            return Decision.of(
                    "switchover.asks-synchronous",
                    why + ": only a synchronous standby may take over",
                    s.memory(),
                    new Action.AskMembers(asked));
        }
        SortedMap<MemberName, String> refusals =
                Candidates.refusals(s, asked, Optional.empty(), true);
        if (asked.size() - refusals.size() <= sync.syncQuorum()) {
            return takeBack(s, stepDown, why + "; " + OtherMembers.describe(refusals));
        }
        Decision gives =
                givesAway(
                        s.withMemory(s.memory().withoutStepDown()),
                        "switchover.hands-over-unclean",
                        why + ", and synchronous standbys have every acknowledged commit",
                        Optional.empty());
        List<Action> actions = new ArrayList<>(gives.actions());
        if (votes) {
            actions.addFirst(clearOwn(stepDown));
        }
        return new Decision(gives.rule(), gives.reason(), actions, gives.memory(), gives.next());
    }

    private static Optional<Decision> handOver(Situation s, StepDown stepDown) {
        StepDown.Shutdown shutdown = stepDown.shutdown().orElseThrow();
        Lsn last = shutdown.end().lastLsn();
        List<Member> asked = OtherMembers.toAsk(s, stepDown.candidate());
        if (!asked.isEmpty() && s.peers().isEmpty()) {
            return Optional.of(
                    Decision.of(
                            "switchover.asks-for-last-record",
                            "no commit can follow " + last,
                            s.memory(),
                            new Action.AskMembers(asked)));
        }
        FailoverRequest request = s.cluster().failover();
        boolean onlySync = !request.present() || request.leader().isPresent();
        SortedMap<MemberName, String> refusals =
                refusals(s, asked, stepDown.candidate(), Optional.of(last), onlySync);
        if (refusals.size() < asked.size()) {
            return Optional.of(
                    givesAway(
                            s.withMemory(s.memory().withoutStepDown()),
                            "switchover.hands-over",
                            "a member has everything up to " + last,
                            Optional.of(last)));
        }
        boolean stopped = s.server().postmaster() == LocalServer.Postmaster.STOPPED;
        boolean ending = s.endingAsked();
        if (stopped && !ending && s.since(shutdown.knownNanos()).compareTo(HAND_OVER_BUDGET) > 0) {
            String why = OtherMembers.describe(refusals);
            // a server that was stopped for its trouble would only have that trouble again
            return Optional.of(
                    stepDown.requested()
                            ? takeBack(s, stepDown, why)
                            : toSynchronous(
                                    s,
                                    stepDown,
                                    "no member has the last WAL record (" + why + ")"));
        }
        return ending
                ? Optional.empty()
                : Optional.of(
                        Decision.of(
                                        "switchover.waits-for-last-record",
                                        OtherMembers.describe(refusals),
                                        s.memory())
                                .after(SOON));
    }

    static SortedMap<MemberName, String> refusals(
            Situation s,
            List<Member> asked,
            Optional<MemberName> candidate,
            Optional<Lsn> required,
            boolean onlySync) {
        return candidate.isPresent()
                ? Candidates.refusals(s, asked, required, onlySync)
                : Candidates.refusalsWithVotes(s, asked, required, onlySync);
    }

    private static Decision takeBack(Situation s, StepDown stepDown, String why) {
        List<Action> actions = new ArrayList<>();
        if (stepDown.requested()) {
            actions.add(clearOwn(stepDown));
        }
        // after an absence, RecoveryRules asks the others first
        boolean starts = !LeaseGapRules.happened(s);
        if (starts) {
            actions.addAll(
                    StrictGate.start(
                            s, new Operation.StartPrimary(s.settings().primaryStartTimeout())));
        }
        return new Decision(
                "switchover.takes-lead-back",
                why,
                actions,
                s.memory().withoutStepDown(),
                starts ? new Decision.Next.LoopWait() : new Decision.Next.AtOnce());
    }

    private static Action clearOwn(StepDown stepDown) {
        return new Action.ClearRequest(OptionalLong.of(stepDown.requestRevision()));
    }

    /**
     * Gives the key up and leaves it alone for a while, so that another member takes it.
     *
     * @param last the end of the local WAL if the server was stopped cleanly for it
     */
    static Decision givesAway(Situation s, String rule, String why, Optional<Lsn> last) {
        OptionalLong until = OptionalLong.of(s.nowNanos() + HAND_OVER_BUDGET.toNanos());
        return Decision.of(
                        rule,
                        why,
                        s.memory()
                                .inElection(it ->
                                        it.withYieldUntilNanos(until)
                                                .withHandOverUntilNanos(
                                                        last.isPresent()
                                                                ? until
                                                                : OptionalLong.empty())),
                        new Action.ReleaseLeadership(last))
                .atOnce();
    }
}
