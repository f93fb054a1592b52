package io.kumki.ha.election;

import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.ha.keys.Requests;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Cancels a switchover in maintenance mode if its leader fails before it hands over. The candidate
 * may lack commits, and without the request no member would be promoted.
 */
public final class BrokenSwitchover {

    private BrokenSwitchover() {}

    /** The leader's server is down, and wasn't shut down cleanly or has lost its data. */
    public static Optional<Decision> onLeader(Situation s) {
        boolean asked =
                s.paused()
                        && !s.followsRemote()
                        && !s.otherLeads()
                        && Requests.askedToStepDown(s).filter(s.me()::equals).isPresent();
        if (!asked || s.server().postmaster() != LocalServer.Postmaster.STOPPED) {
            return Optional.empty();
        }
        // HandOverRules has its own answer to a stop that was cut short
        boolean handsOver =
                s.memory().leader().stepDown().isPresent()
                        || s.memory().election().yieldUntilNanos().isPresent();
        boolean planned =
                s.server()
                        .control()
                        .filter(control ->
                                handsOver || control.state() == LocalServer.ClusterState.SHUT_DOWN)
                        .isPresent();
        return planned
                ? Optional.empty()
                : Optional.of(
                        cancels(
                                        s,
                                        "pause.crash-cancels-switchover",
                                        "the server failed, so the switchover is cancelled. Start"
                                                + " the server again, or fail over by hand")
                                .atOnce());
    }

    /**
     * A leader that hands over keeps its member key. Without that key its lease has ended, and its
     * server may even be running.
     */
    static Optional<Decision> onCandidate(Situation s, FailoverRequest request) {
        return request.leader()
                .filter(leader ->
                        s.paused() && !s.followsRemote() && s.cluster().member(leader).isEmpty())
                .map(leader ->
                        cancels(
                                s,
                                "election.cancels-switchover",
                                leader
                                        + " is gone and may have more commits, so the switchover is"
                                        + " cancelled. Start its agent, or stop its server and fail"
                                        + " over by hand"));
    }

    private static Decision cancels(Situation s, String rule, String reason) {
        OptionalLong revision = OptionalLong.of(s.cluster().failover().modRevision());
        return Decision.of(rule, reason, s.memory(), new Action.ClearRequest(revision))
                .needingOperator();
    }
}
