package io.kumki.agent.postgres.process;

import io.kumki.agent.linux.DirectoryIdentity;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.CoveredServerMarker;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.DataModes;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.files.SocketLock;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.rejoin.ServerSettings;
import io.kumki.agent.postgres.rejoin.data.ConfigBackups;
import io.kumki.agent.postgres.rejoin.data.OutsidePlaces;
import io.kumki.agent.postgres.rejoin.data.OwnFiles;
import io.kumki.agent.postgres.rejoin.data.UnfinishedMarker;
import io.kumki.agent.postgres.settings.BootstrapAccess;
import io.kumki.agent.postgres.settings.ConfigFiles;
import io.kumki.agent.postgres.settings.ConfigFiles.Role;
import io.kumki.agent.postgres.settings.ProvenConfiguration;
import io.kumki.agent.postgres.settings.ServerParameters;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.time.Deadline;
import io.kumki.dcs.cluster.ParameterChange;
import io.kumki.ha.model.LocalServer.UnfinishedWork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the server: writes its files, launches it detached, waits until it accepts connections. A
 * server that refuses a changed configuration is started with the previous one.
 *
 * <p>Waiting means looking at the status line of {@code postmaster.pid} and at the process every
 * few milliseconds: a crashed primary should be back within a second.
 */
public final class ServerStarter {

    private static final Logger LOG = LoggerFactory.getLogger(ServerStarter.class);

    /** Two small reads each time. */
    private static final Duration STEP = Duration.ofMillis(10);

    /** A server refuses its configuration before it begins to recover. */
    private static final Duration QUICK_FAILURE = Duration.ofSeconds(10);

    private final ServerSetup installation;
    private final ServerProcess process;
    private final ConfigFiles files;
    private final ServerStopper stopper;
    private final CoveredServer covered;

    public ServerStarter(
            ServerSetup installation,
            ServerProcess process,
            ConfigFiles files,
            ServerStopper stopper,
            CoveredServer covered) {
        this.installation = installation;
        this.process = process;
        this.files = files;
        this.stopper = stopper;
        this.covered = covered;
    }

    /**
     * How a start ended.
     *
     * @param pendingRestart parameters that could not get their configured value
     */
    public record Started(
            OperationResult result, SortedMap<String, ParameterChange> pendingRestart) {

        static Started of(OperationResult result) {
            return new Started(result, Collections.emptySortedMap());
        }
    }

    /**
     * @param role not {@link Role.Unchanged} unless the files are as they must be
     * @param more options of this start alone, which override the files
     */
    public Started start(Role role, List<String> more, Duration limit, Cancellation cancellation)
            throws IOException, InterruptedException {
        if (process.postmaster().isPresent()) {
            return Started.of(new OperationResult.Done("a server is already running"));
        }
        Optional<String> refusal = refusal();
        if (refusal.isPresent()) {
            return Started.of(new OperationResult.Failed(refusal.get()));
        }
        DataModes.correctDirectory(installation.dataDir());
        new OwnFiles(installation.config()).putBack();
        SortedMap<String, String> parameters = installation.parameters();
        DataModes.correctKey(
                installation.dataDir(), parameters.getOrDefault("ssl_key_file", "server.key"));
        boolean standby =
                role instanceof Role.Standby
                        || (role instanceof Role.Unchanged
                                && DataDirectories.standbySignal(installation.dataDir()));
        SortedMap<String, ParameterChange> pending =
                standby
                        ? ServerParameters.raiseForStandby(parameters, control())
                        : Collections.emptySortedMap();
        boolean restored =
                role instanceof Role.Unchanged && BootstrapAccess.runs(installation.dataDir());
        boolean recovers =
                role instanceof Role.Recovery || role instanceof Role.Restored || restored;
        if (recovers) {
            // accepts connections only after it has left recovery, and no limit of the server that
            // was backed up stops it
            parameters.put("hot_standby", "off");
        }
        Deadline deadline = Deadline.in(limit);
        OperationResult first =
                launch(parameters, role, more, recovers, deadline, cancellation, Optional.empty());
        installation.notStartable(Optional.empty());
        if (!(first instanceof OperationResult.Failed(String reason))
                || recovers
                || covered.refusesData()) {
            return new Started(first, pending);
        }
        List<ProvenConfiguration> tries =
                ProvenConfiguration.insteadOf(parameters, installation, standby)
                        .map(all -> all.smallestFirst(parameters))
                        .orElse(List.of());
        if (deadline.elapsed().compareTo(QUICK_FAILURE) > 0) {
            // each try would repeat a long recovery
            tries =
                    tries.reversed().stream()
                            .filter(one -> one.accessRules().isEmpty())
                            .limit(1)
                            .toList();
        }
        for (ProvenConfiguration proven : tries) {
            LOG.atWarn()
                    .addKeyValue("reason", reason)
                    .addKeyValue("changed", proven.described())
                    .log("trying to start with the configuration of the last start that succeeded");
            OperationResult next =
                    launch(
                            proven.parameters(),
                            role,
                            more,
                            recovers,
                            deadline,
                            cancellation,
                            proven.accessRules());
            if (next instanceof OperationResult.Cancelled) {
                return new Started(next, pending);
            }
            if (!(next instanceof OperationResult.Failed)) {
                installation.notStartable(Optional.of(proven.problem()));
                SortedMap<String, ParameterChange> waiting = new TreeMap<>(proven.changes());
                waiting.putAll(pending);
                return new Started(next, waiting);
            }
        }
        // so the configuration isn't the cause, and the next start uses the new one again
        return new Started(first, pending);
    }

