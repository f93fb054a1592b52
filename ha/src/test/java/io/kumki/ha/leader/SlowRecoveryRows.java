package io.kumki.ha.leader;

import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.peer;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.Situations;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.PermanentSlot;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/** A crashed primary with {@code fast_failover} takes the quicker way. */
public final class SlowRecoveryRows {

    private static final long GB = 1L << 30;
    private static final String IN_PLACE = "recovery.restarts-crashed-primary";
    private static final String STOPS = "server.stops-to-hand-over";

    private SlowRecoveryRows() {}

    public static Stream<Arguments> all() {
        return Stream.of(
                argumentSet("an idle server restarts in place", crashed(0), IN_PLACE),
                argumentSet("a long recovery hands over", crashed(GB), "recovery.hands-over"),
                argumentSet(
                        "a long recovery without the option",
                        crashed(GB).set("fast_failover", false),
                        IN_PLACE),
                argumentSet(
                        "a long recovery within primary_stall_timeout",
                        crashed(GB).set("primary_stall_timeout", 30),
                        IN_PLACE),
                argumentSet("a long recovery with Citus", crashed(GB).citus(), IN_PLACE),
                argumentSet(
                        "a long recovery of a member that couldn't rejoin",
                        crashed(GB).rejoin(false, false, false),
                        IN_PLACE),
                argumentSet(
                        "a long recovery, and the successor has more to replay",
                        crashed(GB).heard("n2", peer(2 * GB).withReplayedLsn(new Lsn(1000))),
                        IN_PLACE),
                argumentSet(
                        "a long recovery, and the successor lacks a logical slot",
                        crashed(GB)
                                .permanent("feed", new PermanentSlot.Logical("shop", "pgoutput")),
                        IN_PLACE),
                argumentSet(
                        "a long recovery in strict mode, without a standby for the successor",
                        crashed(GB).set("synchronous_mode_strict", true),
                        IN_PLACE),
                argumentSet("a long recovery after a backend's crash", recovers(GB, 0), STOPS),
                argumentSet("a short recovery is on time", recovers(0, 5), "server.starting"),
                argumentSet("a short recovery is overdue", recovers(0, 6), STOPS),
                argumentSet(
                        "the agent's own start is overdue",
                        recovers(0, 6)
                                .doingFor(ofSeconds(6), new Operation.StartPrimary(ofSeconds(300))),
                        STOPS),
                argumentSet(
                        "a start after a clean stop is slow",
                        ready(0).stopped(ClusterState.SHUT_DOWN, false)
                                .mute(Postmaster.STARTING)
                                .crashedFor(ofSeconds(6)),
                        "server.starting"));
    }

    private static Situations ready(long redoBytes) {
        return leader().fastFailover()
                .set("synchronous_mode", true)
                .sync(0, "n1", "n2")
                .rejoin(true, false, false)
                .redo(redoBytes)
                .heard("n2", peer(1000).withReplayedLsn(new Lsn(1000)));
    }

    private static Situations crashed(long redoBytes) {
        return ready(redoBytes).stopped(ClusterState.IN_PRODUCTION, false);
    }

    private static Situations recovers(long redoBytes, int seconds) {
        return crashed(redoBytes).mute(Postmaster.STARTING).crashedFor(ofSeconds(seconds));
    }
}
