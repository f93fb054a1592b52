package io.kumki.ha.standby;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.Standstill;
import java.time.Duration;
import java.util.Optional;

/** Detects a {@link Standstill} of the local standby. */
public final class StandstillCheck {

    private StandstillCheck() {}

    /**
     * What a turn shows; empty if this member doesn't stand still. A restart, or a missed answer of
     * the server or of etcd, is no progress, so it doesn't end a standstill.
     */
    static Optional<Standstill> look(Situation s) {
        if (s.server().answer().isEmpty()) {
            return s.memory().standby().standstill();
        }
        return lacking(s)
                .map(standby ->
                        s.memory()
                                .standby()
                                .standstill()
                                .filter(before -> before.matches(standby))
                                .map(before -> before.seen(s.nowNanos()))
                                .orElseGet(() ->
                                        new Standstill(
                                                standby.receivedLsn(),
                                                standby.replayedLsn(),
                                                s.nowNanos(),
                                                s.nowNanos())));
    }

    /** How long the standstill has lasted; empty as soon as the server shows progress. */
    public static Optional<Duration> lasting(Situation s) {
        return lacking(s)
                .flatMap(standby ->
                        s.memory().standby().standstill().filter(still -> still.matches(standby)))
                .map(still -> Duration.ofNanos(still.seenNanos() - still.sinceNanos()));
    }

    /** This member as a standby, if its leader has published a position beyond its own. */
    private static Optional<LocalServer.Answer.Standby> lacking(Situation s) {
        return s.server()
                .answer()
                .filter(LocalServer.Answer.Standby.class::isInstance)
                .map(LocalServer.Answer.Standby.class::cast)
                .filter(_ -> (s.otherLeads() || s.etcdSilent()) && !s.self().tags().nostream())
                .filter(standby -> !standby.replayPaused() && !standby.delayed())
                .filter(standby -> leaderPosition(s).compareTo(standby.position()) > 0);
    }

    /** As the leader has published it; zero if it hasn't. */
    public static Lsn leaderPosition(Situation s) {
        return s.cluster().status().leaderLsn().orElse(Lsn.ZERO);
    }
}
