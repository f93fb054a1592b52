package io.kumki.ha.sync;

import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.ha.keys.EtcdRollback;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.SyncSetting;
import io.kumki.ha.model.LocalServer.SyncSetting.Checkpointer;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.SyncMemory;
import io.kumki.ha.model.SyncProof;
import io.kumki.ha.model.SyncSilence;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedSet;

/**
 * The leader's next step in synchronous replication. Each turn takes one, based on what etcd and
 * the server report. {@link SyncSteps} determines which steps are safe.
 */
public final class SyncPlan {

    /** The interval between checks during a change. WAL senders have reloaded by then. */
    private static final Duration AGAIN = Duration.ofMillis(200);

    /**
     * No event shows that a standby has begun to stream, so a leader without one looks this often.
     */
    private static final Duration UNTIL_STREAMING = Duration.ofSeconds(1);

    /** For a step that takes milliseconds, and needs no pause for its proof. */
    private static final Duration QUICKLY = Duration.ofMillis(50);

    /**
     * After a restart, commits wait this long for the standbys to reconnect. Without an agent's
     * help, a WAL receiver tries every 5 s.
     */
    private static final Duration RETURN = Duration.ofSeconds(6);

    private SyncPlan() {}

    /**
     * @param memory updated with this observation
     * @param action the next step
     * @param again when to check again if more steps follow
     */
    public record Next(Memory memory, Optional<Action> action, Optional<Duration> again) {}

    public static Next next(Situation s, Answer.Primary primary) {
        Next next = step(s, primary);
        // the checkpointer may read the empty value, even if no observation shows it
        return next.action().equals(Optional.of(new Action.SetSyncNames(Optional.of(""))))
                ? new Next(
                        next.memory().inSync(SyncMemory::withSyncNamesUnknown),
                        next.action(),
                        next.again())
                : next;
    }

    private static Next step(Situation s, Answer.Primary primary) {
        if (s.synchronousMode() == SynchronousMode.OFF) {
            return off(s);
        }
        SyncDemand inForce = SyncStandbys.inForce(s, primary);
        SyncProof proof = SyncProver.look(s.memory().sync().progress().proof(), inForce, primary);
        SyncSilence silence = s.memory().sync().progress().silence().look(primary, s.nowNanos());
        SyncState stored = s.cluster().sync();
        OptionalLong unanswered = s.memory().sync().progress().unanswered();
        boolean inFlight = unanswered.equals(OptionalLong.of(stored.modRevision()));
        Memory memory =
                s.memory()
                        .inSync(it ->
                                it.withProgress(
                                        new SyncMemory.Sync(
                                                Optional.of(proof),
                                                false,
                                                silence,
                                                inFlight ? unanswered : OptionalLong.empty())));
        boolean others = !stored.leader().filter(s.me()::equals).isPresent();
        if (!SyncTakeover.mayClaim(s)) { // the leader key is given up
            return new Next(memory, Optional.empty(), Optional.of(AGAIN));
        }
        if (others || EtcdRollback.commitsInDoubt(s)) {
            return new Next(memory, Optional.of(claim(s)), Optional.of(AGAIN));
        }
        return toWanted(s.withMemory(memory), primary, inForce, justBegan(s, proof));
    }

    /** Whether this observation has set the baseline, which the standbys reach in a moment. */
    private static boolean justBegan(Situation s, SyncProof proof) {
        return proof.baseline().isPresent()
                && !s.memory()
                        .sync()
                        .progress()
                        .proof()
                        .flatMap(SyncProof::baseline)
                        .equals(proof.baseline());
    }

