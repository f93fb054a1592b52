package io.kumki.agent.postgres.rejoin.copy;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.linux.MarkedProcesses;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.rejoin.Source;
import io.kumki.agent.postgres.rejoin.data.ConfigBackups;
import io.kumki.agent.postgres.rejoin.data.CopyLog;
import io.kumki.agent.postgres.rejoin.data.IdleData;
import io.kumki.agent.postgres.rejoin.data.KeptData;
import io.kumki.agent.postgres.rejoin.data.UnfinishedMarker;
import io.kumki.agent.postgres.rejoin.data.WorkPlace;
import io.kumki.agent.postgres.sql.PgPass;
import io.kumki.common.files.AtomicFiles;
import io.kumki.ha.model.Upstream;
import io.kumki.ha.standby.RejoinStep;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Makes the data directory a copy by an operator's command, which works in it by itself. */
final class MethodCopy {

    private final PostgresConfig config;
    private final PgPrograms programs;
    private final ReplicaMethod method;
    private final Cancellation cancellation;

    MethodCopy(
            PostgresConfig config,
            PgPrograms programs,
            ReplicaMethod method,
            Cancellation cancellation) {
        this.config = config;
        this.programs = programs;
        this.method = method;
        this.cancellation = cancellation;
    }

    /**
     * @param room whether there is room for the copy and the old data
     * @param mayGoFirst whether the old data may be removed if it can't be kept
     * @param cluster the identifier that the copy must have; empty if that isn't known
     */
    ProgramRun run(
            IdleData idle,
            Optional<Upstream> upstream,
            boolean room,
            boolean mayGoFirst,
            Optional<String> cluster)
            throws IOException {
        Path dataDir = config.files().dataDir();
        if (method.keepData()) {
            if (!mayGoFirst && UnfinishedMarker.isWhole(dataDir)) {
                throw new IOException(refusal(config));
            }
            return inPlace(upstream, cluster);
        }
        KeptData old =
                KeptData.begin(
                        dataDir,
                        room,
                        () -> {
                            checkRemoval(upstream, mayGoFirst);
                            idle.mustBeDispensable();
                        });
        ProgramRun run;
        try {
            run = copy(upstream, cluster);
            if (run.succeeded() && old.location().isPresent()) {
                idle.mustBeDispensableAt(old.location().get());
            }
        } catch (IOException e) {
            old.putBack();
            throw e;
        }
        if (run.succeeded()) {
            old.remove();
        } else {
            old.putBack();
        }
        return run;
    }

    /** Why a method that can't preserve the old data isn't called, and what to do. */
    static String refusal(PostgresConfig config) {
        return "the replica method isn't called, because it would overwrite the old data while no other"
                + " standby streams. Run \""
                + config.reinitCommand()
                + "\" when no other standby lacks its data, or add --from-leader to copy beside the old data";
    }

    private void checkRemoval(Optional<Upstream> upstream, boolean mayGoFirst) throws IOException {
        if (!mayGoFirst) {
            throw new IOException(refusal(config));
        }
        if (upstream.isPresent()) {
            new Basebackup(config, programs, upstream.get(), cancellation).mustReadSource();
        }
    }

    private ProgramRun inPlace(Optional<Upstream> upstream, Optional<String> cluster)
            throws IOException {
        Path dataDir = config.files().dataDir();
        WorkPlace place = WorkPlace.of(dataDir);
        UnfinishedMarker.beginMethod(dataDir, place);
        ProgramRun run;
        try {
            run = copy(upstream, cluster);
        } catch (IOException e) {
            leaveToNextMethod(dataDir, place);
            throw e;
        }
        if (run.succeeded()) {
            UnfinishedMarker.end(dataDir);
        } else {
            leaveToNextMethod(dataDir, place);
        }
        return run;
    }

    /** Records that the cluster in the directory is a failed method's work. */
    private static void leaveToNextMethod(Path dataDir, WorkPlace place) throws IOException {
        place.mustBeOrBeNew(dataDir);
        if (WorkPlace.hasControlFile(dataDir)) {
            UnfinishedMarker.beginForeignClone(dataDir, CopyLog.of(false, List.of()));
        }
    }

    private ProgramRun copy(Optional<Upstream> upstream, Optional<String> cluster)
            throws IOException {
        ProgramRun run = call(upstream);
        if (run.succeeded()) {
            Path dataDir = config.files().dataDir();
            try {
                CopyBeside.mustBeCopyOf(cluster, dataDir);
            } catch (IOException e) {
                MarkedProcesses.OF_COPY.kill(dataDir);
                throw e;
            }
            complete();
            syncToDisk();
        }
        return run;
    }

    /**
     * Programs such as cp and rsync leave their files in the cache, where a power failure would
     * lose them.
     */
    private void syncToDisk() throws IOException {
        ProgramRun run =
                Programs.run(
                        programs.call(
                                        "initdb",
                                        "--sync-only",
                                        "--pgdata=" + config.files().dataDir())
                                .within(RejoinStep.Limits.COPY)
                                .cancelledBy(cancellation));
        if (!run.succeeded()) {
            throw new IOException(
                    "the copy can't be written to disk by initdb --sync-only: " + run.summary());
        }
    }

    private ProgramRun call(Optional<Upstream> upstream) throws IOException {
        Path dataDir = config.files().dataDir();
        Optional<Source> source = upstream.map(from -> new Source(config, from));
        String connInfo =
                source.map(from -> from.connInfoForScripts(programs.binaryMajor())).orElse("");
        ProgramCall call =
                ProgramCall.of(
                                method.commandLine(
                                        config.clusterName(), dataDir.toString(), connInfo))
                        .with(
                                MarkedProcesses.OF_COPY.variable(),
                                dataDir.toAbsolutePath().toString())
                        .within(RejoinStep.Limits.COPY)
                        .cancelledBy(cancellation);
        ProgramRun run;
        if (source.isPresent()) {
            try (PgPass.Temporary passwords = source.get().replicationPasswords()) {
                run = Programs.run(passwords.give(call));
            }
        } else {
            run = Programs.run(call);
        }
        if (!run.succeeded()) {
            MarkedProcesses.OF_COPY.kill(dataDir);
        }
        return run;
    }

    /**
     * A copy is a standby whatever happens next. Otherwise it would be started as a second primary.
     */
    private void complete() throws IOException {
        Path dataDir = config.files().dataDir();
        ConfigBackups.restore(config);
        DataDirectories.removeSourceMarkers(dataDir);
        AtomicFiles.replace(dataDir.resolve("standby.signal"), "", AtomicFiles.Access.in(dataDir));
    }
}
