package io.kumki.ha;

import io.kumki.ha.history.Comparison;
import io.kumki.ha.model.Divergence;
import io.kumki.ha.model.LeaderMemory.StepDown;
import io.kumki.ha.model.LifecycleMemory.BootstrapStage;
import io.kumki.ha.model.LifecycleMemory.FailedWork;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.OperationOutcome;
import io.kumki.ha.model.Rejoin;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.ha.model.Upstream;
import io.kumki.ha.standby.RejoinRules;
import io.kumki.ha.standby.Repair;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/** What a member remembers of an operation that ended. */
public final class AfterOperation {

    /** First pause before a failed step is tried again; it doubles up to {@link #LONGEST_PAUSE}. */
    private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);

    /** Failed crash recoveries in single-user mode before the next rejoin step. */
    private static final int RECOVERY_TRIES = 3;

    static final Duration LONGEST_PAUSE = Duration.ofSeconds(30);

    /** The pause after copying slots, so that a standby isn't restarted for each slot. */
    private static final Duration NEXT_SLOTS = Duration.ofSeconds(30);

    /** The pause after a failed copy of slots, because each try costs a restart. */
    private static final Duration SLOTS_AGAIN = Duration.ofMinutes(1);

    /** The pause after a postponed copy of slots, which stopped nothing. */
    private static final Duration SLOTS_SOON = Duration.ofSeconds(5);

    private static final Duration RELOAD_AGAIN = Duration.ofSeconds(5);

    private AfterOperation() {}

    /**
     * @param ttl how long a member leaves leadership to others after a promotion that failed
     */
    public static Memory of(
            Memory memory,
            Situation.Ongoing ended,
            OperationOutcome outcome,
            Duration ttl,
            long nowNanos) {
        return after(
                        memory.inLeader(it -> it.withShutdown(ended.shutdown(), nowNanos)),
                        ended,
                        outcome,
                        ttl,
                        nowNanos)
                .inLifecycle(it ->
                        it.withFailedWork(
                                failedWork(
                                        memory.lifecycle().failedWork(),
                                        ended.operation(),
                                        outcome)));
    }

    private static Optional<FailedWork> failedWork(
            Optional<FailedWork> before, Operation operation, OperationOutcome outcome) {
        if (outcome instanceof OperationOutcome.Done) {
            return Optional.empty();
        }
        if (!(outcome instanceof OperationOutcome.Failed)) {
            return before;
        }
        if (operation instanceof Operation.Restart) {
            return Optional.of(FailedWork.RESTART);
        }
        return operation.demotes() ? Optional.of(FailedWork.STOP) : before;
    }

    private static Memory after(
            Memory memory,
            Situation.Ongoing ended,
            OperationOutcome outcome,
            Duration ttl,
            long nowNanos) {
        boolean done = outcome instanceof OperationOutcome.Done;
        Rejoin rejoin = memory.rejoin();
        return switch (ended.operation()) {
            case Operation.Bootstrap() ->
                    memory.inLifecycle(it ->
                            it.withBootstrap(
                                    done
                                            ? new BootstrapStage.Created()
                                            : new BootstrapStage.Failed(outcome.text())));
            case Operation.CloneRemote _ ->
                    memory.inLifecycle(it ->
                            it.withBootstrap(
                                    done || outcome instanceof OperationOutcome.StillStarting
                                            ? new BootstrapStage.Ready()
                                            : new BootstrapStage.Failed(outcome.text())));
            case Operation.FinishBootstrap() ->
                    memory.inLifecycle(it ->
                            it.withBootstrap(
                                    done
                                            ? new BootstrapStage.Ready()
                                            : new BootstrapStage.Failed(outcome.text())));
            case Operation.DiscardBootstrap() ->
                    // the remains of an earlier agent's bootstrap are no reason to exit
                    memory.lifecycle().bootstrap() instanceof BootstrapStage.Failed(var reason)
                            ? memory.inLifecycle(it ->
                                    it.withBootstrap(
                                            new BootstrapStage.Discarded(
                                                    done
                                                            ? reason
                                                            : reason + "; " + outcome.text())))
                            : memory.withRejoin(
                                    rejoin.withRetryAtNanos(
                                            done
                                                    ? OptionalLong.empty()
                                                    : OptionalLong.of(
                                                            nowNanos + LONGEST_PAUSE.toNanos())));
            case Operation.Clone _ -> {
                int failures = done ? 0 : rejoin.cloneFailures() + 1;
                Memory known =
                        memory.withRejoin(rejoin.withClone(failures, retry(failures, nowNanos)));
                yield done ? known : known.inHistory(it -> it.withLineage(Optional.empty()));
            }
            case Operation.StartPrimary _, Operation.RecoverBackup(), Operation.StartStandby _ ->
                    memory.withRejoin(started(rejoin, outcome, nowNanos));
            case Operation.Promote() ->
                    done
                            ? memory.inElection(it -> it.withYieldUntilNanos(OptionalLong.empty()))
                                    // after a major upgrade, the timeline's number may have been
                                    // used before
                                    .inLeader(it ->
                                            it.withPromotedNanos(OptionalLong.of(nowNanos))
                                                    .withCheckpointedTimeline(0))
                            : promotionFailed(memory, outcome, ttl, nowNanos);
            case Operation.StepDown _ ->
                    memory.inLeader(it ->
                            it.withStepDown(
                                    memory.leader()
                                            .stepDown()
                                            .map(stepDown -> steppedDown(stepDown, outcome))));
            case Operation.Assess assess ->
                    outcome instanceof OperationOutcome.Assessed(Divergence divergence)
                            ? memory.withRejoin(assessed(rejoin, assess, divergence, nowNanos))
                            : memory.withRejoin(
                                    assessed(
                                            rejoin,
                                            assess,
                                            new Divergence.Unknown(outcome.text()),
                                            nowNanos));
            case Operation.WeighCopy(Upstream leader, int timeline) ->
                    memory.withRejoin(
                            rejoin.withWeighedWith(
                                            Optional.of(
                                                    new Rejoin.VerdictLeader(
                                                            leader.member(), timeline)))
                                    .withCopyIsQuicker(
                                            outcome instanceof OperationOutcome.Weighed weighed
                                                    && weighed.copies()));
            case Operation.Rewind _ -> {
                Memory known = memory.withRejoin(rewound(rejoin, outcome, nowNanos));
                yield done ? known : known.inHistory(it -> it.withLineage(Optional.empty()));
            }
            case Operation.SingleUserRecovery() ->
                    memory.withRejoin(recovered(rejoin, done, nowNanos));
            // PostgreSQL may take long to reconnect, and isn't reloaded in every turn meanwhile
            case Operation.Follow(StandbyTarget target)
                    when target.equals(StandbyTarget.WITHOUT_CONFIRMING) ->
                    memory.inElection(it ->
                            it.withVoteRetryAtNanos(
                                    OptionalLong.of(nowNanos + RELOAD_AGAIN.toNanos())));
            case Operation.Follow(StandbyTarget target)
                    when target.equals(StandbyTarget.DETACHED) ->
                    memory.inStandby(it -> it.withDetached(true));
            case Operation.Follow _ ->
                    memory.withRejoin(
                                    (done ? rejoin.waitingAgain(nowNanos) : rejoin)
                                            .withRetryAtNanos(retry(done ? 0 : 1, nowNanos)))
                            .inStandby(it -> it.withDetached(false));
            case Operation.Restart(Duration limit) ->
                    outcome instanceof OperationOutcome.StillStarting
                            ? memory.inLeader(it ->
                                            it.withCrashedSince(
                                                    OptionalLong.of(nowNanos - limit.toNanos())))
                                    .inLeader(it -> it.withStartLimit(Optional.of(limit)))
                            : memory.withRejoin(done ? rejoin.waitingAgain(nowNanos) : rejoin);
            case Operation.DemoteCluster(), Operation.StopInTime _, Operation.FenceStop() -> memory;
            case Operation.KeepTimeline _ ->
                    outcome instanceof OperationOutcome.Failed
                            ? promotionFailed(memory, outcome, ttl, nowNanos)
                            : memory.inLeader(it -> it.withArchiveChecked(done));
            case Operation.CopySlots _ ->
                    memory.inSlots(it ->
                            it.withCopyAgainNanos(
                                    OptionalLong.of(
                                            nowNanos + slotsAgain(outcome, done).toNanos())));
        };
    }

    /** One that was cancelled, or came too late for its lease, says nothing about the server. */
    private static Memory promotionFailed(
            Memory memory, OperationOutcome outcome, Duration ttl, long nowNanos) {
        Memory yielding =
                memory.inElection(
                        it -> it.withYieldUntilNanos(OptionalLong.of(nowNanos + ttl.toNanos())));
        return outcome instanceof OperationOutcome.Failed(String reason)
                ? yielding.inLeader(it ->
                        it.withPromotions(
                                memory.leader().promotions().failedOnce(reason, nowNanos)))
                : yielding;
    }

    private static Duration slotsAgain(OperationOutcome outcome, boolean done) {
        if (outcome instanceof OperationOutcome.Postponed) {
            return SLOTS_SOON;
        }
        return done ? NEXT_SLOTS : SLOTS_AGAIN;
    }

    private static StepDown steppedDown(StepDown stepDown, OperationOutcome outcome) {
        return outcome instanceof OperationOutcome.Done
                ? stepDown
                : stepDown.withFailure(Optional.of(outcome.text()));
    }

    private static Rejoin started(Rejoin rejoin, OperationOutcome outcome, long nowNanos) {
        if (outcome instanceof OperationOutcome.StillStarting) {
            return rejoin;
        }
        int failures = outcome instanceof OperationOutcome.Done ? 0 : rejoin.failedStarts() + 1;
        return (rejoin.rewound() && failures == 0 ? rejoin.waitingAgain(nowNanos) : rejoin)
                .withStart(failures, retry(failures, nowNanos))
                .withFailedAtNanos(
                        failures == 0 ? OptionalLong.empty() : OptionalLong.of(nowNanos));
    }

    /**
     * Only a real failure counts, because it may lead to a clone that replaces the data. An
     * unreachable source or a cancellation doesn't count.
     */
    private static Rejoin rewound(Rejoin rejoin, OperationOutcome outcome, long nowNanos) {
        boolean done = outcome instanceof OperationOutcome.Done;
        boolean untried =
                outcome instanceof OperationOutcome.Postponed
                        || outcome instanceof OperationOutcome.Cancelled;
        if (untried) {
            return rejoin.withRetryAtNanos(retry(1, nowNanos));
        }
        // one that "succeeded" counts until the server streams: it may have changed nothing
        int failures = rejoin.rewindFailures() + (done ? 1 : RejoinRules.REWIND_TRIES);
        Rejoin known = rejoin.withRewind(failures, done, retry(done ? 0 : 1, nowNanos));
        return done
                ? known
                : known.repeatingRewindAt(nowNanos + Repair.pauseAfter(failures).toNanos());
    }

    /** A recovery that failed is tried a few times before it counts as impossible. */
    private static Rejoin recovered(Rejoin rejoin, boolean done, long nowNanos) {
        if (done) {
            return rejoin.withSingleUserTried();
        }
        int failures = rejoin.failedStarts() + 1;
        Rejoin failed = rejoin.withStart(failures, retry(failures, nowNanos));
        return failures < RECOVERY_TRIES ? failed : failed.withSingleUserTried();
    }

    private static Rejoin assessed(
            Rejoin rejoin, Operation.Assess assess, Divergence divergence, long nowNanos) {
        Divergence counted =
                divergence instanceof Divergence.Unknown unknown
                        ? rejoin.verdict().map(unknown::after).orElse(unknown)
                        : divergence;
        Rejoin known =
                rejoin.withVerdict(
                        counted,
                        new Rejoin.VerdictLeader(
                                assess.leader().member(),
                                assess.leaderTimeline(),
                                assess.leader().remoteAddress().orElse("")));
        boolean remote = assess.leader().member().isEmpty();
        if (Comparison.isMatch(counted) || remote && !(counted instanceof Divergence.Diverged)) {
            // compare again later: WAL may be removed or archived, and a remote may fail over
            return known.withCompareAtNanos(OptionalLong.of(nowNanos + LONGEST_PAUSE.toNanos()));
        }
        return counted instanceof Divergence.Unknown(String _, int times, _)
                ? known.withRetryAtNanos(retry(times, nowNanos))
                : known;
    }

    private static OptionalLong retry(int failures, long nowNanos) {
        if (failures == 0) {
            return OptionalLong.empty();
        }
        long pause = FIRST_PAUSE.toNanos() << Math.min(failures - 1, 10);
        return OptionalLong.of(nowNanos + Math.min(pause, LONGEST_PAUSE.toNanos()));
    }
}
