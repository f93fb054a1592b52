package io.kumki.ha.leader;

import static io.kumki.ha.RulesTest.row;
import static io.kumki.ha.Situations.peer;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.WaitLimit;
import io.kumki.ha.Situations;
import io.kumki.ha.model.LocalServer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/** What a switchover waits for while the primary still serves. */
public final class SwitchoverWaitRows {

    private static final WaitLimit USUAL = WaitLimit.DEFAULT;
    private static final WaitLimit GIVES_UP = new WaitLimit(Duration.ofSeconds(15), true);
    private static final String WAITS = "switchover.waits-for-moment";
    private static final String STOPS = "switchover.stops-primary";

    private SwitchoverWaitRows() {}

    public static Stream<Arguments> all() {
        return Stream.of(
                row("a young transaction from before the request", busy(5, 1000), WAITS),
                row(
                        "a young transaction from after it",
                        busy(999, 1000).prepared(USUAL, seconds(3)),
                        STOPS),
                row("a long transaction", busy(1000, 1000).prepared(USUAL, seconds(14)), WAITS),
                row("the wait is over", busy(20_000, 1000).prepared(USUAL, seconds(15)), STOPS),
                row("no wait", busy(20_000, 1000).prepared(WaitLimit.NONE, seconds(0)), STOPS),
                row(
                        "giving up",
                        busy(20_000, 1000).prepared(GIVES_UP, seconds(15)),
                        "switchover.gives-up"),
                row("a failover doesn't wait", busy(20_000, 1000).request("", "n2", ""), STOPS),
                row("blocked replay", busy(0, 1008).prepared(USUAL, seconds(3)), WAITS),
                row("an incomplete last record", busy(0, 8192).prepared(USUAL, seconds(3)), STOPS),
                row(
                        "a scheduled request doesn't expire while it waits",
                        busy(60_000, 1000)
                                .request("n1", "n2", "2026-01-02T03:03:25Z")
                                .prepared(new WaitLimit(seconds(60), false), seconds(40)),
                        WAITS),
                row(
                        "a plain request outlasts a burst of writes during its wait",
                        busy(5000, 1000)
                                .prepared(USUAL, seconds(3))
                                .request("n1", "n2", "")
                                .set("maximum_lag_on_failover", 10)
                                .heard("n2", peer(900)),
                        "switchover.prepares-candidate"),
                row(
                        "its rolling restart was cancelled",
                        busy(5000, 1000)
                                .prepared(USUAL, seconds(3))
                                .requestedBy("a rolling restart"),
                        "switchover.gives-up"),
                row("not synchronous, plain request", asynchronous(), "switchover.refused"),
                row(
                        "not synchronous yet",
                        asynchronous().prepared(WaitLimit.NONE, seconds(9)),
                        "switchover.prepares-candidate"),
                row(
                        "never synchronous",
                        asynchronous().prepared(USUAL, seconds(15)),
                        "switchover.refused"),
                row(
                        "an unreachable candidate isn't awaited",
                        asynchronous().heardNobody().prepared(USUAL, seconds(0)),
                        "switchover.refused"));
    }

    private static Situations asynchronous() {
        return busy(0, 1000).set("synchronous_mode", true).sync(0, "n1", "n3");
    }

    /** The standbys have replayed up to 1000. */
    private static Situations busy(long transactionMillis, long flushed) {
        LocalServer.ServerInfo idle = Situations.INFO;
        LocalServer.ServerInfo info =
                new LocalServer.ServerInfo(
                        idle.postmasterStartTime(),
                        idle.version(),
                        idle.senders(),
                        idle.sync(),
                        "",
                        Optional.of(Duration.ofMillis(transactionMillis)));
        return Situations.leader()
                .answers(new LocalServer.Answer.Primary(info, 2, new Lsn(flushed), List.of()))
                .request("n1", "n2", "")
                .heard("n2", peer(1000));
    }

    private static Duration seconds(long count) {
        return Duration.ofSeconds(count);
    }
}
