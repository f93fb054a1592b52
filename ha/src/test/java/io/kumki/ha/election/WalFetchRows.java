package io.kumki.ha.election;

import static io.kumki.ha.RulesTest.row;
import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.peer;
import static io.kumki.ha.Situations.standby;
import static java.time.Duration.ofSeconds;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.Situations;
import io.kumki.ha.model.ElectionMemory;
import io.kumki.ha.model.PeerAnswer;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/**
 * A standby gets the WAL that it lacks before it leads, and a primary without standbys makes way.
 */
public final class WalFetchRows {

    private static final String FETCHES = "election.fetches-wal";
    private static final String WINS = "election.wins";
    private static final String DAMAGED = "election.damaged-wal";

    private WalFetchRows() {}

    public static Stream<Arguments> all() {
        return Stream.of(ahead(), damaged(), primary()).flatMap(rows -> rows);
    }

    private static Situations candidate() {
        return standby()
                .answers(Situations.standbyAnswer(1000, false))
                .set("synchronous_mode", true)
                .sync(0, "n1", "n2")
                .wrote("n1", 2)
                .vacant();
    }

    private static PeerAnswer.Reached other(long position) {
        return peer(position).withWalWriter(Optional.of("n1"));
    }

    private static Situations unreplayedInStrictMode() {
        return candidate()
                .set("synchronous_mode_strict", true)
                .heard("n3", other(1001).withReplayedLsn(new Lsn(999)));
    }

    private static Situations fetching(
            Situations s, long goal, Duration still, boolean needsRestart) {
        var fetch =
                new ElectionMemory.Fetch(
                        new MemberName("n3"),
                        new Lsn(goal),
                        Situations.POSITION,
                        Situations.NOW - still.toNanos(),
                        needsRestart);
        return s.heard("n3", other(goal))
                .memory(m -> m.inElection(it -> it.withFetch(Optional.of(fetch))));
    }

    private static Stream<Arguments> ahead() {
        return Stream.of(
                row(
                        "an asynchronous standby is ahead",
                        candidate().heard("n3", other(1001)),
                        FETCHES),
                row(
                        "it hasn't replayed its WAL, which may be damaged",
                        candidate().heard("n3", other(1001).withReplayedLsn(new Lsn(999))),
                        "election.waits-for-wal"),
                row(
                        "its replay would take too long",
                        candidate().heard("n3", other(1L << 30).withReplayedLsn(new Lsn(999))),
                        WINS),
                row(
                        "its WAL ends in the middle of a record",
                        candidate().heard("n3", other(8192).withReplayedLsn(new Lsn(1000))),
                        WINS),
                row(
                        "strict mode waits for that replay",
                        unreplayedInStrictMode(),
                        "election.waits-for-wal"),
                row("but not for long", unreplayedInStrictMode().vacantFor(ofSeconds(2)), WINS),
                row(
                        "this agent has restarted since the leader was lost",
                        candidate()
                                .memory(m -> m.inHistory(it -> it.withLineage(Optional.empty())))
                                .heard("n3", other(1001)),
                        FETCHES),
                row("it has no more", candidate().heard("n3", other(1000)), WINS),
                row(
                        "its WAL is another leader's",
                        candidate().heard("n3", other(1001).withWalWriter(Optional.of("n4"))),
                        WINS),
                row("it doesn't say whose WAL it has", candidate().heard("n3", peer(1001)), WINS),
                row(
                        "its own WAL is damaged",
                        candidate().heard("n3", other(1001).withUnable(Optional.of("damaged"))),
                        WINS),
                row(
                        "the WAL is on its way",
                        fetching(candidate(), 1001, ofSeconds(1), false),
                        "election.waits-for-wal"),
                row("the WAL doesn't come", fetching(candidate(), 1001, ofSeconds(2), false), WINS),
                row("the WAL has come", fetching(candidate(), 1000, ofSeconds(0), false), WINS));
    }

    private static Stream<Arguments> damaged() {
        return Stream.of(
                row(
                        "damaged, and another standby has it all",
                        candidate().damagedWal().heard("n3", other(1000)),
                        FETCHES),
                row(
                        "damaged, and the other one lacks some",
                        candidate().damagedWal().heard("n3", other(999)),
                        DAMAGED),
                row(
                        "damaged, and the source is set",
                        fetching(candidate().damagedWal(), 1000, ofSeconds(0), true),
                        "election.replaces-damaged-wal"),
                row(
                        "damaged, and restarted",
                        fetching(candidate().damagedWal(), 1000, ofSeconds(30), false),
                        "election.waits-for-wal"),
                row(
                        "damaged, and an operator accepts that",
                        candidate().damagedWal().heardNobody().request("", "n2", ""),
                        "election.requested"),
                row(
                        "damaged, with the leader key",
                        candidate().damagedWal().held("n2").leaseLeft(ofSeconds(20)),
                        "leader.damaged-wal-gives-up-lead"));
    }

    private static Situations cutOff() {
        return leader().set("synchronous_mode", true)
                .set("fast_failover", true)
                .sync(0, "n1", "n2")
                .vacant()
                .heard("n2", new PeerAnswer.Unreachable(""));
    }

    private static Stream<Arguments> primary() {
        return Stream.of(
                row(
                        "a primary without its synchronous standby",
                        cutOff(),
                        "election.primary-leaves-key"),
                row(
                        "no standby has taken the key",
                        cutOff().vacantFor(ofSeconds(5)),
                        "election.primary-takes-key-back"),
                row(
                        "its standby answers",
                        cutOff().heard("n2", peer(1000)),
                        "election.primary-takes-key-back"),
                row(
                        "no standby frees a key without the option",
                        cutOff().set("fast_failover", false),
                        "election.primary-takes-key-back"));
    }
}
