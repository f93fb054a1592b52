package io.kumki.agent.postgres.rejoin.rewind;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.CoveredServerMarker;
import io.kumki.agent.postgres.files.DataModes;
import io.kumki.agent.postgres.files.VolumeFlush;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.rejoin.ServerSettings;
import io.kumki.agent.postgres.rejoin.Source;
import io.kumki.agent.postgres.rejoin.archive.ArchiveWait;
import io.kumki.agent.postgres.rejoin.data.IdleData;
import io.kumki.agent.postgres.rejoin.data.OwnFiles;
import io.kumki.agent.postgres.rejoin.data.UnfinishedMarker;
import io.kumki.agent.postgres.rejoin.diverged.DivergedWal;
import io.kumki.agent.postgres.sql.PgPass;
import io.kumki.common.files.AtomicFiles;
import io.kumki.ha.model.Upstream;
import io.kumki.ha.standby.RejoinStep;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a diverged data directory a standby's again by pg_rewind. Calls block: use a virtual
 * thread.
 *
 * <p>It stops the server. It checks that the source is a primary with a checkpoint on its timeline,
 * and does a dry run. It keeps or archives the pending segments, and keeps the {@link DivergedWal}.
 * Then it sets the marker, runs pg_rewind, and removes the marker. So an early failure leaves a
 * usable directory, and a directory with an interrupted rewind is never started.
 *
 * <p>The former local slots don't come back: pg_rewind empties {@code pg_replslot}.
 */
public final class Rewind {

    private static final Duration HELP = Duration.ofSeconds(5);

    /** What pg_rewind says (all majors, in English) when it compares no more than the numbers. */
    private static final String SAME_TIMELINE = "on the same timeline";

    /**
     * The source would compile pg_rewind's query for its files, which takes longer than running it.
     */
    private static final String NO_JIT = " -c jit=off";

    /** Once this has been read, so has all that pg_rewind printed before. */
    private static final Pattern LAST_ERROR = Pattern.compile("(?m)^pg_rewind: (error|fatal): ");

    private static final Logger LOG = LoggerFactory.getLogger(Rewind.class);

    private final Supplier<PostgresConfig> config;
    private final PgPrograms programs;
    private final Supplier<OperationResult> stop;
    private final AtomicBoolean answered = new AtomicBoolean();
    private final ArchiveWait archive = new ArchiveWait();

    /**
     * @param stop stops the local server if it runs, without a checkpoint before
     */
    public Rewind(
            Supplier<PostgresConfig> config, PgPrograms programs, Supplier<OperationResult> stop) {
        this.config = config;
        this.programs = programs;
        this.stop = stop;
    }

    /**
     * Whether pg_rewind can be used: setting, binary, and hints or checksums in the control file.
     */
    public boolean possible() {
        PostgresConfig current = config.get();
        if (!current.rejoin().usePgRewind() || !answers()) {
            return false;
        }
        try {
            return ControlFile.read(programs, current.files().dataDir()).canRewind();
        } catch (IOException e) {
            LOG.atDebug().addKeyValue("error", e.toString()).log("no control file: no rewind");
            return false;
        }
    }

    /** Whether the binary works; a working one is asked only once. */
    private boolean answers() {
        if (!answered.get()) {
            answered.set(
                    Programs.run(programs.call("pg_rewind", "--help").within(HELP)).succeeded());
        }
        return answered.get();
    }