    private static Next toWanted(
            Situation s, Answer.Primary primary, SyncDemand inForce, boolean newBaseline) {
        Memory memory = s.memory();
        SyncState stored = s.cluster().sync();
        SyncSteps.Key current =
                SyncSteps.Key.of(stored.syncQuorum(), SyncDemand.texts(stored.standbys()));
        if (SyncSteps.backs(inForce, current) && awaitsReturn(s, primary, inForce)) {
            return new Next(
                    memory,
                    Optional.empty(),
                    Optional.of(FirstStandby.isAwaited(s) ? QUICKLY : AGAIN));
        }
        boolean inFlight = memory.sync().progress().unanswered().isPresent();
        SyncDemand chosen = SyncChoice.wanted(s, primary);
        SyncDemand wanted =
                chosen.wildcard()
                        ? LostStandbys.kept(s, primary, chosen.kind()).orElse(chosen)
                        : chosen;
        SyncSteps.Step step =
                SyncSteps.next(
                        current,
                        inForce,
                        memory.sync().progress().proof().orElseThrow().settled(),
                        wanted,
                        kept -> namesRemote(s, kept) || !namesRemote(s, wanted.names()));
        if (inFlight && step instanceof SyncSteps.Step.Demand) {
            // only one of the two writes can succeed, and the next read shows which
            return new Next(
                    memory,
                    Optional.of(write(s, stored.syncQuorum(), stored.standbys())),
                    Optional.of(AGAIN));
        }
        return switch (step) {
            case SyncSteps.Step.WriteKey(var key) ->
                    new Next(
                            memory,
                            Optional.of(write(s, key.quorum(), members(s, key.standbys()))),
                            Optional.of(AGAIN));
            case SyncSteps.Step.Demand(var demand) ->
                    new Next(
                            memory,
                            Optional.of(
                                    new Action.SetSyncNames(
                                            Optional.of(SyncStandbys.setting(s, demand)))),
                            Optional.of(QUICKLY));
            case SyncSteps.Step.Settle() ->
                    new Next(
                            memory,
                            asWritten(primary, primary.info().sync().inForce()),
                            Optional.of(
                                    newBaseline || FirstStandby.isAwaited(s) ? QUICKLY : AGAIN));
            case SyncSteps.Step.Done() ->
                    new Next(
                            memory,
                            asWritten(primary, SyncStandbys.setting(s, wanted)),
                            nextLook(s, primary));
        };
    }

    private static Optional<Duration> nextLook(Situation s, Answer.Primary primary) {
        if (awaitsSuccessor(s, primary)) {
            return Optional.of(justCameUp(s) ? AGAIN.dividedBy(2) : UNTIL_STREAMING);
        }
        // its stream still works, or the primary is idle. No event shows that a commit waits
        if (s.machines().silent().stream().anyMatch(s.cluster().sync()::namesStandby)) {
            return Optional.of(AGAIN);
        }
        return Optional.of(UNTIL_STREAMING)
                .filter(_ -> awaitsPreferred(s) || ReplayChoice.watches(s, primary));
    }

    private static boolean justCameUp(Situation s) {
        return s.memory().leader().downSeenNanos().stream()
                .anyMatch(down -> s.since(down).compareTo(RETURN) < 0);
    }

    /**
     * Whether a healthy synchronous standby is about to connect, after a restart of the primary or
     * its promotion.
     */
    private static boolean awaitsReturn(Situation s, Answer.Primary primary, SyncDemand inForce) {
        boolean promoted =
                s.cluster().sync().standbys().isEmpty() && FirstStandby.promotedWithin(s, RETURN);
        return (promoted ? FirstStandby.isAwaited(s) : justCameUp(s))
                && !inForce.wildcard()
                && s.cluster().members().values().stream()
                        .filter(member -> inForce.names(member.name()))
                        .filter(member -> member.status().running() && !member.tags().nosync())
                        .filter(member -> !s.machines().silent().contains(member.name()))
                        .anyMatch(member -> !SyncStandbys.isConnected(s, member, primary));
    }

    /**
     * Explains a change that PostgreSQL delays. It begins or ceases to wait for standbys only when
     * its checkpointer has read the setting.
     */
    public static Optional<String> waitForCheckpoint(Situation s) {
        if (s.synchronousMode() == SynchronousMode.OFF
                || !(s.server().answer().orElse(null) instanceof Answer.Primary primary)) {
            return Optional.empty();
        }
        SyncSetting setting = primary.info().sync();
        String until =
                setting.checkpointer() == Checkpointer.BUSY
                        ? "until the running checkpoint ends"
                        : "until PostgreSQL's checkpointer runs again";
        if (setting.inForce().isEmpty()) {
            return Optional.of("commits wait for a lost standby " + until)
                    .filter(_ -> setting.commitsWait());
        }
        return Optional.of("commits may not wait for a standby " + until)
                .filter(_ -> setting.checkpointer() != Checkpointer.HAS_READ)
                .filter(_ -> s.cluster().sync().standbys().isEmpty())
                .filter(_ ->
                        s.memory()
                                .sync()
                                .progress()
                                .proof()
                                .filter(SyncProof::checkpointerKnows)
                                .isEmpty());
    }

    private static boolean namesRemote(Situation s, SortedSet<String> names) {
        return SiteChoice.of(s).filter(sites -> sites.namesRemote(s, names)).isPresent();
    }

