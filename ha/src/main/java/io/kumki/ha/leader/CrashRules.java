package io.kumki.ha.leader;

import io.kumki.dcs.cluster.Durations;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.election.Candidates;
import io.kumki.ha.election.CrashLoop;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.keys.SyncKey;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Crashes;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Health;
import io.kumki.ha.model.Health.Cause;
import io.kumki.ha.model.LeaderMemory.StepDown;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.Stall;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Rules for a primary that crashes repeatedly or can't write its WAL. A healthier member takes
 * over. If all have the same trouble, a failover would only move the crashes. The server then stays
 * down until its storage has room, or for a long pause.
 */
public final class CrashRules {

    /** The interval between starts of a server that stays down, in case it was fixed unnoticed. */
    private static final Duration LONG_PAUSE = Duration.ofMinutes(2);

    private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);

    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(30);

    /** After this time a stalled primary is stopped by force, if its standbys have every commit. */
    private static final Duration STALLED_STOP = Duration.ofSeconds(5);

    private CrashRules() {}

    /** The reason to hand leadership to a healthier member. */
    public static Optional<String> trouble(Situation s) {
        Optional<String> cause = storage(s).or(() -> lastError(s));
        return CrashLoop.loop(s)
                .map(loop -> loop + cause.map(text -> ": " + text).orElse(""))
                .or(() -> storage(s));
    }

    /** The storage problem, judged by free space or the server's last log messages. */
    private static Optional<String> storage(Situation s) {
        Health health = s.server().health();
        return health.ended()
                .filter(cause -> cause.kind() != Cause.Kind.OTHER)
                .map(Cause::text)
                .or(health::lacksRoom);
    }

    private static Optional<String> lastError(Situation s) {
        return s.server().health().ended().map(Cause::text);
    }

    /**
     * PostgreSQL restarts its processes after a backend crashes, so the server runs between
     * crashes. It also keeps running with a full volume, or without new sessions. A clean hand-over
     * is tried once for each of these. A server that still can't commit is then stopped by force.
     */
    static Optional<Decision> handsOverWhileUp(Situation s) {
        Crashes crashes = s.memory().leader().crashes();
        // crashes from before the promotion are no reason to stop a server that has run well since
        Optional<String> loop =
                CrashLoop.loop(s)
                        .filter(_ ->
                                s.memory().leader().promotedNanos().stream()
                                        .allMatch(promoted ->
                                                crashes.atNanos().getLast() - promoted > 0));
        Optional<String> stall =
                Stalls.of(s).filter(found -> Stalls.isOverdue(s, found)).map(Stall::described);
        Optional<String> trouble = crashes.handOverTried() ? stall : loop.or(() -> stall);
        List<Member> asked =
                trouble.isEmpty() ? List.of() : OtherMembers.toAsk(s, Optional.empty());
        if (s.paused() || asked.isEmpty()) {
            return Optional.empty();
        }
        if (s.peers().isEmpty()) {
            return Optional.of(
                    Decision.of(
                            loop.isPresent()
                                    ? "crashes.asks-for-successor"
                                    : "recovery.asks-for-successor",
                            trouble.get(),
                            s.memory(),
                            new Action.AskMembers(asked)));
        }
        SortedMap<MemberName, String> refusals = refusals(s, asked);
        boolean streams =
                asked.stream()
                        .filter(member -> !refusals.containsKey(member.name()))
                        .anyMatch(member -> StepDownRules.streamsFromHere(s, member));
        if (!streams) {
            return Optional.empty();
        }
        if (crashes.handOverTried()) {
            return FailedLeaderRules.handOver(s, trouble.get())
                    .map(handOver -> FailedLeaderRules.stopsFirst(s, trouble.get(), handOver));
        }
        return Optional.of(
                Decision.of(
                        loop.isPresent() ? "crashes.stops-primary" : "leader.stops-to-hand-over",
                        trouble.get() + ", and another member can take over",
                        s.memory()
                                .inLeader(it -> it.withCrashes(crashes.withHandOverTried()))
                                .inLeader(it ->
                                        it.withStepDown(
                                                Optional.of(StepDown.unasked(s.nowNanos())))),
                        new Action.Start(new Operation.StepDown(stopLimit(s)))));
    }

    /** Without a new session, no checkpoint can shorten the shutdown. */
    private static Optional<Duration> stopLimit(Situation s) {
        boolean hurries =
                SyncKey.syncActive(s) && Stalls.of(s).filter(Stall::blocksWrites).isPresent();
        return hurries ? s.stopLimit().or(() -> Optional.of(STALLED_STOP)) : s.stopLimit();
    }

    /** Members that can't take over, including those that are unhealthy too. */
    static SortedMap<MemberName, String> refusals(Situation s, List<Member> asked) {
        SortedMap<MemberName, String> refusals =
                Candidates.refusalsWithVotes(s, asked, Optional.empty(), true);
        impaired(s).forEach((name, why) -> refusals.putIfAbsent(name, why));
        return refusals;
    }

    private static SortedMap<MemberName, String> impaired(Situation s) {
        SortedMap<MemberName, String> impaired = new TreeMap<>();
        s.peers()
                .orElse(new TreeMap<>())
                .forEach((name, answer) -> {
                    if (answer instanceof PeerAnswer.Reached reached) {
                        reached.impaired().ifPresent(why -> impaired.put(name, why));
                    }
                });
        return impaired;
    }

    /**
     * Keeps the server down or delays its start, when no healthier member can take over. Empty if
     * it may start.
     */
    public static Optional<Decision> staysDown(Situation s) {
        Optional<String> storage = storage(s);
        Optional<String> loop = CrashLoop.loop(s);
        boolean startsFail = s.memory().rejoin().failedStarts() > 0;
        if (storage.isPresent() && (loop.isPresent() || startsFail) && !roomIsBack(s)) {
            return staysDown(
                    s,
                    "recovery.storage-stays-down",
                    storage.get() + "; the agent starts it again when that is fixed",
                    LONG_PAUSE);
        }
        if (loop.isEmpty()) {
            return Optional.empty();
        }
        if (allAreImpaired(s)) {
            return staysDown(
                    s, "recovery.crash-loop-everywhere-stays-down", loop.get(), LONG_PAUSE);
        }
        int beyond = CrashLoop.recent(s) - s.settings().crashLoop().crashes();
        Duration pause = FIRST_PAUSE.multipliedBy(1L << Math.min(beyond, 10));
        return sinceTrouble(s).compareTo(Durations.shorter(pause, LONGEST_PAUSE)) >= 0
                ? Optional.empty()
                : Optional.of(
                        Decision.of(
                                        "recovery.crash-loop-pauses",
                                        trouble(s).orElseThrow()
                                                + "; no other member can take over, so the agent restarts it after a pause",
                                        s.memory())
                                .after(Duration.ofMillis(500)));
    }

    private static Optional<Decision> staysDown(
            Situation s, String rule, String why, Duration again) {
        return sinceTrouble(s).compareTo(again) >= 0
                ? Optional.empty()
                : Optional.of(
                        Decision.of(
                                        rule,
                                        why + "; no other member is healthier: " + others(s),
                                        s.memory())
                                .needingOperator()
                                .after(Duration.ofSeconds(1)));
    }

    private static String others(Situation s) {
        return OtherMembers.describe(refusals(s, OtherMembers.toAsk(s, Optional.empty())));
    }

    /** Whether a full volume has room again, which outdates PostgreSQL's last error. */
    private static boolean roomIsBack(Situation s) {
        Health health = s.server().health();
        boolean onlyRoom =
                health.ended().filter(cause -> cause.kind() == Cause.Kind.STORAGE).isEmpty();
        return onlyRoom && health.volumes().known() && health.lacksRoom().isEmpty();
    }

    /** Whether all members that were asked are running and unhealthy too. */
    private static boolean allAreImpaired(Situation s) {
        List<Member> asked = OtherMembers.toAsk(s, Optional.empty());
        return !asked.isEmpty()
                && asked.stream().allMatch(member -> impaired(s).containsKey(member.name()));
    }

    private static Duration sinceTrouble(Situation s) {
        List<Long> crashes = s.memory().leader().crashes().atNanos();
        Duration sinceCrash = crashes.isEmpty() ? LONG_PAUSE : s.since(crashes.getLast());
        return s.memory().leader().crashedSinceNanos().isPresent()
                ? Durations.shorter(sinceCrash, s.since(lastStart(s)))
                : sinceCrash;
    }

    /** When the last start failed, or the server was first seen down. */
    private static long lastStart(Situation s) {
        long down = s.memory().leader().crashedSinceNanos().orElseThrow();
        long failed = s.memory().rejoin().failedAtNanos().orElse(down);
        return failed - down > 0 ? failed : down;
    }
}
