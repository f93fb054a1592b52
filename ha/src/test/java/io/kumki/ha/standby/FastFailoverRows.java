package io.kumki.ha.standby;

import static io.kumki.ha.RulesTest.row;
import static io.kumki.ha.Situations.NOW;
import static io.kumki.ha.Situations.peer;
import static io.kumki.ha.Situations.standby;

import io.kumki.dcs.cluster.FastFailover;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.Situations;
import io.kumki.ha.model.FastFailoverMemory;
import io.kumki.ha.model.FastFailoverMemory.Freed;
import io.kumki.ha.model.FastFailoverMemory.Silence;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.ShortLease;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/** When a standby frees the leader key, and which votes count afterwards. */
public final class FastFailoverRows {

    private static final String FREES = "follower.frees-leader-key";
    private static final String WAITS = "follower.leader-may-live";
    private static final String STREAMS = "follower.streams";

    private static final String ASKS = "follower.asks-about-leader";
    private static final String CLOSES = "follower.ends-short-lease";
    private static final long REVISION =
            FastFailover.revision(standby().sync(0, "n1", "n2").get().cluster());

    private FastFailoverRows() {}

    public static Stream<Arguments> all() {
        return Stream.of(freeing(), shortLease(), alone(), votes()).flatMap(rows -> rows);
    }

    private static Stream<Arguments> freeing() {
        return Stream.of(
                row("a silent leader", suspects(Optional.empty()), ASKS),
                row("a witness agrees", agreed(), FREES),
                row("one broken link", agreed().heard("n3", peer(1000)), WAITS),
                row("one of two witnesses objects", agreed().heard("n4", peer(1000)), WAITS),
                row("no witness", agreed().heard("n3", new PeerAnswer.Unreachable("")), WAITS),
                row("a witness without a server agrees", copying(Optional.of("n1")), FREES),
                row("it still reaches the leader", copying(Optional.empty()), WAITS),
                row(
                        "it gives no vote",
                        copying(Optional.of("n1")).sync(1, "n1", "n2", "n3"),
                        WAITS),
                row("WAL arrives", agreed().answers(Situations.standbyAnswer(1001, true)), WAITS),
                row("too few voters", agreed().sync(1, "n1", "n2", "n4"), WAITS),
                row("the option is off", agreed().set("fast_failover", false), STREAMS),
                row("asynchronous", agreed().set("synchronous_mode", false), STREAMS),
                row("maintenance mode", agreed().paused(), STREAMS),
                row("a switchover", agreed().request("n1", "n2", ""), STREAMS),
                row("another synchronous standby", agreed().sync(0, "n1", "n3"), STREAMS),
                row("an older leader", agreed().member("n1", "primary", Tags.NONE), STREAMS),
                row(
                        "a promise in failsafe mode",
                        agreed().memory(m -> m.inElection(it -> it.leavingLeadUntil(NOW + 1))),
                        STREAMS),
                row(
                        "the primary took its key back",
                        suspects(Optional.of(new Freed(2, NOW))),
                        STREAMS),
                row("its successor is silent too", suspects(Optional.of(new Freed(1, NOW))), ASKS));
    }

    private static Stream<Arguments> shortLease() {
        return Stream.of(
                row(
                        "beats arrive",
                        agreed().guard(it -> it.withGrantedNanos(OptionalLong.empty())),
                        WAITS),
                row("the last grant lasts", grantedAgo(2499).guard(it -> it.withClosed(0)), WAITS),
                row("it has run out", grantedAgo(2500).guard(it -> it.withClosed(0)), CLOSES),
                row(
                        "an earlier revision is closed",
                        agreed().guard(it -> it.withClosed(REVISION - 1)),
                        CLOSES),
                row("a grant came just before the closing", grantedAgo(2499), WAITS),
                row("the primary's guard isn't bound", agreed().guard(it -> it.withSeen(0)), WAITS),
                row(
                        "it is bound to an earlier revision",
                        agreed().guard(it -> it.withSeen(REVISION - 1)),
                        WAITS),
                row(
                        "the leader has no guard",
                        agreed().change("n1", Situations::withoutGuardKey),
                        STREAMS),
                row(
                        "a voter that may not lead closes too",
                        agreed().tagged(Map.of("nofailover", true)).guard(it -> it.withClosed(0)),
                        CLOSES),
                row("another voter may still grant", quorum(REVISION - 1), WAITS),
                row("its grants have run out too", quorum(REVISION), FREES),
                row(
                        "the whole network was down",
                        grantedAgo(10_000).memory(silence(Optional.empty())),
                        WAITS),
                row(
                        "another machine has just returned",
                        agreed().memory(
                                        silence(
                                                Optional.of(
                                                        new Silence(new Lsn(1000), NOW, NOW, 1)))),
                        WAITS));
    }