    /**
     * Whether only substitutes are in the sync key, although a preferred member may soon stream.
     */
    private static boolean awaitsPreferred(Situation s) {
        List<MemberName> preferred =
                s.cluster().members().values().stream()
                        .filter(member -> !member.name().equals(s.me()) && !member.tags().nosync())
                        .filter(member ->
                                SiteChoice.of(s)
                                        .filter(sites -> sites.prefers(member.site()))
                                        .isPresent())
                        .map(Member::name)
                        .toList();
        return !preferred.isEmpty()
                && preferred.stream().noneMatch(s.cluster().sync()::namesStandby);
    }

    /** Whether the sync key names no streaming standby, although a member may soon become one. */
    public static boolean awaitsSuccessor(Situation s, Answer.Primary primary) {
        if (s.synchronousMode() == SynchronousMode.OFF
                || s.settings().synchronousNodeCount() <= 0) {
            return false;
        }
        SyncState key = s.cluster().sync();
        boolean chosen =
                key.leader().equals(Optional.of(s.me()))
                        && members(s, SyncChoice.wanted(s, primary).names()).stream()
                                .anyMatch(key::namesStandby);
        return !chosen
                && s.cluster().members().values().stream()
                        .filter(member -> !member.name().equals(s.me()))
                        .filter(member ->
                                SiteChoice.of(s).stream()
                                        .allMatch(sites -> sites.allows(member.site())))
                        .filter(member ->
                                !s.endingAsked()
                                        || member.status()
                                                .state()
                                                .is(ServerState.RUNNING, ServerState.STARTING))
                        .map(Member::tags)
                        .anyMatch(tags -> !tags.nosync() && !tags.nostream() && !tags.nofailover());
    }

    /**
     * Rewrites a value that only parses the same. With {@code 2 (a)}, commits would wait
     * indefinitely for a second standby. It also rewrites files that have another value, which any
     * reload or restart would put into force.
     */
    private static Optional<Action> asWritten(Answer.Primary primary, String wanted) {
        return primary.info().sync().inForce().equals(wanted) && primary.info().sync().isAsWritten()
                ? Optional.empty()
                : Optional.of(new Action.SetSyncNames(Optional.of(wanted)));
    }

    /** Deletes the sync key first, and only then stops waiting for standbys. */
    private static Next off(Situation s) {
        if (s.cluster().sync().modRevision() != 0) {
            return new Next(
                    s.memory(),
                    Optional.of(new Action.DeleteSync(s.cluster().sync().modRevision())),
                    Optional.of(AGAIN));
        }
        if (s.memory().sync().progress().namesAreTheUsers()) {
            return new Next(s.memory(), Optional.empty(), Optional.empty());
        }
        OptionalLong unanswered = s.memory().sync().progress().unanswered();
        return new Next(
                s.memory()
                        .inSync(it ->
                                it.withProgress(
                                        new SyncMemory.Sync(
                                                Optional.empty(),
                                                true,
                                                SyncSilence.NOTHING,
                                                unanswered))),
                Optional.of(new Action.SetSyncNames(Optional.empty())),
                Optional.empty());
    }

    /** This member has every acknowledged commit, and so far no other member is sure to. */
    public static Action claim(Situation s) {
        return new Action.WriteSync(claimed(s), s.cluster().sync().modRevision());
    }

    /** The sync key that names only this member. */
    static SyncState claimed(Situation s) {
        return new SyncState(Optional.of(s.me()), 0, List.of(), 0);
    }

    private static Action write(Situation s, int quorum, List<MemberName> standbys) {
        return new Action.WriteSync(
                new SyncState(Optional.of(s.me()), quorum, standbys, 0),
                s.cluster().sync().modRevision());
    }

    /** The names as the members spell them. */
    private static List<MemberName> members(Situation s, SortedSet<String> names) {
        List<MemberName> members = new ArrayList<>();
        for (String name : names) {
            members.add(
                    s.cluster().members().keySet().stream()
                            .filter(member -> member.value().equalsIgnoreCase(name))
                            .findFirst()
                            .orElseGet(() -> new MemberName(name)));
        }
        return members;
    }

    /** The value with which a promotion begins. */
    public static Optional<String> namesBeforePromotion(Situation s) {
        return switch (s.synchronousMode()) {
            case OFF -> Optional.empty();
            case ON -> Optional.of(firstNames(s, SyncDemand.Kind.FIRST));
            case QUORUM -> Optional.of(firstNames(s, SyncDemand.Kind.ANY));
        };
    }

    private static String firstNames(Situation s, SyncDemand.Kind kind) {
        return SyncStandbys.setting(
                s,
                s.settings().synchronousModeStrict()
                        ? SyncDemand.anyStandby(kind)
                        : FirstStandby.of(s)
                                .map(first -> SyncDemand.of(kind, 1, List.of(first.name().value())))
                                .orElse(SyncDemand.NOBODY));
    }
}
