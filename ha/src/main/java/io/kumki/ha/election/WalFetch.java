package io.kumki.ha.election;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.history.Following;
import io.kumki.ha.history.WalOrigin;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.keys.Requests;
import io.kumki.ha.keys.SyncKey;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.DamagedWal;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.ElectionMemory;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.ha.model.Upstream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;

/**
 * During an election, a standby streams the WAL that it lacks from another standby. So the winner
 * has all that any survivor has, and none of them needs a rewind.
 *
 * <p>The source must have its WAL from the same leader on the same timeline. A standby doesn't pass
 * confirmations on, so this stream confirms no commit of the former primary.
 */
final class WalFetch {

    /** A stream that brings nothing for this long is given up. */
    private static final Duration PATIENCE = Duration.ofSeconds(2);

    /** How long to wait for a standby that was restarted, and so replays its older WAL first. */
    private static final Duration PATIENCE_AFTER_RESTART = Duration.ofSeconds(60);

    private static final Duration AGAIN = Duration.ofMillis(25);

    /** About what a standby replays within {@link #PATIENCE}. */
    private static final long REPLAYED_SOON_BYTES = 128L << 20;

    /** A stream may end with a page, in the middle of a record that is then never replayed. */
    private static final int PAGE_BYTES = 8192;

    private static final int USUAL_RECORD_BYTES = 4 * PAGE_BYTES;

    private WalFetch() {}

    /** The fetch after this turn's observation. It ends with the election. */
    static Optional<ElectionMemory.Fetch> observe(Situation s) {
        return s.memory()
                .election()
                .fetch()
                .filter(_ -> s.vacant())
                .map(fetch ->
                        s.position().equals(fetch.reachedLsn())
                                ? fetch
                                : fetch.withReachedLsn(s.position()).withSinceNanos(s.nowNanos()));
    }

    /** The last step before a standby takes the key. It happens once in an election. */
    static Optional<Decision> begins(Situation s) {
        boolean counted = !SyncKey.syncActive(s) || s.cluster().sync().names(s.me());
        if (!counted || s.memory().election().fetch().isPresent()) {
            return Optional.empty();
        }
        // a new stream overwrites its first segment, so the source must have read that WAL without
        // an error
        return source(s, other -> other.replayedLsn().compareTo(s.position()) > 0)
                .map(source ->
                        follows(
                                s,
                                source,
                                source.name()
                                        + " can't lead, but has "
                                        + source.endLsn().bytesBeyond(s.position())
                                        + " more bytes of WAL"))
                .or(() -> awaitsReplay(s));
    }

    /**
     * A standby that is left ahead confirms no commit until its rewind. In strict mode, all commits
     * would wait for that. Where votes count, that standby could win during the wait, although it
     * replays slowly.
     */
    private static Optional<Decision> awaitsReplay(Situation s) {
        if (!SyncKey.syncActive(s) || Election.vacantFor(s).compareTo(PATIENCE) >= 0) {
            return Optional.empty();
        }
        return source(
                        s,
                        other ->
                                other.position().compareTo(s.position()) > 0
                                        && (s.settings().synchronousModeStrict()
                                                || !SyncKey.votesCount(s) && replaysSoon(other)))
                .map(source ->
                        Election.no(
                                        s,
                                        "election.waits-for-wal",
                                        source.name()
                                                + " has more WAL, and can send it once it has replayed it")
                                .after(AGAIN));
    }

    private static boolean replaysSoon(PeerAnswer.Reached other) {
        long backlog = other.position().bytesBeyond(other.replayedLsn());
        boolean endsWithinRecord =
                other.position().bytes() % PAGE_BYTES == 0 && backlog <= USUAL_RECORD_BYTES;
        return backlog <= REPLAYED_SOON_BYTES && !endsWithinRecord;
    }

    static Optional<Decision> continues(Situation s) {
        return s.memory()
                .election()
                .fetch()
                .filter(fetch ->
                        fetch.goalLsn().compareTo(s.position()) > 0
                                && s.since(fetch.sinceNanos()).compareTo(PATIENCE) < 0)
                .map(fetch -> waits(s, fetch).after(AGAIN));
    }

