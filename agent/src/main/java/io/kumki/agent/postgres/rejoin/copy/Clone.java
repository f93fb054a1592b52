package io.kumki.agent.postgres.rejoin.copy;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.linux.MarkedProcesses;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.rejoin.Source;
import io.kumki.agent.postgres.rejoin.archive.ArchiveWait;
import io.kumki.agent.postgres.rejoin.copy.ClonePreparation.Prepared;
import io.kumki.agent.postgres.rejoin.data.CopyLog;
import io.kumki.agent.postgres.rejoin.data.DamageMark;
import io.kumki.agent.postgres.rejoin.data.IdleData;
import io.kumki.agent.postgres.rejoin.data.KeptData;
import io.kumki.agent.postgres.rejoin.data.MountPoints;
import io.kumki.agent.postgres.rejoin.data.OwnFiles;
import io.kumki.agent.postgres.rejoin.data.UnfinishedMarker;
import io.kumki.agent.postgres.rejoin.data.WorkPlace;
import io.kumki.agent.postgres.rejoin.diverged.DivergedWal;
import io.kumki.ha.model.ClonePurpose;
import io.kumki.ha.model.Upstream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the data directory as a copy: the configured replica methods in order until one works.
 * Calls block: use a virtual thread. The server must be stopped.
 *
 * <p>The old data stays until the copy is complete, wherever both have room; see {@link CopyBeside}
 * and {@link KeptData}.
 */
public final class Clone {

    private static final Logger LOG = LoggerFactory.getLogger(Clone.class);

    private final Supplier<PostgresConfig> config;
    private final Supplier<Optional<String>> cluster;
    private final PgPrograms programs;
    private final Function<String, List<String>> words;
    private final CloneMeter meter = new CloneMeter();

    private final ArchiveWait archive = new ArchiveWait();
    private final ReentrantLock directory = new ReentrantLock();
    private volatile Optional<Prepared> prepared = Optional.empty();
    private volatile Optional<WorkPlace> copied = Optional.empty();
    private volatile String lastProblem = "";

    /**
     * @param cluster the identifier of the cluster that this member belongs to, if that is known
     * @param words splits a configured command as a shell would
     */
    public Clone(
            Supplier<PostgresConfig> config,
            Supplier<Optional<String>> cluster,
            PgPrograms programs,
            Function<String, List<String>> words) {
        this.config = config;
        this.cluster = cluster;
        this.programs = programs;
        this.words = words;
    }

    /** How far the copy that runs now has come; on any thread. */
    public Optional<CloneProgress> progress() {
        return meter.progress();
    }

    /**
     * Looks for room and reserves the slot, before the server is stopped and anything changed.
     *
     * @param follows the copy's upstream
     */
    public OperationResult prepare(
            Optional<Upstream> source, Optional<Upstream> follows, ClonePurpose purpose) {
        prepared = Optional.empty();
        ClonePreparation preparation = new ClonePreparation(config.get(), cluster.get());
        try {
            if (purpose == ClonePurpose.REPLACE_LAST_STANDBY && onlyOverwrites(config.get())) {
                return new OperationResult.Failed(MethodCopy.refusal(config.get()));
            }
            PostgresConfig current = config.get();
            if (current.createReplicaMethods().stream().noneMatch(name -> inPlace(name, current))) {
                MountPoints.mustBeAbsentIn(current.files().dataDir());
            }
            prepared = Optional.of(preparation.prepare(source, purpose));
        } catch (IOException e) {
            return new OperationResult.Failed(String.valueOf(e.getMessage()));
        }
        follows.ifPresent(preparation::reserveSlot);
        return new OperationResult.Done("prepared");
    }

    /** Whether every method would work on intact data in place. */
    private boolean onlyOverwrites(PostgresConfig current) throws IOException {
        return UnfinishedMarker.isWhole(current.files().dataDir())
                && current.createReplicaMethods().stream().allMatch(name -> inPlace(name, current));
    }

    private boolean inPlace(String name, PostgresConfig current) {
        return !name.equals(Basebackup.NAME) && method(name, current).keepData();
    }

    private ReplicaMethod method(String name, PostgresConfig current) {
        return ReplicaMethod.of(name, current.replicaMethods().get(name), words);
    }

    /** The data that the last copy created, for a caller that needs to discard it. */
    public Optional<WorkPlace> copied() {
        return copied;
    }

    /** Other work begins in the data directory. */
    public void forgetCopied() {
        copied = Optional.empty();
    }

    /**
     * Finishes the work of a killed agent, unless a copy is running. It installs a complete copy,
     * or restores the old data.
     */
    public void settleIfFree() {
        if (directory.tryLock()) {
            try {
                settle();
            } finally {
                directory.unlock();
            }
        }
    }

