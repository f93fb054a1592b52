package io.kumki.agent.postgres.health;

import io.kumki.agent.postgres.files.FullVolume;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.process.Heartbeat;
import io.kumki.agent.postgres.process.ServerProcess;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.common.background.PeriodicWork;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Stall;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.AccessMode;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks every second whether the primary can commit, on a thread of its own, and wakes the loop
 * while it can't. It only reads, so an idle database stays idle.
 */
public final class StallWatch implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(StallWatch.class);

    private static final Duration STEP = Duration.ofSeconds(1);

    /** A shorter stall isn't reported. A large sort, for example, fills a volume for a moment. */
    private static final Duration SHORTEST = Duration.ofSeconds(3);

    /**
     * The flush position, and the processes that wait for a file or, for a second, for a standby.
     */
    private static final String WAITS =
            """
            SELECT pg_current_wal_flush_lsn()::text, pid, wait_event
              FROM (SELECT WHERE NOT pg_is_in_recovery()) primary_only
              LEFT JOIN pg_stat_get_activity(NULL)
                ON wait_event_type = 'IO' AND (wait_event ~* '^wal(init)?(write|sync)$'
                     OR backend_type = 'client backend' AND wait_event ~* '^(datafile|slru|aio)')
                OR wait_event = 'SyncRep' AND query_start < now() - interval '1 s'
            """;

    private final ServerSetup installation;
    private final ServerProcess process;
    private final Heartbeat heartbeat;
    private final LongSupplier clock;
    private final Thread thread =
            Thread.ofPlatform().daemon().name("stall-watch").unstarted(this::run);
    private volatile Runnable listener = () -> {};
    private volatile Optional<Watched> watched = Optional.empty();

    /** One run of the primary, and what was found during it. */
    private record Watched(
            ProcessIdentity server,
            DiskWaits waits,
            NewSessionCheck logins,
            Trouble disk,
            Trouble volumes,
            Trouble sessions) {}

    /**
     * @param clock monotonic nanoseconds
     */
    public StallWatch(
            ServerSetup installation,
            ServerProcess process,
            Heartbeat heartbeat,
            LongSupplier clock) {
        this.installation = installation;
        this.process = process;
        this.heartbeat = heartbeat;
        this.clock = clock;
    }

    /** Begins the checks. */
    public void listen(Runnable toBeWoken) {
        listener = toBeWoken;
        if (thread.getState() == Thread.State.NEW) {
            thread.start();
        }
    }

    /** Watches the observed server if it runs as a primary. It accesses the disk. */
    public void follow(LocalServer seen) {
        boolean primary =
                seen.primary()
                        || seen.running()
                                && seen.answer().isEmpty()
                                && seen.control()
                                        .filter(control -> !control.standbySignal())
                                        .isPresent();
        Optional<ProcessIdentity> server = process.postmaster().filter(_ -> primary);
        if (!server.equals(watched.map(Watched::server))) {
            watched = server.flatMap(this::watch);
            LockSupport.unpark(thread);
        }
    }

    private Optional<Watched> watch(ProcessIdentity server) {
        try {
            Trouble sessions = new Trouble(clock);
            return Optional.of(
                    new Watched(
                            server,
                            DiskWaits.of(installation.dataDir(), installation.walDirectory()),
                            new NewSessionCheck(installation, sessions),
                            new Trouble(clock),
                            new Trouble(clock),
                            sessions));
        } catch (IOException e) {
            LOG.atDebug()
                    .addKeyValue("error", e.toString())
                    .log("can't find the server's volumes; trying again at the next observation");
            return Optional.empty();
        }
    }

    /**
     * The worst stall, which is one that blocks every write and rules out a clean stop. Doesn't
     * block.
     */
    public Optional<Stall> current() {
        return watched.stream()
                .flatMap(now -> Stream.of(now.disk(), now.volumes(), now.sessions()))
                .flatMap(trouble -> trouble.current().stream())
                .filter(stall -> stall.age().compareTo(SHORTEST) >= 0)
                .min(Comparator.comparing(Stall::cause));
    }

    private void run() {
        PeriodicWork.repeatHere(
                LOG, "can't check whether the primary commits; trying again", STEP, this::check);
    }

    private void check() throws InterruptedException {
        if (watched.isEmpty()) {
            LockSupport.park(); // until follow() finds a primary
            return;
        }
        boolean stalled = current().isPresent();
        Thread.sleep(STEP);
        Watched now = watched.filter(known -> known.server().alive()).orElse(null);
        if (now == null) {
            return;
        }
        // a server that stops or recovers would log each connection
        boolean accepts = process.file().map(PostmasterPid::ready).orElse(true);
        boolean suspect = accepts && lookAtWaits(now);
        if (accepts) {
            now.logins().startIfDue();
        }
        lookAtVolumes(now.volumes());
        if (suspect || stalled || current().isPresent()) {
            listener.run();
        }
    }

    /**
     * Returns whether the loop should look, because commits wait for a standby or the server is
     * silent.
     */
    private boolean lookAtWaits(Watched now) {
        Optional<Waits> seen;
        try {
            seen =
                    heartbeat
                            .askIfConnected(now.server(), STEP, StallWatch::waits)
                            .flatMap(waits -> waits);
        } catch (SQLException e) {
            LOG.atDebug().addKeyValue("error", e.getMessage()).log("server gave no answer");
            return true;
        }
        seen.ifPresent(waits -> {
            DiskWaits.Finding finding = now.waits().look(waits.flushedLsn(), waits.forDisk());
            if (finding != DiskWaits.Finding.STANDS_STILL) {
                now.disk().over();
            }
            if (finding != DiskWaits.Finding.NO_WAIT) {
                now.disk()
                        .seen(
                                Stall.Cause.DISK_HANGS,
                                "it waits for a disk that completes nothing",
                                WriteThrottle.longestHold(now.server().pid()));
            }
        });
        return seen.filter(Waits::forStandby).isPresent();
    }

    private record Waits(Lsn flushedLsn, List<DiskWaits.Waiter> forDisk, boolean forStandby) {}

    /** Empty on a standby. */
    private static Optional<Waits> waits(Connection connection) throws SQLException {
        String flushed = null;
        List<DiskWaits.Waiter> forDisk = new ArrayList<>();
        boolean forStandby = false;
        try (PreparedStatement statement = connection.prepareStatement(WAITS);
                ResultSet row = statement.executeQuery()) {
            while (row.next()) {
                flushed = row.getString(1);
                String event =
                        Objects.requireNonNullElse(row.getString(3), "").toLowerCase(Locale.ROOT);
                if (event.equals("syncrep")) {
                    forStandby = true;
                } else if (!event.isEmpty()) {
                    forDisk.add(new DiskWaits.Waiter(row.getLong(2), event));
                }
            }
        }
        return flushed == null
                ? Optional.empty()
                : Optional.of(new Waits(Lsn.parse(flushed), forDisk, forStandby));
    }

    private void lookAtVolumes(Trouble trouble) {
        for (Path directory : List.of(installation.walDirectory(), installation.dataDir())) {
            try {
                directory.getFileSystem().provider().checkAccess(directory, AccessMode.WRITE);
            } catch (AccessDeniedException | NoSuchFileException _) {
                continue; // the observation of the data directory reports these
            } catch (IOException e) {
                trouble.seen(
                        Stall.Cause.STORAGE_FAILS,
                        "its storage takes no writes (" + e.getMessage() + ")");
                return;
            }
            if (FullVolume.holds(directory)) {
                trouble.seen(Stall.Cause.FULL, "the volume of " + directory + " is full");
                return;
            }
        }
        trouble.over();
    }

    @Override
    public void close() {
        watched = Optional.empty();
        thread.interrupt();
    }
}