    private static Situations copying(Optional<String> silentLeader) {
        return agreed().heard(
                        "n3",
                        new PeerAnswer.NoPosition(
                                ServerState.CREATING_REPLICA,
                                ServerRole.UNINITIALIZED,
                                silentLeader));
    }

    private static Situations grantedAgo(long millis) {
        return agreed().guard(it -> it.withGrantedNanos(OptionalLong.of(NOW - millis * 1_000_000)));
    }

    private static Situations quorum(long lapsed) {
        return agreed().sync(1, "n1", "n2", "n3")
                .heard(
                        "n3",
                        peer(1000).withSilentLeader(Optional.of("n1")).withLapsedRevision(lapsed));
    }

    private static UnaryOperator<Memory> silence(Optional<Silence> known) {
        return m -> m.inStandby(it -> it.withFastFailover(it.fastFailover().withSilence(known)));
    }

    private static Stream<Arguments> alone() {
        return Stream.of(
                row("two members", suspects(Optional.empty()).without("n3"), FREES),
                row(
                        "two members in strict mode",
                        suspects(Optional.empty())
                                .without("n3")
                                .set("synchronous_mode_strict", true),
                        STREAMS),
                row("the other standby shares the leader's site", unanswered().sites("aba"), FREES),
                row(
                        "it shares that site and objects",
                        unanswered().sites("aba").heard("n3", peer(1000)),
                        WAITS),
                row(
                        "it shares that site, in strict mode",
                        unanswered().sites("aba").set("synchronous_mode_strict", true),
                        WAITS),
                row("it is in a third site", unanswered().sites("abc"), WAITS),
                row("no member has a site", unanswered(), WAITS));
    }

    private static Situations unanswered() {
        return suspects(Optional.empty()).heard("n3", new PeerAnswer.Unreachable(""));
    }

    private static Stream<Arguments> votes() {
        return Stream.of(
                row(
                        "a leader key after a vote",
                        voter().voted().followsAnother(),
                        "follower.checks-leader-key"),
                row(
                        "a stopped primary may restart under its lease",
                        afterStop(),
                        "election.stops-confirming"),
                row(
                        "the option was switched off after the key was freed",
                        afterStop().set("fast_failover", false),
                        "election.stops-confirming"),
                row(
                        "without the option it stays down",
                        afterStop(
                                standby()
                                        .sync(1, "n1", "n2", "n3")
                                        .set("synchronous_mode", "quorum")
                                        .set("fast_failover", false)),
                        "election.wins"));
    }

    private static Situations voter() {
        return standby().fastFailover().sync(1, "n1", "n2", "n3").set("synchronous_mode", "quorum");
    }

    private static Situations afterStop() {
        return afterStop(voter());
    }

    private static Situations afterStop(Situations voter) {
        return voter.vacant()
                .heard("n1", new PeerAnswer.NoPosition(ServerState.STOPPED, ServerRole.PRIMARY))
                .heard("n3", peer(1000).withConfirmsCommits(true));
    }

    private static Situations suspects(Optional<Freed> freed) {
        FastFailoverMemory known =
                new FastFailoverMemory(
                        Optional.of(new Silence(new Lsn(1000), NOW, NOW, 0)), freed, false);
        return standby()
                .fastFailover()
                .sync(0, "n1", "n2")
                .set("synchronous_mode", true)
                .silentMachine("n1")
                .guard(it ->
                        it.withSeen(REVISION)
                                .withClosed(REVISION)
                                .withGrantedNanos(
                                        OptionalLong.of(NOW - ShortLease.OVER_AFTER.toNanos())))
                .memory(m -> m.inStandby(it -> it.withFastFailover(known)));
    }

    private static Situations agreed() {
        return suspects(Optional.empty())
                .heard("n3", peer(1000).withSilentLeader(Optional.of("n1")));
    }
}