    /** See the class. */
    public OperationResult run(Upstream leader, Cancellation cancellation) {
        PostgresConfig current = config.get();
        try {
            if (UnfinishedMarker.read(current.files().dataDir()).isPresent()) {
                return new OperationResult.Failed(
                        "earlier work in "
                                + current.files().dataDir()
                                + " was interrupted; only a new base backup can repair it");
            }
            OperationResult stopped = stop.get();
            if (!stopped.done()) {
                return stopped;
            }
            if (CoveredServerMarker.exists(current.files().dataDir())) {
                return new OperationResult.Postponed(CoveredServerMarker.REFUSAL);
            }
            IdleData old = new IdleData(current.files().dataDir(), cancellation);
            Source source = Source.ofPrimary(current, leader);
            Optional<String> notPrimary = source.notPrimary();
            if (notPrimary.isPresent()) {
                return new OperationResult.Postponed(notPrimary.get());
            }
            Optional<String> early = source.checkpointDue();
            if (early.isPresent()) {
                return new OperationResult.Postponed(early.get());
            }
            Optional<String> full = RewindSpace.lacking(current.files().dataDir(), source);
            if (full.isPresent()) {
                return new OperationResult.Failed(full.get());
            }
            try (PgPass.Temporary passwords = source.rewindPasswords()) {
                return rewind(current, old, source, passwords, leader, cancellation);
            }
        } catch (IdleData.KeptException e) {
            return new OperationResult.Postponed(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            return cancellation.cancelled()
                    ? new OperationResult.Cancelled()
                    : new OperationResult.Failed(
                            "cannot rewind to " + leader + ": " + e.getMessage());
        }
    }

    private OperationResult rewind(
            PostgresConfig current,
            IdleData old,
            Source source,
            PgPass.Temporary passwords,
            Upstream leader,
            Cancellation cancellation)
            throws IOException {
        Path dataDir = current.files().dataDir();
        DataModes.correctDirectory(dataDir);
        int major = programs.binaryMajor();
        Optional<String> ofServer = ServerSettings.value(programs, current, "restore_command");
        List<String> arguments =
                new ArrayList<>(
                        List.of(
                                "--target-pgdata=" + dataDir,
                                "--source-server=" + source.rewindConnInfo(major)));
        boolean inDataDir =
                ServerSettings.configFile(current).equals(dataDir.resolve("postgresql.conf"));
        boolean ownRestore = ofServer.isPresent() && (inDataDir && major >= 13 || major >= 15);
        if (ownRestore) {
            arguments.add("--restore-target-wal");
        }
        if (ownRestore && !inDataDir) {
            arguments.add("--config-file=" + ServerSettings.configFile(current));
        }
        if (major >= 13) {
            // it would start a server by the files, on whatever data_directory they name
            arguments.add("--no-ensure-shutdown");
        }

        arguments.addAll(current.rejoin().rewindOptions());
        ProgramCall call =
                passwords.give(
                        programs.call("pg_rewind")
                                .plus(arguments)
                                .with("PGOPTIONS", source.rewindOptions(major) + NO_JIT)
                                .cancelledBy(cancellation));
        MissingWal missing =
                new MissingWal(
                        dataDir,
                        ownRestore
                                ? Optional.empty()
                                : ofServer.or(() -> ServerSettings.standbyRestoreCommand(current)),
                        cancellation);
        DryRun dryRun = new DryRun(source);
        ProgramRun dry = missing.runWithFetching(() -> dryRun.of(call));
        old.mustBeDispensable();
        if (!dry.succeeded()) {
            return unchanged(dry, source, leader);
        }
        if (dry.output().contains(SAME_TIMELINE)) {
            return new OperationResult.Failed(
                    "pg_rewind from "
                            + leader
                            + ": both servers have the same timeline number, so it sees no difference;"
                            + " nothing was changed");
        }
        OwnFiles own = new OwnFiles(current);
        try (ReadOnlyFiles readOnly =
                new ReadOnlyFiles(file -> source.mayHave(dataDir.relativize(file)))) {
            readOnly.makeWritable(dataDir);
            try {
                DetachedArchiver.end(dataDir);
                own.keep(programs, OwnFiles.Logs.MOVED);
                if (!own.keepUnarchived()
                        && archive.lacksSegments(programs, current, cancellation)) {
                    return new OperationResult.Postponed(
                            "the archive doesn't accept WAL that only this member has, there is no room for a copy, and pg_rewind would remove it: see archive_command");
                }
                new DivergedWal(current, programs, cancellation).keep(leader);
                if (cancellation.cancelled()) {
                    return new OperationResult.Cancelled();
                }
                old.mustBeDispensable();
                OperationResult result = overwrite(dataDir, call, source, leader);
                if (result.done()) {
                    source.writeRecord();
                }
                return result;
            } finally {
                own.putBack();
            }
        }
    }

    private static OperationResult overwrite(
            Path dataDir, ProgramCall call, Source source, Upstream leader) throws IOException {
        boolean flushesVolumes = VolumeFlush.suits(dataDir);
        List<String> options =
                flushesVolumes ? List.of("--progress", "--no-sync") : List.of("--progress");
        UnfinishedMarker.beginRewind(dataDir);
        ProgramRun run = Programs.run(call.plus(options).within(RejoinStep.Limits.REWIND_COPY));
        if (run.failedBefore(DryRun.PLANNED, LAST_ERROR)) {
            UnfinishedMarker.end(dataDir);
            return unchanged(run, source, leader);
        }
        ProgramRun last =
                run.succeeded() && flushesVolumes
                        ? Programs.run(
                                VolumeFlush.call(dataDir).within(RejoinStep.Limits.REWIND_COPY))
                        : run;
        if (!last.succeeded()) {
            return failed(last, leader, "; the data directory is unusable now");
        }
        // as a primary, it would write on the source's timeline
        AtomicFiles.replace(dataDir.resolve("standby.signal"), "", AtomicFiles.Access.in(dataDir));
        UnfinishedMarker.end(dataDir);
        return new OperationResult.Done("rewound to " + leader + ": " + lastLine(run));
    }

    /** A source that has gone away is no failure of the rewind. */
    private static OperationResult unchanged(ProgramRun run, Source source, Upstream leader) {
        if (run.ending() == ProgramRun.Ending.CANCELLED) {
            return new OperationResult.Cancelled();
        }
        Optional<String> away = source.notPrimary();
        return away.isPresent() && run.ending() == ProgramRun.Ending.EXITED
                ? new OperationResult.Postponed(away.get())
                : failed(run, leader, "; nothing was changed");
    }

    private static OperationResult failed(ProgramRun run, Upstream leader, String consequence) {
        return new OperationResult.Failed(
                "pg_rewind from " + leader + ": " + run.summary() + consequence);
    }

    private static String lastLine(ProgramRun run) {
        return run.output().lines().reduce("", (_, line) -> line).strip();
    }
}
