package io.kumki.ha.leader;

import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.election.Candidates;
import io.kumki.ha.keys.EtcdRollback;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.keys.Requests;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.Stall;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * An operator requests a failover while the leader's server doesn't work. It hangs, is down, or is
 * slow to start, stop or be promoted, so a clean hand-over isn't possible.
 *
 * <ol>
 *   <li>The candidate must be able to take over.
 *   <li>The server is stopped by force, in place of whatever work is done on it.
 *   <li>The leader key is given away; the request stays, and the candidate takes the key by it.
 * </ol>
 *
 * <p>A clean stop that began for this request continues. A stall or a second request ends it.
 */
public final class ForcedFailoverRules {

    /** A server that answers again within this time hands over cleanly, and loses nothing. */
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    /**
     * Shorter than the 20 s for which {@code POST /failover} waits, so that it reports a refusal.
     */
    private static final Duration CANDIDATE_BUDGET = Duration.ofSeconds(15);

    private ForcedFailoverRules() {}

    public static Optional<Decision> decide(Situation s) {
        FailoverRequest request = s.cluster().failover();
        if (!s.iHoldKey()
                || !s.server().silent() && !hangs(s) && !down(s) && !promotes(s) && !stepsDown(s)
                || !forced(s, request)) {
            return Optional.empty();
        }
        OptionalLong since = downSince(s);
        if (since.isEmpty() || s.since(since.getAsLong()).compareTo(PATIENCE) < 0) {
            return Optional.empty();
        }
        MemberName candidate = request.candidate().orElseThrow();
        List<Member> asked = OtherMembers.toAsk(s, request.candidate());
        String asksFor =
                "a failover to " + candidate + " is requested, and the server " + trouble(s);
        if (!asked.isEmpty() && s.peers().isEmpty()) {
            return Optional.of(
                    Decision.of(
                            "failover.asks-candidate",
                            asksFor,
                            s.memory(),
                            new Action.AskMembers(asked)));
        }
        Optional<Decision> unable = candidateIsUnable(s, request, candidate);
        if (unable.isPresent()) {
            return unable;
        }
        if (promotes(s)) {
            return Optional.of(endsPromotion(s, asksFor));
        }
        return Optional.of(
                stopped(s)
                        ? HandOverRules.givesAway(
                                s.withMemory(s.memory().withoutStepDown()),
                                "failover.hands-over",
                                "a failover to "
                                        + candidate
                                        + " is requested, and the server is stopped",
                                Optional.empty())
                        : Decision.of(
                                        "failover.stops-silent-server",
                                        asksFor + ": stopping it by force",
                                        s.memory().inLeader(it -> it.withCrashedSince(since)),
                                        new Action.Fence())
                                .atOnce());
    }

    /** Once the server is stopped, a single missed answer doesn't cancel the failover. */
    private static Optional<Decision> candidateIsUnable(
            Situation s, FailoverRequest request, MemberName candidate) {
        PeerAnswer answer =
                s.peers()
                        .map(answers -> answers.get(candidate))
                        .orElse(new PeerAnswer.Unreachable("it has no REST address"));
        Duration waited = s.since(s.memory().election().request().orElseThrow().sinceNanos());
        boolean asksAgain =
                !(answer instanceof PeerAnswer.Reached)
                        && stopped(s)
                        && !s.endingAsked()
                        && waited.compareTo(CANDIDATE_BUDGET) < 0;
        return Candidates.refusalByHand(answer)
                .map(why ->
                        asksAgain
                                ? Decision.of(
                                                "failover.waits-for-candidate",
                                                candidate + " can't take over yet: " + why,
                                                s.memory())
                                        .after(OtherMembers.SOON)
                                : Decision.of(
                                        "switchover.refused",
                                        candidate + " can't take over: " + why,
                                        s.memory(),
                                        new Action.ClearRequest(
                                                OptionalLong.of(request.modRevision()))));
    }

    private static boolean stopped(Situation s) {
        return s.server().ended() && s.ongoing().isEmpty();
    }

    private static String trouble(Situation s) {
        if (promotes(s)) {
            return "is still being promoted";
        }
        if (s.server().answer().isEmpty()) {
            return "gives no answer";
        }
        return hangs(s) ? "can't commit" : "hasn't stopped yet";
    }

    /** Whether its storage would keep a clean stop from ending. */
    private static boolean hangs(Situation s) {
        return s.server().health().stall().filter(stall -> !stall.allowsCleanStop()).isPresent();
    }

    /** The server still answers during the checkpoint that begins a clean stop. */
    private static boolean stepsDown(Situation s) {
        return s.ongoing()
                .filter(work -> work.operation() instanceof Operation.StepDown)
                .isPresent();
    }

    /**
     * As after a failed promotion, the member then restores the sync key and gives up leadership.
     */
    private static Decision endsPromotion(Situation s, String why) {
        long until = s.nowNanos() + s.settings().timing().ttl().toNanos();
        return Decision.of(
                        "failover.ends-promotion",
                        why + ": stopping it by force",
                        s.memory().inElection(it -> it.withYieldUntilNanos(OptionalLong.of(until))),
                        new Action.Fence())
                .atOnce();
    }

    private static boolean promotes(Situation s) {
        return !s.server().primary()
                && s.ongoing()
                        .filter(work -> work.operation() instanceof Operation.Promote)
                        .isPresent();
    }

    /** Whether the server is stopped, starting or stopping. Orphaned processes are ended first. */
    private static boolean down(Situation s) {
        return switch (s.server().postmaster()) {
            case STOPPED, KILLED, STARTING, STOPPING -> s.server().control().isPresent();
            case RUNNING, ORPHANED -> false;
        };
    }

    private static boolean forced(Situation s, FailoverRequest request) {
        return request.leader().isEmpty()
                && request.candidate().filter(name -> !name.equals(s.me())).isPresent()
                && !EtcdRollback.isOld(s, request)
                && !Requests.waitsForItsTime(s, request)
                && s.memory()
                        .leader()
                        .stepDown()
                        .filter(work ->
                                work.requestRevision() == request.modRevision() && !hangs(s))
                        .isEmpty()
                && s.ongoing().map(work -> mayBeCutShort(work.operation())).orElse(true);
    }

    /** Work on a leader's server that leaves the data directory intact if it is interrupted. */
    private static boolean mayBeCutShort(Operation operation) {
        return operation instanceof Operation.StartPrimary
                || operation instanceof Operation.StartStandby
                || operation instanceof Operation.Promote
                || operation instanceof Operation.KeepTimeline
                || operation instanceof Operation.Restart
                || operation instanceof Operation.StepDown;
    }

    private static OptionalLong downSince(Situation s) {
        if (hangs(s)) {
            return OptionalLong.of(
                    s.nowNanos() - Stalls.of(s).map(Stall::age).orElse(Duration.ZERO).toNanos());
        }
        return s.memory().leader().crashedSinceNanos().isPresent()
                ? s.memory().leader().crashedSinceNanos()
                : s.ongoing()
                        .map(work -> OptionalLong.of(work.startedNanos()))
                        .orElse(OptionalLong.empty());
    }
}