    /** The same for work that needs the directory to itself. */
    public void settleFirst() {
        directory.lock();
        try {
            settle();
        } finally {
            directory.unlock();
        }
    }

    private void settle() {
        PostgresConfig current = config.get();
        try {
            if (CopyBeside.finishLeftOver(current)
                    || KeptData.finishLeftOver(current.files().dataDir())) {
                lastProblem = "";
            }
        } catch (IOException e) {
            if (!lastProblem.equals(e.toString())) {
                lastProblem = e.toString();
                LOG.atError()
                        .addKeyValue("directory", current.files().dataDir())
                        .addKeyValue("error", e.toString())
                        .log("can't finish or undo an interrupted copy");
            }
        }
    }

    /**
     * @param source empty: only methods that need none
     * @param basebackupOnly ignore the configured methods
     */
    public OperationResult run(
            Optional<Upstream> source, boolean basebackupOnly, Cancellation cancellation) {
        directory.lock();
        try {
            return runAlone(source, basebackupOnly, cancellation);
        } catch (IOException e) {
            return new OperationResult.Failed("clone: " + e.getMessage());
        } finally {
            directory.unlock();
            prepared = Optional.empty();
        }
    }

    private OperationResult runAlone(
            Optional<Upstream> source, boolean basebackupOnly, Cancellation cancellation)
            throws IOException {
        PostgresConfig current = config.get();
        Path dataDir = current.files().dataDir();
        List<String> methods =
                basebackupOnly ? List.of(Basebackup.NAME) : current.createReplicaMethods();
        List<String> failures = new ArrayList<>();
        copied = Optional.empty();
        MarkedProcesses.OF_COPY.kill(dataDir);
        settle();
        IdleData old = new IdleData(dataDir, cancellation);

        if (!insteadOfRewind()
                && waitsForArchive(current, cancellation)
                && !cancellation.cancelled()) {
            return new OperationResult.Failed(
                    "the archive doesn't accept WAL that only this member has, and a new base backup"
                            + " would remove it: see archive_command");
        }
        if (source.isPresent() && replacesUnasked(dataDir)) {
            new DivergedWal(current, programs, cancellation).keep(source.get());
        }
        for (String name : methods) {
            if (cancellation.cancelled()) {
                return new OperationResult.Cancelled();
            }
            try {
                CopyBeside.mustBeSettled(dataDir);
                KeptData.mustBeSettled(dataDir);
                if (prepared.isPresent()) {
                    prepared.get().check(dataDir);
                }
                old.mustBeDispensable();
                Optional<OperationResult> ended =
                        tryMethod(name, old, source, cancellation, failures);
                if (ended.isPresent()) {
                    return ended.get();
                }
            } catch (IdleData.KeptException e) {
                throw e;
            } catch (IOException e) {
                failures.add(name + ": " + e.getMessage());
                LOG.atWarn()
                        .addKeyValue("method", name)
                        .addKeyValue("error", e.getMessage())
                        .log("replica method failed");
            }
        }
        if (cancellation.cancelled()) {
            return new OperationResult.Cancelled();
        }
        return new OperationResult.Failed(
                failures.isEmpty()
                        ? "no replica method works without a source"
                        : "clone: " + String.join("; ", failures));
    }

    /**
     * Like a rewind, such a copy keeps what the archive lacks, and doesn't wait for the archive.
     */
    private boolean insteadOfRewind() {
        return prepared.filter(known -> known.purpose() == ClonePurpose.INSTEAD_OF_REWIND)
                .isPresent();
    }

    /** Whether intact data is replaced without an operator's command. */
    private boolean replacesUnasked(Path dataDir) throws IOException {
        return prepared.map(Prepared::purpose)
                        .filter(purpose -> purpose.replaces() && !purpose.requested())
                        .isPresent()
                && UnfinishedMarker.isWhole(dataDir);
    }

    /** Archives the old data's pending WAL. A copy that an operator requested doesn't wait. */
    private boolean waitsForArchive(PostgresConfig current, Cancellation cancellation) {
        Path dataDir = current.files().dataDir();
        Optional<String> expected = cluster.get();
        try {
            boolean ours =
                    UnfinishedMarker.isWhole(dataDir)
                            && (expected.isEmpty()
                                    || expected.equals(WorkPlace.systemIdentifier(dataDir)));
            return ours
                    && archive.lacksSegments(programs, current, cancellation)
                    && prepared.filter(known -> known.purpose().requested()).isEmpty();
        } catch (IOException e) {
            LOG.atError()
                    .addKeyValue("error", e.toString())
                    .log(
                            "the old data's WAL can't be archived; the copy may leave a hole in the archive");
            return false;
        }
    }

