package io.kumki.ha.lifecycle;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.history.EarlierCopy;
import io.kumki.ha.leader.HandOverRules;
import io.kumki.ha.leader.PromotionRules;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LeaderMemory.StepDown;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Situation;
import io.kumki.ha.sync.SyncLeaveRules;
import java.time.Duration;
import java.util.Optional;

/**
 * The agent is asked to end: the server is stopped cleanly first and leadership given away as soon
 * as no commit can follow. In maintenance mode the server is left alone, and the key too.
 */
public final class ShutdownRules {

    private static final Duration SOON = Duration.ofMillis(100);

    /** etcd may only be slow, for example if it shares a disk with the shutdown checkpoint. */
    private static final Duration RELEASE_WAIT = Duration.ofSeconds(4);

    private ShutdownRules() {}

    public static Optional<Decision> decide(Situation s) {
        if (s.paused()) {
            return Optional.of(
                    exit(s, "shutdown.in-pause", "maintenance mode: the server keeps running"));
        }
        if (s.ongoing().isPresent()) {
            return whileWorking(s);
        }
        if (!s.server().ended()) {
            Optional<String> failure = s.memory().leader().stepDown().flatMap(StepDown::failure);
            if (failure.isPresent()) {
                String why =
                        "the server's stop "
                                + failure.get()
                                + ". The lease isn't renewed any more. Check the disk, or restart the machine";
                return Optional.of(
                        Decision.of(
                                "shutdown.ends",
                                why,
                                s.memory(),
                                new Action.Exit(why, Action.ExitKind.FATAL)));
            }
            Optional<Decision> leaves =
                    SyncLeaveRules.first(s, "the agent was asked to end")
                            .or(() -> SyncLeaveRules.ofLeader(s));
            if (leaves.isPresent()) {
                return leaves;
            }
            return Optional.of(
                    Decision.of(
                            "shutdown.stops-server",
                            "the agent was asked to end",
                            s.memory()
                                    .inLeader(it ->
                                            it.withStepDown(
                                                    Optional.of(StepDown.unasked(s.nowNanos())))),
                            new Action.Start(new Operation.StepDown(s.stopLimit()))));
        }
        if (s.iHoldKey()) {
            return Optional.of(
                    PromotionRules.givesBothKeysBack(
                                    s.withMemory(s.memory().withoutStepDown()),
                                    s.memory()
                                            .leader()
                                            .stepDown()
                                            .flatMap(stop -> endOfWal(s, stop))
                                            .or(() -> endOfUnplannedStop(s)),
                                    "shutdown.gives-up-lead",
                                    "the server is stopped")
                            .atOnce());
        }
        boolean justStopped =
                s.memory()
                        .leader()
                        .stepDown()
                        .flatMap(StepDown::shutdown)
                        .filter(shutdown ->
                                s.since(shutdown.knownNanos()).compareTo(RELEASE_WAIT) < 0)
                        .isPresent();
        if (s.leads() && justStopped) {
            return Optional.of(
                    Decision.of(
                                    "leader.waits-for-etcd",
                                    s.silence() + ", so the leader key isn't released yet",
                                    s.memory())
                            .after(SOON));
        }
        return Optional.of(exit(s, "shutdown.ends", "the server is stopped"));
    }

    /** The control file also shows a clean shutdown that the agent missed. */
    private static Optional<Lsn> endOfWal(Situation s, StepDown stop) {
        return stop.shutdown()
                .map(shutdown -> shutdown.end().required(s.server()))
                .or(s.server()::shutdownCheckpoint);
    }

    /** The server may have been stopped cleanly for another reason, such as a short lease. */
    private static Optional<Lsn> endOfUnplannedStop(Situation s) {
        return s.server()
                .shutdownCheckpoint()
                .filter(_ -> !s.memory().leader().leadLapsed() && EarlierCopy.why(s).isEmpty());
    }

    private static Optional<Decision> whileWorking(Situation s) {
        Operation operation = s.ongoing().orElseThrow().operation();
        if (operation instanceof Operation.StepDown
                || operation instanceof Operation.StopInTime
                || operation instanceof Operation.FenceStop) {
            Optional<Decision> early = HandOverRules.releasesEarly(s);
            return early.or(() ->
                    Optional.of(
                            Decision.of(
                                            "shutdown.waits-for-server",
                                            "the server is stopping",
                                            s.memory())
                                    .after(SOON)));
        }
        return Optional.of(
                Decision.of(
                                "shutdown.ends-operation",
                                "the agent was asked to end while " + operation.title() + " runs",
                                s.memory(),
                                new Action.CancelOperation())
                        .after(SOON));
    }

    private static Decision exit(Situation s, String rule, String reason) {
        return Decision.of(
                rule, reason, s.memory(), new Action.Exit(reason, Action.ExitKind.ASKED_FOR));
    }
}