    /**
     * A standby with damaged WAL leads only after another one has sent that WAL again. A failover
     * by hand overrides this.
     */
    static Optional<Decision> replacesDamagedWal(Situation s) {
        DamagedWal damage = s.server().health().damagedWal().orElse(null);
        if (damage == null || Requests.askedForByHand(s) || s.paused()) {
            return Optional.empty();
        }
        Optional<ElectionMemory.Fetch> fetch = s.memory().election().fetch();
        if (fetch.isPresent() && fetch.get().needsRestart()) {
            return Optional.of(restarts(s, fetch.get(), damage));
        }
        if (fetch.isPresent()
                && s.since(fetch.get().sinceNanos()).compareTo(PATIENCE_AFTER_RESTART) < 0) {
            return Optional.of(waits(s, fetch.get()).after(OtherMembers.SOON));
        }
        List<Member> others = OtherMembers.toAsk(s, Optional.empty());
        if (s.peers().isEmpty() && !others.isEmpty()) {
            return Optional.of(
                    Election.ask(s, "election.asks-everybody", damage.described(), others));
        }
        return source(s, other -> other.position().compareTo(damage.receivedLsn()) >= 0)
                .map(source -> follows(s, source, damage.described()))
                .or(() ->
                        Optional.of(
                                Election.no(
                                                s,
                                                "election.damaged-wal",
                                                damage.described()
                                                        + ". No other standby has them. Start the former leader, or accept the loss with kumkictl failover --candidate NAME")
                                        .needingOperator()
                                        .after(Duration.ofSeconds(1))));
    }

    private record Source(MemberName name, Upstream upstream, Lsn endLsn) {}

    /** The standby with the most WAL of this one's history. */
    private static Optional<Source> source(Situation s, Predicate<PeerAnswer.Reached> suits) {
        if (s.followsRemote() || s.self().tags().nostream()) {
            return Optional.empty();
        }
        List<Source> sources = new ArrayList<>();
        OtherMembers.answers(s)
                .forEach((name, answer) -> {
                    if (answer instanceof PeerAnswer.Reached other
                            && !other.primary()
                            && other.timeline() == s.timeline()
                            && WalOrigin.shares(s, other.walWriter())
                            && suits.test(other)
                            && other.foreignTimeline().isEmpty()
                            && other.unable().isEmpty()) {
                        s.cluster()
                                .member(name)
                                .flatMap(member -> Following.upstream(s.self(), member))
                                .ifPresent(upstream ->
                                        sources.add(new Source(name, upstream, other.position())));
                    }
                });
        return sources.stream().max(Comparator.comparing(Source::endLsn));
    }

    private static Decision follows(Situation s, Source source, String why) {
        Upstream there = source.upstream();
        Upstream withoutSlot =
                new Upstream(
                        there.member(),
                        there.host(),
                        there.port(),
                        there.database(),
                        Optional.empty());
        ElectionMemory.Fetch fetch =
                new ElectionMemory.Fetch(
                        source.name(),
                        source.endLsn(),
                        s.position(),
                        s.nowNanos(),
                        s.server().health().damagedWal().isPresent());
        return Decision.of(
                "election.fetches-wal",
                why + ": streaming from " + source.name() + " before this member takes over",
                s.memory().inElection(it -> it.withFetch(Optional.of(fetch))),
                new Action.Start(new Operation.Follow(StandbyTarget.of(withoutSlot))));
    }

    /**
     * A running server would read the damaged bytes again before the stream replaces them. The
     * failed promotion is then no reason to leave the key to others.
     */
    private static Decision restarts(Situation s, ElectionMemory.Fetch fetch, DamagedWal damage) {
        return Decision.of(
                "election.replaces-damaged-wal",
                damage.described()
                        + ": restarting, so that "
                        + fetch.source()
                        + " sends them again",
                s.memory()
                        .inElection(it ->
                                it.withFetch(Optional.of(fetch.withNeedsRestart(false)))
                                        .withYieldUntilNanos(OptionalLong.empty())),
                new Action.Start(new Operation.Restart(PATIENCE_AFTER_RESTART)));
    }

    private static Decision waits(Situation s, ElectionMemory.Fetch fetch) {
        return Election.no(
                s,
                "election.waits-for-wal",
                fetch.source() + " sends the WAL up to " + fetch.goalLsn());
    }
}
