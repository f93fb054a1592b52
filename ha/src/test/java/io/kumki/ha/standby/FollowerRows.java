package io.kumki.ha.standby;

import static io.kumki.ha.RulesTest.DIVERGED;
import static io.kumki.ha.RulesTest.FITS;
import static io.kumki.ha.RulesTest.ON_NEXT;
import static io.kumki.ha.RulesTest.PRIMARY;
import static io.kumki.ha.RulesTest.STALLED;
import static io.kumki.ha.RulesTest.STRANDED;
import static io.kumki.ha.RulesTest.formerPrimary;
import static io.kumki.ha.RulesTest.row;
import static io.kumki.ha.RulesTest.stalled;
import static io.kumki.ha.RulesTest.stoppedStandby;
import static io.kumki.ha.Situations.standby;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;

import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.Situations;
import io.kumki.ha.model.Divergence;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.PermanentSlot;
import io.kumki.ha.model.Rejoin;
import io.kumki.ha.model.StandbyMemory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/** Standbys that follow a leader or rejoin it. */
public final class FollowerRows {

    private FollowerRows() {}

    public static Stream<Arguments> all() {
        return Stream.of(following(), rejoin()).flatMap(rows -> rows);
    }

    private static Stream<Arguments> following() {
        return Stream.of(
                row("streams", standby(), "follower.streams"),
                row(
                        "an earlier agent began a promotion",
                        standby().promotionAsked(),
                        "fence.another-leads"),
                row(
                        "an earlier agent began a promotion, and the key is free",
                        standby().vacant().promotionAsked(),
                        "fence.unfinished-promotion"),
                row(
                        "an earlier agent began a promotion, in pause",
                        standby().vacant().paused().promotionAsked(),
                        "election.paused"),
                row("mute", standby().mute(Postmaster.RUNNING), "follower.server-silent"),
                row(
                        "other upstream, and whose log the local one is hasn't been seen",
                        standby().followsAnother(),
                        "rejoin.compares-logs"),
                row(
                        "a primary until now, the other one has its timeline's number",
                        standby().followsAnother().wrote("n2", 2),
                        "rejoin.compares-logs"),
                row(
                        "a primary until now, the log fits",
                        standby().followsAnother().wrote("n2", 2).verdict(FITS),
                        "follower.changes-upstream"),
                row(
                        "the log differs from that of a leader without the key",
                        standby()
                                .promisedTo("n1")
                                .followsAnother()
                                .wrote("n2", 2)
                                .verdict(DIVERGED),
                        "rejoin.waits-for-leader"),
                row(
                        "a primary until now, the log differs",
                        standby().followsAnother().wrote("n2", 2).verdict(DIVERGED),
                        "rejoin.needs-hand"),
                row(
                        "a primary until now, compared a moment ago in vain",
                        standby()
                                .followsAnother()
                                .wrote("n2", 2)
                                .verdict(new Divergence.Unknown("silent"))
                                .rejoining(r ->
                                        r.withCompareAtNanos(OptionalLong.of(Situations.NOW + 1))),
                        "rejoin.waits-to-compare"),
                row(
                        "streamed this timeline from another primary than the leader",
                        standby().followsAnother().wrote("n3", 2).detached(),
                        "rejoin.compares-logs"),
                row(
                        "streamed an older timeline from another primary",
                        standby().followsAnother().wrote("n3", 1),
                        "rejoin.compares-logs"),
                row(
                        "streamed an older timeline from another primary, which isn't let look",
                        standby()
                                .followsAnother()
                                .wrote("n3", 1)
                                .verdict(new Divergence.Unknown("no pg_hba entry", 1, true)),
                        "follower.changes-upstream"),
                row(
                        "no member has seen whose log it is, and no comparison comes to an end",
                        standby()
                                .followsAnother()
                                .verdict(new Divergence.Unknown("timed out", 12, false)),
                        "follower.changes-upstream"),
                row(
                        "no comparison comes to an end, because the leader's server hangs",
                        standby()
                                .followsAnother()
                                .streams("n1", Optional.empty(), 0)
                                .rejoining(r ->
                                        r.withVerdict(
                                                new Divergence.Unknown("timed out", 12, false),
                                                new Rejoin.VerdictLeader(
                                                        Optional.of(new MemberName("n1")), 0))),
                        "rejoin.compares-logs"),
                row(
                        "the leader's number, written by another, can't be looked at: it waits",
                        standby()
                                .followsAnother()
                                .wrote("n3", 2)
                                .detached()
                                .verdict(new Divergence.Unknown("no pg_hba entry", 9, true)),
                        "rejoin.compares-logs"),
                row(
                        "streamed from a member that now leads on a later timeline",
                        standby()
                                .followsAnother()
                                .wrote("n1", 2)
                                .streams("n1", Optional.empty(), 4),
                        "rejoin.compares-logs"),
                row(
                        "streamed from a member that has led a standby cluster since, and isn't promoted yet",
                        standby()
                                .followsAnother()
                                .wrote("n1", 2)
                                .member("n1", "standby_leader", Tags.NONE),
                        "rejoin.waits-for-leader"),
                row(
                        "streamed this timeline from the leader",
                        standby().followsAnother().wrote("n1", 2),
                        "follower.changes-upstream"),
                row(
                        "told to follow no member before this agent began",
                        standby().followsAnother().alone(),
                        "rejoin.compares-logs"),
                row(
                        "other upstream, tried",
                        standby()
                                .followsAnother()
                                .rejoining(r ->
                                        r.withRetryAtNanos(OptionalLong.of(Situations.NOW + 1))),
                        "follower.waits-to-retry"),
                row(
                        "nostream",
                        standby().tagged(Map.of("nostream", true)),
                        "follower.reads-archive"),
                row(
                        "nostream, still told to stream",
                        standby().tagged(Map.of("nostream", true)).followsAnother(),
                        "follower.changes-upstream"),
                row(
                        "the primary has a permanent logical slot that isn't here",
                        standby()
                                .permanent("feed", new PermanentSlot.Logical("app", "pgoutput"))
                                .status(
                                        new io.kumki.dcs.cluster.ClusterStatus(
                                                Optional.empty(),
                                                new java.util.TreeMap<>(
                                                        Map.of(
                                                                "feed",
                                                                new io.kumki.dcs.cluster.Lsn(900))),
                                                List.of())),
                        "follower.copies-logical-slots"),
                row(
                        "a cascade whose upstream is silent for a moment",
                        cascade().answers(STALLED).stalledFor(ofSeconds(8)),
                        "rejoin.compares-logs"),
                row(
                        "a cascade whose upstream is silent",
                        cascade().answers(STALLED).stalledFor(ofMillis(8001)),
                        "follower.leaves-upstream"),
                row(
                        "a cascade on its way round",
                        cascade()
                                .answers(STALLED)
                                .stalledFor(ofMillis(8001))
                                .memory(m ->
                                        m.inStandby(it ->
                                                it.withAvoided(
                                                        Optional.of(avoided(ofSeconds(1)))))),
                        "rejoin.compares-logs"),
                row(
                        "leader without address",
                        standby().without("n1"),
                        "follower.nobody-to-stream-from"),
                row(
                        "second primary in pause",
                        standby().answers(PRIMARY).paused(),
                        "pause.primary-without-lock"));
    }

