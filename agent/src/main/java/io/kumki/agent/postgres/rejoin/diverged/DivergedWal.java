package io.kumki.agent.postgres.rejoin.diverged;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.SegmentFile;
import io.kumki.agent.postgres.files.WalSegment;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.rejoin.HistoryFile;
import io.kumki.agent.postgres.rejoin.ServerSettings;
import io.kumki.agent.postgres.rejoin.Source;
import io.kumki.agent.postgres.rejoin.WalCommand;
import io.kumki.agent.postgres.rejoin.compare.DivergenceCheck;
import io.kumki.common.files.AtomicFiles;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.TimelineHistory.Entry;
import io.kumki.ha.model.Divergence;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.Upstream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Copies the WAL that only this member has into {@link KeptWal}, before a rewind or a copy removes
 * it. The server must be stopped. Calls block.
 *
 * <p>A hard link wouldn't do, because pg_rewind and PostgreSQL overwrite segments in place.
 */
public final class DivergedWal {

    private static final Logger LOG = LoggerFactory.getLogger(DivergedWal.class);

    private static final Duration FETCH_LIMIT = Duration.ofMinutes(5);

    /** The copies leave this many segments of the volume, with which the server can start. */
    private static final int SPARE_SEGMENTS = 2;

    /** PostgreSQL's own name for a fetched segment. It removes a file that is left there. */
    private static final String FETCHED = "pg_wal/RECOVERYXLOG";

    private final PostgresConfig config;
    private final PgPrograms programs;
    private final Cancellation cancellation;
    private final Path dataDir;
    private final Path wal;
    private final KeptWal kept;

    public DivergedWal(PostgresConfig config, PgPrograms programs, Cancellation cancellation) {
        this.config = config;
        this.programs = programs;
        this.cancellation = cancellation;
        this.dataDir = config.files().dataDir();
        this.wal = dataDir.resolve("pg_wal");
        this.kept = new KeptWal(config);
    }

    /**
     * Keeps the WAL that {@code upstream} lacks, if there is any. WAL without a commit is given up
     * if it can't be copied, so that a full disk doesn't cost the cluster a standby for nothing.
     *
     * @throws IOException if WAL that may have commits isn't kept; the data must then stay
     */
    public void keep(Upstream upstream) throws IOException {
        Optional<WalTail> found = tail(upstream);
        if (found.isEmpty()) {
            return;
        }
        WalTail tail = found.get();
        Path piece = kept.piece(tail.name());
        if (kept.has(piece)) {
            return;
        }
        WalTail.Content local = tail.read(wal);
        if (local.complete() && local.readLsn().equals(tail.fork())) {
            return; // the local WAL ends before the fork
        }
        try {
            store(tail, piece);
        } catch (IOException e) {
            kept.abandon();
            if (local.commits() > 0 || !local.complete()) {
                throw new IOException(
                        "the data stays, because its "
                                + tail.summary(local)
                                + ", can't be kept in "
                                + piece
                                + " ("
                                + e
                                + "). Make room there, or give up that WAL with \""
                                + config.reinitCommand()
                                + "\"",
                        e);
            }
            LOG.atWarn()
                    .addKeyValue("directory", piece)
                    .addKeyValue("error", e.toString())
                    .log("the diverged WAL can't be kept; it has no commit, so nothing is lost");
        }
    }

    private Optional<WalTail> tail(Upstream upstream) throws IOException {
        ControlFile control = ControlFile.read(programs, dataDir);
        int timeline = Math.max(control.timeline(), control.minRecoveryEndTimeline());
        Source.Identity theirs = identify(upstream);
        if (!theirs.systemIdentifier().equals(control.systemIdentifier())) {
            return Optional.empty(); // such as the data from before a major upgrade
        }
        List<Entry> history =
                HistoryFile.entries(dataDir, timeline)
                        .orElseGet(() ->
                                theirs.history().stream()
                                        .filter(ended -> ended.timeline() < timeline)
                                        .toList());
        Fork.Line own = new Fork.Line(history, timeline);
        return Fork.of(own, new Fork.Line(theirs.history(), theirs.timeline()))
                .or(() -> forkOfNamesakes(own, upstream))
                .map(fork ->
                        new WalTail(
                                own,
                                fork,
                                control.checkpointLsn().max(control.minRecoveryEnd()),
                                (int) control.number("WAL block size"),
                                control.number("Bytes per WAL segment")));
    }