    private Optional<OperationResult> tryMethod(
            String name,
            IdleData old,
            Optional<Upstream> source,
            Cancellation cancellation,
            List<String> failures)
            throws IOException {
        PostgresConfig current = config.get();
        ReplicaMethod method = method(name, current);
        boolean basebackup = name.equals(Basebackup.NAME);
        if (source.isEmpty() && (basebackup || !method.noLeader())) {
            return Optional.empty();
        }
        if (!inPlace(name, current)) {
            MountPoints.mustBeAbsentIn(current.files().dataDir());
        }
        LOG.atInfo()
                .addKeyValue("method", name)
                .addKeyValue("source", source.map(Upstream::toString).orElse("none"))
                .log("creating replica");
        boolean room = prepared.map(Prepared::beside).orElse(true);
        boolean mayGoFirst = prepared.map(known -> known.purpose().oldMayGoFirst()).orElse(true);
        OwnFiles own = new OwnFiles(current);
        keep(
                own,
                inPlace(name, current)
                        ? OwnFiles.Logs.MOVED
                        : room ? OwnFiles.Logs.LINKED : OwnFiles.Logs.DROPPED);
        ProgramRun run;
        try (CloneMeter.Running _ = measure(name, current, source)) {
            if (insteadOfRewind() && !own.keepUnarchived()) {
                throw new IOException("there is no room to keep the WAL that the archive lacks");
            }
            run =
                    basebackup
                            ? new Basebackup(current, programs, source.orElseThrow(), cancellation)
                                    .hurried(insteadOfRewind())
                                    .run(old, !room, expected())
                            : new MethodCopy(current, programs, method, cancellation)
                                    .run(old, source, room, mayGoFirst, expected());
        } finally {
            own.putBack();
        }
        if (run.succeeded()) {
            Path dataDir = current.files().dataDir();
            archive.reset();
            forgetDamage(current);
            copied = Optional.of(WorkPlace.of(dataDir).afterwards(dataDir));
            return Optional.of(
                    new OperationResult.Done(
                            "cloned by " + name + source.map(from -> " from " + from).orElse("")));
        }
        failures.add(name + " " + run.summary());
        LOG.atWarn()
                .addKeyValue("method", name)
                .addKeyValue("error", run.summary())
                .log("replica method failed");
        return run.ending() == ProgramRun.Ending.CANCELLED
                ? Optional.of(new OperationResult.Cancelled())
                : Optional.empty();
    }

    /** The copy is complete, so a failure here must not start the next method. */
    private static void forgetDamage(PostgresConfig current) {
        try {
            DamageMark.of(current).remove();
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.toString())
                    .log("can't remove the record of the old data's damaged pages; delete it");
        }
    }

    /** A copy must stay possible on a full or damaged volume. */
    private void keep(OwnFiles own, OwnFiles.Logs logs) {
        try {
            own.keep(programs, logs);
        } catch (IOException e) {
            LOG.atError()
                    .addKeyValue("error", e.toString())
                    .log(
                            "this member's keys and logs can't be kept; install its keys again after the copy");
        }
    }

    private Optional<String> expected() {
        boolean any = prepared.filter(known -> known.purpose() == ClonePurpose.CREATE).isPresent();
        return any ? Optional.empty() : cluster.get();
    }

    /** What the copy fills: pg_basebackup works in directories of its own. */
    private CloneMeter.Running measure(
            String method, PostgresConfig current, Optional<Upstream> source) {
        Optional<Source.Sizes> sizes = prepared.flatMap(known -> known.sizesOf(source));
        boolean basebackup = method.equals(Basebackup.NAME);
        Path dataDir = current.files().dataDir();
        List<Path> places =
                new ArrayList<>(List.of(basebackup ? dataDir.resolve(CopyLog.STAGING) : dataDir));
        if (sizes.isPresent()) {
            var mapping = CopyTargets.mapping(Basebackup.options(current));
            for (String location : sizes.get().bytes().keySet()) {
                if (!location.isEmpty()) {
                    Path place = mapping.getOrDefault(location, Path.of(location));
                    places.add(basebackup ? place.resolve(CopyLog.STAGING) : place);
                }
            }
        }
        return meter.measure(
                method,
                source.map(Upstream::toString).orElse("none"),
                places,
                sizes.map(held -> OptionalLong.of(held.total())).orElse(OptionalLong.empty()),
                current.reinitCommand());
    }
}
