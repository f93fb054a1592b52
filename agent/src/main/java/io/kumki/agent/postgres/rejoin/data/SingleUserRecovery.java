package io.kumki.agent.postgres.rejoin.data;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.DataModes;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.files.VolumeFlush;
import io.kumki.agent.postgres.files.VolumeLock;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.rejoin.ServerSettings;
import io.kumki.common.files.AtomicFiles;
import io.kumki.common.files.ForeignText;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.standby.RejoinStep;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Crash recovery without opening a port, so that the local WAL ends in a shutdown checkpoint and
 * can be compared and rewound. Calls block: use a virtual thread.
 *
 * <p>Never with a {@code backup_label}: the recovery would begin at the wrong checkpoint and break
 * the WAL's chain.
 */
public final class SingleUserRecovery {

    private static final Pattern QUOTED = Pattern.compile("\"([^\"]*)\"");

    private static final int KEEP_ALL = 1_000_000_000;
    private static final String CONFIG_FILE = "config_file=";

    private final Supplier<PostgresConfig> config;
    private final PgPrograms programs;

    public SingleUserRecovery(Supplier<PostgresConfig> config, PgPrograms programs) {
        this.config = config;
        this.programs = programs;
    }

    /** See the class; the server must be stopped. Done if it was shut down cleanly already. */
    public OperationResult run(Cancellation cancellation) {
        PostgresConfig current = config.get();
        Path dataDir = current.files().dataDir();
        try {
            if (UnfinishedMarker.read(dataDir).isPresent()) {
                return new OperationResult.Failed(
                        "earlier work in "
                                + dataDir
                                + " was interrupted; only a new base backup can repair it");
            }
            if (ControlFile.read(programs, dataDir).state() == ClusterState.SHUT_DOWN) {
                return new OperationResult.Done("was shut down cleanly already");
            }
            if (DataDirectories.backupLabel(dataDir)) {
                return new OperationResult.Failed(
                        "no single-user recovery in "
                                + dataDir
                                + ": a backup_label is there, so it began as a base backup and must be"
                                + " started as a standby");
            }
            return recover(current, dataDir, cancellation);
        } catch (IOException e) {
            return new OperationResult.Failed("single-user recovery: " + e.getMessage());
        }
    }

    private OperationResult recover(PostgresConfig current, Path dataDir, Cancellation cancellation)
            throws IOException {
        DataModes.correctDirectory(dataDir);
        new IdleData(dataDir, cancellation).mustBeDispensable();
        ProgramRun run =
                runWithoutSignals(
                        dataDir,
                        command(current, dataDir)
                                .within(RejoinStep.Limits.CRASH_RECOVERY)
                                .cancelledBy(cancellation));
        ClusterState state = ControlFile.read(programs, dataDir).state();
        if (run.ending() == ProgramRun.Ending.CANCELLED) {
            return new OperationResult.Cancelled();
        }
        return run.succeeded() && state == ClusterState.SHUT_DOWN
                ? new OperationResult.Done("recovered in single-user mode and shut down")
                : new OperationResult.Failed(
                        "single-user recovery: " + run.summary() + "; control file: " + state);
    }

    /**
     * Single-user mode refuses standby mode. A standby gets its signal file back afterwards,
     * because it would otherwise start as a primary on its upstream's timeline.
     */
    private static ProgramRun runWithoutSignals(Path dataDir, ProgramCall call) throws IOException {
        Path signal = dataDir.resolve("standby.signal");
        boolean standby = Files.deleteIfExists(signal);
        try {
            if (Files.deleteIfExists(dataDir.resolve("recovery.signal")) || standby) {
                AtomicFiles.flush(dataDir);
            }
            return Programs.run(call);
        } finally {
            if (standby) {
                AtomicFiles.replace(signal, "", AtomicFiles.Access.in(dataDir));
            }
        }
    }

    private ProgramCall command(PostgresConfig current, Path dataDir) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("--single"));
        arguments.addAll(DataDirectories.options(dataDir));
        List<String> options = options(dataDir);
        // of a server that ran elsewhere, if the data were moved or copied
        options.removeIf(option -> option.startsWith("data_directory=") || missing(option));
        if (options.stream().noneMatch(option -> option.startsWith(CONFIG_FILE))) {
            options.add(CONFIG_FILE + ServerSettings.configFile(current));
        }
        options.add("archive_mode=on");
        options.add("archive_command=false");
        // pg_rewind reads the WAL since the last common checkpoint
        options.add(
                (DataDirectories.major(dataDir) >= 13 ? "wal_keep_size=" : "wal_keep_segments=")
                        + KEEP_ALL);
        // the settings may have been written when there were fewer files
        if (DataDirectories.major(dataDir) >= 14
                && !current.parameters().containsKey(VolumeFlush.PARAMETER)
                && VolumeFlush.suits(dataDir)) {
            options.add(VolumeFlush.PARAMETER + "=syncfs");
        }
        for (String option : options) {
            arguments.add("-c");
            arguments.add(option);
        }
        arguments.add("template1");
        ProgramCall call = programs.callInOwnLocale("postgres").plus(arguments);
        Optional<PostmasterPid> old =
                PostmasterPid.read(dataDir)
                        .filter(file -> file.pid() > 0 && file.postmaster(dataDir).isEmpty());
        if (old.isPresent()) {
            // another process may have this ID by now, and PostgreSQL must not take it for a server
            call = call.with("PG_GRANDPARENT_PID", Long.toString(old.get().pid()));
        }
        return VolumeLock.locked(call, dataDir);
    }

    private static boolean missing(String option) {
        return option.startsWith(CONFIG_FILE)
                && !Files.isReadable(Path.of(option.substring(CONFIG_FILE.length())));
    }

    /** The settings on the command line of the last start, each {@code name=value}. */
    public static List<String> options(Path dataDir) throws IOException {
        try {
            return options(ForeignText.read(dataDir.resolve("postmaster.opts")));
        } catch (NoSuchFileException e) {
            return new ArrayList<>();
        }
    }

    /** The settings in {@code postmaster.opts}, each {@code name=value}. */
    public static List<String> options(String postmasterOpts) {
        List<String> options = new ArrayList<>();
        Matcher matcher = QUOTED.matcher(postmasterOpts);
        boolean afterC = false;
        while (matcher.find()) {
            String word = matcher.group(1);
            if (afterC && word.contains("=")) {
                options.add(word);
            } else if (word.startsWith("--") && word.contains("=")) {
                int equals = word.indexOf('=');
                options.add(word.substring(2, equals).replace('-', '_') + word.substring(equals));
            }
            afterC = word.equals("-c");
        }
        return options;
    }
}