    /** Failed only if the process ended by itself: it may have refused its configuration. */
    private OperationResult launch(
            SortedMap<String, String> parameters,
            Role role,
            List<String> more,
            boolean recovers,
            Deadline deadline,
            Cancellation cancellation,
            Optional<String> accessRules)
            throws IOException, InterruptedException {
        createDirectories(parameters);
        files.write(parameters, role);
        if (accessRules.isPresent()) {
            files.writeAccessRules(accessRules.get());
        }
        Predicate<PostmasterPid> up = recovers ? PostmasterPid::ready : PostmasterPid::accepting;
        OperationResult result = run(parameters, more, up, deadline, cancellation);
        Substitute substitute = new Substitute(installation);
        if (result instanceof OperationResult.Failed
                && !recovers
                && substitute.exists()
                && !substitute.tryFiles().succeeded()) {
            LOG.atWarn().log("the server refuses its files; trying their last accepted settings");
            files.whileUnchanged(substitute::include);
            return run(parameters, more, up, deadline, cancellation);
        }
        // a bootstrap's own access rules must never come back from a copy
        if (result.done()
                && !files.clientsHeldOff()
                && !BootstrapAccess.runs(installation.dataDir())) {
            backUpConfiguration();
        }
        return result;
    }

    private OperationResult run(
            SortedMap<String, String> parameters,
            List<String> more,
            Predicate<PostmasterPid> up,
            Deadline deadline,
            Cancellation cancellation)
            throws IOException, InterruptedException {
        removeStaleSocketLocks(parameters);
        if (cancellation.cancelled()) {
            return new OperationResult.Cancelled();
        }
        List<String> arguments = new ArrayList<>(DataDirectories.options(installation.dataDir()));
        arguments.add("--config-file=" + installation.confFile());
        arguments.addAll(ServerParameters.commandLine(parameters));
        arguments.addAll(more);
        boolean ownLogging = isOn(parameters.getOrDefault("logging_collector", "off"));
        Optional<String> lost = cancellation.lostGround();
        if (lost.isPresent()) {
            return new OperationResult.Postponed("not started: " + lost.get());
        }
        ProcessIdentity started = process.launch(arguments, ownLogging);
        LOG.atInfo()
                .addKeyValue(
                        "operation",
                        DataDirectories.standbySignal(installation.dataDir())
                                ? "start-standby"
                                : "start-primary")
                .addKeyValue("pid", started.pid())
                .log("server process started");
        return await(started, up, deadline, cancellation, ownLogging);
    }

    /** A missing socket directory ({@code /run} is empty after a boot) would refuse the start. */
    private void createDirectories(SortedMap<String, String> parameters) throws IOException {
        for (String name : parameters.getOrDefault("unix_socket_directories", "").split(",", -1)) {
            Path directory = Path.of(name.strip());
            if (directory.isAbsolute() && !Files.exists(directory)) {
                Files.createDirectories(directory);
            }
        }
        Path passFileDirectory =
                installation.config().files().pgpass().toAbsolutePath().getParent();
        if (passFileDirectory != null) {
            Files.createDirectories(passFileDirectory);
        }
    }

