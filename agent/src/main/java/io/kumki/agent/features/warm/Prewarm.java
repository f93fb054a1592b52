package io.kumki.agent.features.warm;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.node.Companion;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.history.Following;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.Upstream;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;

/** Decides when a standby that may take over has a round of {@link Warming}. */
public final class Prewarm implements Companion {

    /** A new primary's statistics show little at first, and the members are busy following it. */
    private static final Duration SETTLING = Duration.ofMinutes(1);

    /** With 200,000 relations, a round costs the primary about 0.3 s of CPU time. */
    private static final Duration INTERVAL = Duration.ofSeconds(30);

    /** After a failure, and while the primary writes no WAL. Its clients may still be reading. */
    private static final Duration RARELY = Duration.ofMinutes(15);

    /** A standby with more WAL to replay needs its disk for that. */
    private static final long MOST_UNREPLAYED_BYTES = 16 << 20;

    private final Supplier<PostgresConfig> configuration;
    private final LongSupplier nanoClock;
    private final PeriodicWork rounds =
            new PeriodicWork(
                    Background.platform("prewarm"),
                    LoggerFactory.getLogger(Prewarm.class),
                    "can't keep this standby's caches warm, so it would be slow after a promotion; let the superuser log in to the primary from here, or set prewarm: false");
    private volatile boolean wanted;
    private Warming warming;
    private String serverStart = "";
    private int timeline;
    private long timelineSinceNanos;
    private Lsn atLastRound = Lsn.ZERO;

    /**
     * @param configuration called on the loop's context
     */
    public Prewarm(Supplier<PostgresConfig> configuration, LongSupplier nanoClock) {
        this.configuration = configuration;
        this.nanoClock = nanoClock;
        this.warming = new Warming(nanoClock, () -> wanted);
    }

    @Override
    public void afterTurn(Situation s) {
        if (s.timeline() != 0 && s.timeline() != timeline) {
            timeline = s.timeline();
            timelineSinceNanos = s.nowNanos();
        }
        Optional<Upstream> primary = source(s);
        wanted = primary.isPresent() && s.since(timelineSinceNanos).compareTo(SETTLING) >= 0;
        if (!wanted) {
            return;
        }
        String started = s.server().answer().orElseThrow().info().postmasterStartTime();
        if (!started.equals(serverStart)) {
            serverStart = started;
            warming = new Warming(nanoClock, () -> wanted);
            rounds.makeDue();
        }
        boolean rarely = s.position().equals(atLastRound) || rounds.failed();
        if (rounds.isDue(rarely ? RARELY : INTERVAL)) {
            atLastRound = s.position();
            start(warming, configuration.get(), primary.orElseThrow());
        }
    }

    /** The primary, if this member is a likely successor with time to spare. */
    static Optional<Upstream> source(Situation s) {
        boolean likely =
                s.synchronousMode() == SynchronousMode.OFF
                        ? !s.followsRemote()
                        : s.cluster().sync().namesStandby(s.me());
        boolean atEase =
                s.server().answer().orElse(null) instanceof Answer.Standby standby
                        && !standby.delayed()
                        && standby.position().bytesBeyond(standby.replayedLsn())
                                <= MOST_UNREPLAYED_BYTES
                        && s.ongoing().isEmpty()
                        && s.cluster().procedure().isEmpty()
                        && !s.paused();
        return s.settings().prewarm() && likely && atEase && !s.self().tags().nofailover()
                ? Following.leader(s.self(), s.cluster())
                : Optional.empty();
    }

    private void start(Warming work, PostgresConfig config, Upstream leader) {
        Target primary =
                Target.of(config, leader.host(), leader.port(), config.superuser(), "prewarm");
        rounds.startSoon(() ->
                work.round(primary, Target.local(config, "prewarm"), config.files().dataDir()));
    }
}