    private static Stream<Arguments> rejoin() {
        Situations stalled = standby().answers(STALLED);
        return Stream.of(
                row("stopped standby", stoppedStandby(), "rejoin.starts-standby"),
                row(
                        "the leader restarts after a crash, and publishes no timeline",
                        standby().answers(STALLED).streams("n1", Optional.empty(), 0),
                        "rejoin.waits-for-stream"),
                row("it follows no member", stoppedStandby().alone(), "rejoin.compares-logs"),
                row(
                        "it follows no member, but its log fits",
                        stoppedStandby().alone().verdict(FITS),
                        "rejoin.starts-standby"),
                row(
                        "stopped standby that can't be started",
                        stoppedStandby().rejoining(r -> r.withStart(1, OptionalLong.empty())),
                        "rejoin.compares-logs"),
                row(
                        "can't be started although it fits",
                        stoppedStandby()
                                .rejoining(r -> r.withStart(1, OptionalLong.empty()))
                                .verdict(FITS),
                        "rejoin.starts-standby"),
                row(
                        "can't be started, and the last comparison is old",
                        stoppedStandby()
                                .verdict(FITS)
                                .rejoining(r ->
                                        r.withStart(1, OptionalLong.empty())
                                                .withCompareAtNanos(
                                                        OptionalLong.of(
                                                                standby().get().nowNanos()))),
                        "rejoin.compares-logs"),
                row(
                        "can't be started although it fits and has the leader's timeline",
                        stoppedStandby()
                                .recoveredOn(2)
                                .rejoining(r -> r.withStart(1, OptionalLong.empty()))
                                .verdict(FITS),
                        "rejoin.starts-on-leaders-timeline"),
                row(
                        "can't be started in either way although it fits",
                        stoppedStandby()
                                .recoveredOn(2)
                                .rejoining(r -> r.withStart(2, OptionalLong.empty()))
                                .verdict(FITS),
                        "rejoin.starts-standby"),
                row(
                        "a standby that crashed and has diverged",
                        standby().stopped(ClusterState.IN_ARCHIVE_RECOVERY, true).verdict(DIVERGED),
                        "rejoin.recovers-crash"),
                row(
                        "a standby that crashed, has diverged and was recovered alone",
                        standby()
                                .stopped(ClusterState.IN_ARCHIVE_RECOVERY, true)
                                .rejoining(r -> r.withSingleUserTried())
                                .verdict(DIVERGED),
                        "rejoin.rewinds"),
                row(
                        "can't be started, and no member is let look",
                        stoppedStandby()
                                .rejoining(r -> r.withStart(1, OptionalLong.empty()))
                                .verdict(new Divergence.Unknown("no pg_hba entry", 1, true)),
                        "rejoin.starts-standby"),
                row(
                        "rewound, started twice in vain",
                        formerPrimary()
                                .rejoining(r -> r.withRewind(0, true, OptionalLong.empty()))
                                .rejoining(r -> r.withStart(2, OptionalLong.empty())),
                        "rejoin.starts-standby"),
                row(
                        "rewound, started three times in vain",
                        formerPrimary()
                                .rejoining(r -> r.withRewind(0, true, OptionalLong.empty()))
                                .rejoining(r -> r.withStart(3, OptionalLong.empty())),
                        "rejoin.compares-logs"),
                row("former primary", formerPrimary(), "rejoin.compares-logs"),
                row(
                        "former primary, crashed",
                        standby().stopped(ClusterState.IN_PRODUCTION, false),
                        "rejoin.recovers-crash"),
                row(
                        "former primary, crashed, recovery tried",
                        standby()
                                .stopped(ClusterState.IN_PRODUCTION, false)
                                .rejoining(Rejoin::withSingleUserTried),
                        "rejoin.recovers-crash"),
                row(
                        "crashed with a backup label: never recovered by itself",
                        standby().stopped(ClusterState.IN_PRODUCTION, false).backupLabel(),
                        "rejoin.starts-standby"),
                row(
                        "former primary, crashed, recovery tried, may clone",
                        standby()
                                .stopped(ClusterState.IN_PRODUCTION, false)
                                .rejoin(true, false, true)
                                .rejoining(Rejoin::withSingleUserTried)
                                .copying("n2"),
                        "rejoin.clones"),
                row(
                        "leader not yet a primary",
                        formerPrimary().member("n1", "replica", Tags.NONE),
                        "rejoin.waits-for-leader"),
                row(
                        "delayed, without a stream",
                        standby().answers(Situations.delayedAnswer()).stalledFor(ofSeconds(6)),
                        "rejoin.compares-logs"),
                row(
                        "delayed, fits: neither restarted nor copied",
                        standby()
                                .answers(Situations.delayedAnswer())
                                .rejoin(true, true, true)
                                .verdict(FITS)
                                .stalledFor(ofSeconds(9999)),
                        "rejoin.delayed"),
                row(
                        "delayed, diverged, nothing allowed",
                        standby()
                                .answers(Situations.delayedAnswer())
                                .verdict(DIVERGED)
                                .stalledFor(ofSeconds(6)),
                        "rejoin.needs-hand"),
                row("fits", formerPrimary().verdict(FITS), "rejoin.starts-standby"),
                row("diverged", formerPrimary().verdict(DIVERGED), "rejoin.rewinds"),
                row(
                        "diverged, checkpoint due",
                        formerPrimary().verdict(DIVERGED).change("n1", FollowerRows::checkpointDue),
                        "rejoin.waits-for-checkpoint"),
                row(
                        "rewind failed a moment ago",
                        stalled(DIVERGED)
                                .rejoining(r ->
                                        r.withRewind(
                                                1, false, OptionalLong.of(Situations.NOW + 1))),
                        "rejoin.waits-to-retry"),
                row(
                        "rewind failed, may clone",
                        formerPrimary()
                                .verdict(DIVERGED)
                                .rejoin(true, true, false)
                                .rejoining(r ->
                                        r.withRewind(
                                                RejoinRules.REWIND_TRIES,
                                                false,
                                                OptionalLong.empty()))
                                .copying("n2"),
                        "rejoin.clones"),
                row(
                        "rewind failed, no clone allowed, its pause is over",
                        formerPrimary()
                                .verdict(DIVERGED)
                                .rejoin(true, false, false)
                                .rejoining(r -> failedRewind(r, 0)),
                        "rejoin.rewinds"),
                row(
                        "rewind failed, serves reads during the pause",
                        formerPrimary()
                                .verdict(DIVERGED)
                                .rejoin(true, false, false)
                                .rejoining(r -> failedRewind(r, 1)),
                        "rejoin.starts-standby"),
                row(
                        "rewind failed, and so did the start during the pause",
                        formerPrimary()
                                .verdict(DIVERGED)
                                .rejoin(true, false, false)
                                .rejoining(r -> failedRewind(r, 1).withFailedStarts(1)),
                        "rejoin.needs-hand"),
                row(
                        "rewind failed, an allowed clone goes before the next try",
                        formerPrimary()
                                .verdict(DIVERGED)
                                .rejoin(true, true, false)
                                .rejoining(r -> failedRewind(r, 0))
                                .copying("n2"),
                        "rejoin.clones"),
                row(
                        "nothing is removed in pause",
                        stalled(DIVERGED).rejoin(false, false, true).paused(),
                        "rejoin.needs-hand"),
                row(
                        "diverged, nothing allowed",
                        stalled(DIVERGED).rejoin(false, false, false),
                        "rejoin.needs-hand"),
                row("just stalled", stalled.stalledFor(ofSeconds(5)), "rejoin.waits-for-stream"),
                row(
                        "the leader recovered to a new timeline, its address is the same",
                        standby()
                                .answers(STALLED)
                                .stalledFor(ofMillis(1))
                                .change("n1", FollowerRows::onNext),
                        "rejoin.compares-logs"),
                row(
                        "stalled for long",
                        standby().answers(STALLED).stalledFor(ofMillis(5001)),
                        "rejoin.compares-logs"),
                row(
                        "stalled for a moment, fits: no diagnosis yet",
                        stalled(FITS).stalledFor(ofSeconds(29)),
                        "rejoin.waits-for-stream"),
                row("stalled, fits", stalled(FITS).stalledFor(ofSeconds(30)), "rejoin.stalled"),
                row(
                        "stalled for very long, fits",
                        stalled(FITS).stalledFor(ofSeconds(31)),
                        "rejoin.restarts-stalled-standby"),
                row(
                        "stalled, fits, and the leader is on the next timeline",
                        stalled(FITS)
                                .change("n1", FollowerRows::onNext)
                                .rejoining(r -> r.withVerdict(FITS, ON_NEXT))
                                .stalledFor(ofSeconds(11)),
                        "rejoin.restarts-stalled-standby"),
                row(
                        "stalled after the restart too, fits",
                        stalled(FITS).stalledFor(ofSeconds(76)).rejoining(Rejoin::withRestartTried),
                        "rejoin.stalled"),
                row(
                        "stalled for a day, fits, may clone: never without proof",
                        stalled(FITS)
                                .stalledFor(Duration.ofDays(1))
                                .rejoin(true, true, true)
                                .rejoining(Rejoin::withRestartTried),
                        "rejoin.stalled"),
                row(
                        "stalled, fits, compared a while ago",
                        standby().answers(STALLED).verdict(FITS).stalledFor(ofSeconds(76)),
                        "rejoin.compares-logs"),
                row(
                        "the leader's log is gone, found just now",
                        stalled(STRANDED).stalledFor(ofSeconds(75)).rejoin(true, true, true),
                        "rejoin.stranded"),
                row(
                        "a new base backup is due, and another standby streams",
                        stalled(STRANDED).stalledFor(ofSeconds(76)).rejoin(true, false, true),
                        "rejoin.announces"),
                row(
                        "the leader's log is gone",
                        stalled(STRANDED)
                                .stalledFor(ofSeconds(76))
                                .rejoin(true, false, true)
                                .copying("n2"),
                        "rejoin.clones"),
                row(
                        "the leader's log is gone, and the key would let the copy take over",
                        stalled(STRANDED)
                                .stalledFor(ofSeconds(76))
                                .rejoin(true, false, true)
                                .set("synchronous_mode", true)
                                .sync(0, "n1", "n2"),
                        "rejoin.waits-to-leave-duty"),
                row(
                        "the leader's log is gone, no clone allowed",
                        stalled(STRANDED).stalledFor(ofSeconds(76)),
                        "rejoin.needs-hand"),
                row(
                        "the leader's log is gone, in pause",
                        stalled(STRANDED)
                                .stalledFor(ofSeconds(76))
                                .rejoin(true, true, true)
                                .paused(),
                        "rejoin.needs-hand"),
                row(
                        "the leader's log was gone when the server ran",
                        stoppedStandby()
                                .rejoining(r -> r.withStart(1, OptionalLong.empty()))
                                .verdict(STRANDED),
                        "rejoin.starts-standby"),
                row(
                        "diverged, nothing is allowed, but PostgreSQL refuses another number",
                        formerPrimary().verdict(DIVERGED).rejoin(false, true, false),
                        "rejoin.starts-standby"),
                row(
                        "diverged where PostgreSQL wouldn't notice, nothing is allowed: it stays down",
                        stoppedStandby()
                                .verdict(new Divergence.Diverged("other content", true))
                                .rejoin(false, true, false),
                        "rejoin.needs-hand"),
                row(
                        "diverged on the leader's own number: pg_rewind would see nothing",
                        stalled(DIVERGED).rejoin(true, false, true).copying("n2"),
                        "rejoin.clones"),
                row(
                        "rewound twice in vain",
                        formerPrimary()
                                .rejoining(r -> r.withRewind(2, true, OptionalLong.empty()))
                                .rejoining(r -> r.withStart(0, OptionalLong.empty()))
                                .verdict(DIVERGED)
                                .rejoin(true, true, false)
                                .copying("n2"),
                        "rejoin.clones"),
                row(
                        "no restart in pause",
                        stalled(FITS).stalledFor(ofSeconds(31)).paused(),
                        "rejoin.stalled"));
    }