    private void removeStaleSocketLocks(SortedMap<String, String> parameters) {
        String setting = "unix_socket_directories";
        String directories =
                Optional.ofNullable(parameters.get(setting))
                        .or(() ->
                                ServerSettings.value(
                                        installation.programs(), installation.config(), setting))
                        .orElse("");
        Path dataDir = installation.dataDir();
        for (String name : directories.replace("\"", "").split(",", -1)) {
            SocketLock.removeIfStale(
                    dataDir.resolve(name.strip()), installation.config().listen().port(), dataDir);
        }
    }

    private Optional<String> refusal() {
        Path dataDir = installation.dataDir();
        if ("root".equals(System.getProperty("user.name"))) {
            return Optional.of(
                    "PostgreSQL refuses to run as root: run the agent as the owner of " + dataDir);
        }
        if (!ControlFile.exists(dataDir)) {
            return Optional.of(dataDir + " has no global/pg_control: it isn't a data directory");
        }
        if (covered.refusesData()) {
            return Optional.of(dataDir + ": " + CoveredServerMarker.REFUSAL);
        }
        try {
            return UnfinishedMarker.read(dataDir)
                    // the bootstrap starts that server itself; no rule does
                    .filter(work -> work != UnfinishedWork.BOOTSTRAP)
                    .map(work ->
                            "a "
                                    + work.name().toLowerCase(Locale.ROOT)
                                    + " was interrupted in "
                                    + dataDir
                                    + ": this data is never started; make a new base backup (\""
                                    + installation.config().reinitCommand()
                                    + "\")");
        } catch (IOException e) {
            return Optional.of(dataDir + " can't be read: " + e);
        }
    }

    /** A failure here doesn't fail the start. */
    private void backUpConfiguration() {
        try {
            OutsidePlaces.note(installation.config());
            ConfigBackups.save(installation.config());
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.toString())
                    .log("configuration files can't be backed up into the data directory");
        }
    }

    private Optional<ControlFile> control() {
        try {
            return Optional.of(ControlFile.read(installation.programs(), installation.dataDir()));
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log("control file can't be read; starting with the configured limits");
            return Optional.empty();
        }
    }

    private OperationResult await(
            ProcessIdentity started,
            Predicate<PostmasterPid> up,
            Deadline deadline,
            Cancellation cancellation,
            boolean ownLogging)
            throws InterruptedException {
        while (true) {
            if (!started.alive()) {
                return new OperationResult.Failed(
                        "the server ended while starting: "
                                + (ownLogging
                                        ? process.startOutput()
                                        : "its log is on the agent's standard error"));
            }
            // checked before success, because a cancelled start must not leave a running server
            if (cancellation.cancelled()) {
                stopper.end(started);
                return new OperationResult.Cancelled();
            }
            Optional<Path> elsewhere = runsElsewhere(started);
            if (elsewhere.isPresent()) {
                covered.kill();
                stopper.end(started);
                return new OperationResult.Failed(
                        "the server began to run on "
                                + elsewhere.get()
                                + " instead of "
                                + installation.dataDir()
                                + " and was ended at once: which program is postgresql.bin_dir's postgres?");
            }
            if (process.file()
                    .filter(file -> file.pid() == started.pid() && up.test(file))
                    .isPresent()) {
                return new OperationResult.Done(
                        "accepts connections after " + deadline.elapsed().toMillis() + " ms");
            }
            if (deadline.passed()) {
                return new OperationResult.StillStarting();
            }
            deadline.pause(STEP);
        }
    }

    /** The other data directory that names the process as its server; empty if none does. */
    private Optional<Path> runsElsewhere(ProcessIdentity started) {
        Path there;
        try {
            // looked up once, since the process moves to its data directory while it starts
            there = Path.of("/proc/" + started.pid() + "/cwd").toRealPath();
        } catch (IOException e) {
            return Optional.empty(); // it has just exited, which the next check detects
        }
        boolean named =
                PostmasterPid.read(there).filter(file -> file.pid() == started.pid()).isPresent();
        boolean here =
                DirectoryIdentity.of(there).equals(DirectoryIdentity.of(installation.dataDir()));
        return named && !here ? Optional.of(there) : Optional.empty();
    }

    private static boolean isOn(String value) {
        return value.equalsIgnoreCase("on")
                || value.equalsIgnoreCase("true")
                || value.equalsIgnoreCase("yes")
                || value.equals("1");
    }
}