    private Source.Identity identify(Upstream upstream) throws IOException {
        try {
            return Source.ofPrimary(config, upstream).identify(1);
        } catch (SQLException e) {
            throw new IOException(
                    "the data stays, because the timeline history of "
                            + upstream
                            + " can't be read: "
                            + e.getMessage(),
                    e);
        }
    }

    /** Two members that were promoted at the same position have one history, but other WAL. */
    private Optional<Lsn> forkOfNamesakes(Fork.Line own, Upstream upstream) {
        DivergenceCheck check =
                new DivergenceCheck(() -> config, programs, () -> Postmaster.STOPPED);
        return !own.history().isEmpty() && check.assess(upstream) instanceof Divergence.Diverged
                ? Optional.of(own.history().getLast().switchLsn())
                : Optional.empty();
    }

    private void store(WalTail tail, Path piece) throws IOException {
        Path draft = kept.begin();
        List<String> segments = tail.segments(wal);
        long present = segments.stream().filter(name -> Files.exists(wal.resolve(name))).count();
        mustHaveRoom(draft, (present + SPARE_SEGMENTS) * tail.segmentBytes());
        boolean archiveAnswers = true;
        for (String name : segments) {
            if (SegmentFile.isWritten(wal.resolve(name))) {
                AtomicFiles.flush(Files.copy(wal.resolve(name), draft.resolve(name)));
            } else if (archiveAnswers) {
                archiveAnswers = fetch(name, draft);
            }
            if (cancellation.cancelled()) {
                throw new IOException("the work was cancelled");
            }
        }
        Path history = HistoryFile.file(dataDir, tail.line().timeline());
        if (Files.exists(history)) {
            Path copy = draft.resolve(WalSegment.historyName(tail.line().timeline()));
            AtomicFiles.flush(Files.copy(history, copy));
        }
        WalTail.Content content = tail.read(draft);
        kept.finish(piece, tail.summary(content));
        LOG.atLevel(content.commits() > 0 ? Level.WARN : Level.INFO)
                .addKeyValue("wal", kept.described(piece))
                .log("kept the WAL that only this member had; see docs/trouble/rejoin.md");
    }

    private static void mustHaveRoom(Path directory, long bytes) throws IOException {
        long free = directory.toFile().getUsableSpace();
        if (free < bytes) {
            throw new IOException(
                    (bytes >> 20) + " MB are needed, and " + (free >> 20) + " are free");
        }
    }

    /** A checkpoint after the fork may have recycled a segment. Returns whether it was fetched. */
    private boolean fetch(String segment, Path draft) throws IOException {
        Optional<String> command =
                ServerSettings.value(programs, config, "restore_command")
                        .or(() -> ServerSettings.standbyRestoreCommand(config));
        if (command.isEmpty()) {
            return false;
        }
        Path fetched = dataDir.resolve(FETCHED);
        Files.deleteIfExists(fetched);
        ProgramRun run =
                Programs.run(
                        WalCommand.call(command.get(), segment, FETCHED, dataDir)
                                .within(FETCH_LIMIT)
                                .cancelledBy(cancellation));
        if (!run.succeeded() || Files.notExists(fetched)) {
            Files.deleteIfExists(fetched);
            LOG.atWarn()
                    .addKeyValue("segment", segment)
                    .addKeyValue("error", run.summary())
                    .log("restore_command can't fetch a segment, so the kept WAL has a gap");
            return false;
        }
        AtomicFiles.flush(Files.copy(fetched, draft.resolve(segment)));
        Files.delete(fetched);
        return true;
    }
}