    /** n2 streams from n3, which streams from n1. */
    private static Situations cascade() {
        return standby().tagged(Map.of("replicatefrom", "n3"));
    }

    private static StandbyMemory.Avoided avoided(Duration left) {
        return new StandbyMemory.Avoided(new MemberName("n3"), Situations.NOW + left.toNanos());
    }

    public static Member onNext(Member old) {
        Member.WalProgress wal = old.wal();
        return new Member(
                old.name(),
                old.addresses(),
                old.status(),
                new Member.WalProgress(
                        wal.location(),
                        wal.received(),
                        wal.replayed(),
                        wal.replicationState(),
                        wal.timeline() + 1),
                old.tags(),
                old.leaseId());
    }

    static Member checkpointDue(Member old) {
        Member.Status status = old.status();
        return new Member(
                old.name(),
                old.addresses(),
                new Member.Status(
                        status.state(),
                        status.role(),
                        status.version(),
                        true,
                        false,
                        status.pendingRestart(),
                        Optional.empty(),
                        false,
                        Optional.empty(),
                        0),
                old.wal(),
                old.tags(),
                old.leaseId());
    }

    private static Rejoin failedRewind(Rejoin rejoin, long pauseLeftNanos) {
        return rejoin.withRewind(RejoinRules.REWIND_TRIES, false, OptionalLong.empty())
                .repeatingRewindAt(Situations.NOW + pauseLeftNanos);
    }
}
