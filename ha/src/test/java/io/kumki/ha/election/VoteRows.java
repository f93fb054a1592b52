package io.kumki.ha.election;

import static io.kumki.ha.RulesTest.row;
import static io.kumki.ha.Situations.peer;
import static io.kumki.ha.Situations.standby;
import static java.time.Duration.ofSeconds;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.Situations;
import io.kumki.ha.lifecycle.Published;
import io.kumki.ha.model.PeerAnswer;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/** A vote counts only if the voter can confirm no more commits of the former leader. */
public final class VoteRows {

    private static final PeerAnswer CONFIRMING = peer(1000).withConfirmsCommits(true);
    private static final PeerAnswer STOPPED =
            new PeerAnswer.NoPosition(ServerState.STOPPED, ServerRole.DEMOTED);

    private VoteRows() {}

    private static Situations voter() {
        return standby().set("synchronous_mode", "quorum").sync(1, "n1", "n2", "n3");
    }

    private static Situations voted() {
        return voter().vacant().voted();
    }

    private static Situations votedAfterWalGrew(int vacantSeconds) {
        return voted().vacantFor(ofSeconds(vacantSeconds), new Lsn(900)).heard("n3", peer(1000));
    }

    private static Situations cutOff() {
        return voter().silent().answers(Situations.standbyAnswer(1000, false));
    }

    public static Stream<Arguments> all() {
        PeerAnswer preferred = peer(false, 1000, 2, Tags.of(Map.of("failover_priority", 5)));
        return Stream.of(
                row(
                        "the voter still confirms commits",
                        voted().heard("n3", CONFIRMING),
                        "election.lacks-votes"),
                row(
                        "the voter confirms no more commits",
                        voted().heard("n3", peer(1000)),
                        "election.wins"),
                row(
                        "the voter confirms, but the former primary is stopped",
                        voter().set("fast_failover", false)
                                .vacant()
                                .heard("n3", CONFIRMING)
                                .heard("n1", STOPPED),
                        "election.wins"),
                row(
                        "the voter confirms, and the stopped former leader has lost etcd",
                        voted().without("n1").heard("n3", CONFIRMING).heard("n1", STOPPED),
                        "election.lacks-votes"),
                row(
                        "the voter confirms, and the stopped former leader is still in maintenance mode",
                        voted().change(
                                        "n1",
                                        _ ->
                                                Published.member(
                                                        Situations.leader().paused().get(),
                                                        Optional.empty()))
                                .heard("n3", CONFIRMING)
                                .heard("n1", STOPPED),
                        "election.lacks-votes"),
                row(
                        "a voter that reconnects, and WAL arrived without a leader",
                        votedAfterWalGrew(1),
                        "election.wal-still-flows"),
                row(
                        "a voter that has waited for the primary that sent WAL",
                        votedAfterWalGrew(8),
                        "election.wins"),
                row(
                        "the voter confirms, and the former primary left sessions behind",
                        voted().heard("n3", CONFIRMING)
                                .heard(
                                        "n1",
                                        new PeerAnswer.NoPosition(
                                                ServerState.CRASHED, ServerRole.DEMOTED)),
                        "election.lacks-votes"),
                row(
                        "a voter, and the former leader doesn't answer",
                        voter().vacant().heard("n3", peer(1001)),
                        "election.stops-confirming"),
                row(
                        "a voter, and the election takes long",
                        voter().vacantFor(ofSeconds(2)).unfit("no guard"),
                        "election.stops-confirming"),
                row(
                        "a voter, and the former primary answers",
                        voter().vacantFor(ofSeconds(9)).heard("n1", peer(true, 0, 2, Tags.NONE)),
                        "election.primary-alive"),
                row(
                        "a voter in maintenance mode",
                        voter().vacantFor(ofSeconds(9)).paused(),
                        "election.paused"),
                row(
                        "a voter that confirmed a leader in failsafe mode",
                        voter().vacantFor(ofSeconds(9))
                                .set("failsafe_mode", true)
                                .yields(ofSeconds(9)),
                        "election.yields"),
                row(
                        "a voter without etcd and without a stream",
                        cutOff(),
                        "store.stops-confirming"),
                row("a voter without etcd that streams", voter().silent(), "store.reader-goes-on"),
                row(
                        "a voter without etcd in failsafe mode",
                        cutOff().set("failsafe_mode", true),
                        "store.reader-goes-on"),
                row(
                        "a member in the last leader's site has as much WAL",
                        standby()
                                .vacantFor(ofSeconds(4))
                                .sites("aba")
                                .currentSite("a")
                                .heard("n3", peer(1000)),
                        "election.other-is-in-leaders-site"),
                row(
                        "that member has less WAL",
                        standby()
                                .vacantFor(ofSeconds(4))
                                .sites("aba")
                                .currentSite("a")
                                .heard("n3", peer(999)),
                        "election.wins"),
                row(
                        "that member hasn't taken the key in time",
                        standby()
                                .vacantFor(ofSeconds(5))
                                .sites("aba")
                                .currentSite("a")
                                .heard("n3", peer(1000)),
                        "election.wins"),
                row(
                        "the last leader's site outranks a priority",
                        standby()
                                .vacantFor(ofSeconds(4))
                                .sites("aab")
                                .currentSite("a")
                                .heard("n3", preferred),
                        "election.wins"),
                row(
                        "a member with priority hasn't taken the key yet",
                        standby().vacantFor(ofSeconds(29)).heard("n3", preferred),
                        "election.other-has-priority"),
                row(
                        "a member with priority hasn't taken the key for a ttl",
                        standby().vacantFor(ofSeconds(30)).heard("n3", preferred),
                        "election.wins"));
    }
}
