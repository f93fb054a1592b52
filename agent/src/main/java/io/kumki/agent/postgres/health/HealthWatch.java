package io.kumki.agent.postgres.health;

import io.kumki.agent.postgres.files.ArchiveBacklog;
import io.kumki.agent.postgres.rejoin.diverged.KeptWal;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.ha.model.Health;
import io.kumki.ha.model.LocalServer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;

/** Adds the state of the volumes and the cause of a crash to an observation. Calls block. */
public final class HealthWatch {

    /** While a server is down, the cause is checked repeatedly, because it may have been fixed. */
    private static final Duration AGAIN = Duration.ofSeconds(5);

    private final ServerSetup installation;
    private final VolumeWatch volumes;
    private final ArchiverWatch archiver = new ArchiverWatch();
    private final StandbyCrashes crashes = new StandbyCrashes();
    private final LongSupplier clock;
    private final InstantSource wall;
    private final AtomicReference<Look> last = new AtomicReference<>(Look.NONE);
    private final AtomicReference<String> cluster = new AtomicReference<>("");
    private final AtomicBoolean ran = new AtomicBoolean();
    private volatile List<String> divergedWal = List.of();

    /**
     * @param clock monotonic nanoseconds
     */
    public HealthWatch(ServerSetup installation, LongSupplier clock, InstantSource wall) {
        this.installation = installation;
        this.volumes = new VolumeWatch(installation, clock);
        this.clock = clock;
        this.wall = wall;
    }

    /**
     * @param atNanos when; empty if there was none since the server ended
     */
    private record Look(OptionalLong atNanos, Optional<Health.Cause> cause) {
        static final Look NONE = new Look(OptionalLong.empty(), Optional.empty());
    }

    /** From now on data with this system identifier are ours, and may be written to. */
    public void clusterIs(String systemIdentifier) {
        if (!cluster.getAndSet(systemIdentifier).equals(systemIdentifier)) {
            last.set(Look.NONE);
        }
    }

    /**
     * @param archives false if {@code archive_mode} is off. The marks in {@code archive_status}
     *     then mean nothing, and the crash recovery before a rewind leaves some
     */
    public LocalServer examined(LocalServer server, boolean archives) {
        if (server.answer().isPresent()) {
            crashes.answers(clock.getAsLong());
        }
        if (server.running()) {
            ran.set(true);
        }
        if (server.primary() && archives) {
            archiver.look(installation.walDirectory(), clock.getAsLong());
        } else if (new ArchiveBacklog(installation.dataDir()).exists()) {
            archiver.look(
                    installation.walDirectory().resolve(ArchiveBacklog.DIRECTORY),
                    clock.getAsLong());
        } else {
            archiver.reset();
        }
        divergedWal = new KeptWal(installation.config()).described();
        return server.withHealth(
                new Health(volumes.look().withArchiverStuck(archiver.stuckOn()), cause(server))
                        .withStandbyCrashes(crashes.described())
                        .withDivergedWal(divergedWal)
                        .withArchiveBacklog(archiver.backlog(wall.instant()))
                        .withRedoBytes(new RedoSize(installation).of(server)));
    }

    /** Adds the last known facts, and does nothing that could block. */
    public LocalServer remembered(LocalServer server) {
        return server.withHealth(
                new Health(volumes.last().withArchiverStuck(archiver.stuckOn()), last.get().cause())
                        .withStandbyCrashes(crashes.described())
                        .withDivergedWal(divergedWal)
                        .withArchiveBacklog(archiver.backlog(wall.instant())));
    }

    /**
     * After a failed start the cause is checked at once, because the known one belongs to the
     * previous crash.
     */
    public void startedAnew() {
        last.set(Look.NONE);
        ran.set(true);
    }

    /** A stop by force leaves the same files as a crash. */
    public void stopsServer() {
        ran.set(false);
    }

    /** A failed start leaves the same state: the primary's WAL doesn't end in a clean shutdown. */
    private Optional<Health.Cause> cause(LocalServer server) {
        boolean died =
                server.postmaster() == LocalServer.Postmaster.STOPPED
                        && server.control()
                                .filter(control ->
                                        control.state().unclean()
                                                || control.state()
                                                        == LocalServer.ClusterState
                                                                .IN_ARCHIVE_RECOVERY)
                                .isPresent();
        // a rewind or a copy leaves such a control file too, although no server has run on it
        boolean justEnded =
                server.postmaster() == LocalServer.Postmaster.STOPPED && ran.getAndSet(false);
        if (!died) {
            last.set(Look.NONE);
            return Optional.empty();
        }
        Look before = last.get();
        long now = clock.getAsLong();
        if (before.atNanos().isPresent() && now - before.atNanos().getAsLong() < AGAIN.toNanos()) {
            return before.cause();
        }
        boolean ours =
                server.control()
                        .filter(control -> control.systemIdentifier().equals(cluster.get()))
                        .isPresent();
        Optional<Health.Cause> cause =
                (ours
                                ? CrashCauseFinder.refused(
                                        installation.dataDir(), installation.walDirectory())
                                : Optional.<Health.Cause>empty())
                        .or(() -> CrashCauseFinder.said(installation.dataDir(), wall.instant()));
        last.set(new Look(OptionalLong.of(now), cause));
        if (justEnded
                && server.control().filter(LocalServer.ControlData::standbySignal).isPresent()) {
            crashes.crashed(cause, now);
        }
        return cause;
    }
}
