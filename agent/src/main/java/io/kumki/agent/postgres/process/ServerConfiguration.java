package io.kumki.agent.postgres.process;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.files.PromotionMarker;
import io.kumki.agent.postgres.process.ServerProcess.Signal;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.rejoin.data.ConfigBackups;
import io.kumki.agent.postgres.rejoin.data.UnfinishedMarker;
import io.kumki.agent.postgres.settings.ConfigFiles;
import io.kumki.agent.postgres.settings.ConfigFiles.Role;
import io.kumki.agent.postgres.settings.OverriddenParameters;
import io.kumki.agent.postgres.settings.PendingRestart;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.time.Deadline;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.ParameterChange;
import io.kumki.dcs.cluster.ServerRole;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies a changed configuration to the server, and tracks pending restarts. */
public final class ServerConfiguration {

    private static final Logger LOG = LoggerFactory.getLogger(ServerConfiguration.class);

    private static final Duration WAIT = Duration.ofSeconds(2);

    /** Postmaster and session read a short file. */
    private static final Duration SHOWN_WITHIN = Duration.ofSeconds(1);

    private static final Duration STEP = Duration.ofMillis(10);

    /** A change of leader observes the server many times in a row. */
    private static final Duration BETWEEN_LOOKS = Duration.ofMillis(500);

    private final ServerSetup installation;
    private final ServerProcess process;
    private final ConfigFiles files;
    private final Heartbeat heartbeat;
    private final Runnable onReload;
    private final Reloads reloads;
    private final AccessRuleWatch accessRules;
    private final AtomicReference<SortedMap<String, ParameterChange>> pending =
            new AtomicReference<>(Collections.emptySortedMap());
    private final OverriddenParameters overridden = new OverriddenParameters();
    private final ReentrantLock looks = new ReentrantLock();

    /** When the files were read that {@link #pending} is about. */
    private String lookedAt = "";

    private volatile boolean promoting;

    private volatile Deadline nextLook = Deadline.in(Duration.ZERO);

    /**
     * @param onReload called after the running server was signalled to reload
     */
    public ServerConfiguration(
            ServerSetup installation,
            ServerProcess process,
            ConfigFiles files,
            Heartbeat heartbeat,
            Runnable onReload) {
        this.installation = installation;
        this.process = process;
        this.files = files;
        this.heartbeat = heartbeat;
        this.onReload = onReload;
        this.reloads = new Reloads(installation, process, files, heartbeat);
        this.accessRules = new AccessRuleWatch(installation, process, files, heartbeat);
    }

    /**
     * Checks the server's settings if it has reloaded since the last check. {@code ALTER SYSTEM}
     * and edited files bypass the agent. Does nothing shortly after a check.
     */
    public void lookIfReloaded() throws IOException {
        if (!nextLook.passed()) {
            return;
        }
        Optional<ProcessIdentity> server = process.postmaster();
        if (server.isEmpty() || !process.accepting() || !looks.tryLock()) {
            return;
        }
        try {
            nextLook = Deadline.in(BETWEEN_LOOKS);
            followRole();
            String loaded = reloads.loadTime(server.get());
            boolean reloaded = !loaded.isEmpty() && !loaded.equals(lookedAt);
            if (reloads.check(server.get(), reloaded) || reloaded && reloads.refusedFileChanged()) {
                write(true);
            } else if (reloaded && computePending(server.get())) {
                accessRules.look(server.get());
                lookAtOverrides(server.get());
                lookedAt = loaded;
            }
        } finally {
            looks.unlock();
        }
    }

    /**
     * Finds the role of a server that an earlier agent or an operator has started or promoted.
     *
     * @return whether it differs from the expected one
     */
    private synchronized boolean noticeRole() throws IOException {
        ServerRole expected = installation.role();
        Optional<ProcessIdentity> server = process.postmaster();
        if (promoting || server.isEmpty() && !expected.is(ServerRole.NONE)) {
            return false;
        }
        Path dataDir = installation.dataDir();
        ServerRole found = expected;
        if (!DataDirectories.standbySignal(dataDir)
                || server.isPresent() && PromotionMarker.names(dataDir, server.get())) {
            found = ServerRole.PRIMARY;
        } else if (expected.is(ServerRole.NONE, ServerRole.PRIMARY)) {
            found = files.standbyRole();
        }
        return !found.equals(expected) && installation.correctRole(expected, found);
    }

    /**
     * Puts the primary's settings into force. Call {@link #afterPromotion} in any case.
     *
     * @return why the server must not be promoted
     */
    public Optional<OperationResult> beforePromotion() throws IOException {
        promoting = true;
        if (!installation.dependsOnRole()) {
            installation.enter(ServerRole.PRIMARY);
            return Optional.empty();
        }
        synchronized (this) { // a look at the role may be under way
            installation.enter(ServerRole.PRIMARY);
            accessRules.forget();
            write(true);
        }
        return accessRules
                .refusedRule()
                .filter(_ -> !installation.foreignRules().isEmpty())
                .map(rule ->
                        new OperationResult.Failed(
                                "cannot promote: the server refuses the primary's pg_hba ("
                                        + rule
                                        + "). Correct that rule"));
    }

    /** A server that is still a standby gets a standby's settings again. */
    public void afterPromotion() throws IOException {
        promoting = false;
        followRole();
    }

    /** No role is known before the first write, because the data may still be another cluster's. */
    private void followRole() throws IOException {
        if (installation.dependsOnRole()
                && !installation.role().is(ServerRole.NONE)
                && noticeRole()) {
            write(true);
        }
    }

    public void findRoleIfUnknown() throws IOException {
        if (installation.role().is(ServerRole.NONE)) {
            noticeRole();
        }
    }

    public SortedMap<String, ParameterChange> pendingRestart() {
        return pending.get();
    }

    public void setPendingRestart(SortedMap<String, ParameterChange> changes) {
        pending.set(changes);
    }

    /** Applies the configuration. Files are written only if a data directory exists. */
    public void apply(PostgresConfig config) throws IOException {
        installation.use(config);
        write(false);
    }

    public void reload() throws IOException {
        write(true);
    }

    /** For files that the caller has written. Returns whether the server could be signalled. */
    public boolean signalReload(ProcessIdentity server) throws IOException {
        return reloads.signal(server);
    }

    /** Only signals the server, so files that were edited in maintenance mode stay as they are. */
    public synchronized void renewCertificates() {
        if (process.postmaster().filter(server -> process.signal(server, Signal.HUP)).isPresent()) {
            LOG.atInfo()
                    .addKeyValue("operation", "reload")
                    .log("server told to reload, because its TLS files have changed");
        }
    }

    /**
     * @return done only if the server shows it as well, or doesn't run
     */
    public OperationResult setSyncNames(Optional<String> names)
            throws IOException, InterruptedException {
        files.setSyncNames(names);
        findRoleIfUnknown();
        Optional<ProcessIdentity> server = process.postmaster();
        boolean changed = files.write(installation.parameters(), new Role.Unchanged());
        if (server.isPresent() && (changed || names.isPresent())) {
            if (!reloads.signal(server.get())) {
                return new OperationResult.Failed("the server can't be signalled to reload");
            }
            // a promotion has its own callback
            if (changed && !DataDirectories.standbySignal(installation.dataDir())) {
                onReload.run();
            }
        }
        if (server.isPresent() && names.isPresent() && !shows(server.get(), names.get())) {
            return new OperationResult.Failed(
                    "the server doesn't show "
                            + ConfigFiles.SYNC_NAMES
                            + " = "
                            + names.get()
                            + "; is it set on its command line, or does its log show a refused reload?");
        }
        if (server.isPresent()
                && changed
                && names.isPresent()
                && !DataDirectories.standbySignal(installation.dataDir())) {
            LOG.atInfo()
                    .addKeyValue(ConfigFiles.SYNC_NAMES, names.get())
                    .log(
                            names.get().isEmpty()
                                    ? "there is no synchronous standby, so the primary commits alone"
                                    : "the synchronous standbys have changed");
            writeCommitRecord(server.get());
        }
        return new OperationResult.Done(
                ConfigFiles.SYNC_NAMES + " = " + names.orElse("as configured"));
    }

    /**
     * PostgreSQL releases waiting commits only when a standby reports. One that has everything does
     * that every ten seconds, so a commit record gives it a reason. On an idle primary, that record
     * also shows whether the stream to a removed standby works.
     */
    private void writeCommitRecord(ProcessIdentity server) {
        try {
            heartbeat.ask(
                    server, WAIT, connection -> Sql.textRows(connection, "SELECT txid_current()"));
        } catch (SQLException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log("waiting commits continue only at the standby's next report");
        }
    }

    /** Doesn't block. */
    public void pauseWalRecycling() {
        files.recycleWal(false);
    }

    /** Returns whether the recycling was paused. */
    public synchronized boolean resumeWalRecycling() throws IOException {
        boolean paused = !files.recycleWal(true);
        Optional<ProcessIdentity> server = process.postmaster();
        if (paused
                && server.isPresent()
                && files.write(installation.parameters(), new Role.Unchanged())) {
            reloads.signal(server.get());
        }
        return paused;
    }

    public boolean clientsHeldOff() {
        return files.clientsHeldOff();
    }

    public OperationResult holdClientsOff() throws IOException {
        if (!files.holdClientsOff()) {
            LOG.atError()
                    .addKeyValue("key", "postgresql.parameters.hba_file")
                    .addKeyValue("remedy", "move its lines to postgresql.pg_hba, and remove it")
                    .log(
                            "the agent doesn't manage this server's pg_hba.conf, so clients may see"
                                    + " commits that no standby has confirmed");
            return new OperationResult.Done("not possible with a custom hba_file");
        }
        LOG.atWarn()
                .addKeyValue("operation", "hold-clients-off")
                .log(
                        "blocking clients of the starting server until standbys have confirmed"
                                + " the end of its WAL (synchronous_mode_strict)");
        return new OperationResult.Done("only the cluster's own roles get in");
    }

    /** Done only if the running server was signalled. */
    public OperationResult admitClients() throws IOException {
        Optional<ProcessIdentity> server = process.postmaster();
        boolean told =
                files.admitClients(
                        () -> server.isEmpty() || process.signal(server.get(), Signal.HUP));
        if (!told) {
            return new OperationResult.Failed("the server can't be signalled to reload");
        }
        LOG.atInfo().addKeyValue("operation", "admit-clients").log("clients are let in");
        ConfigBackups.save(installation.config());
        return new OperationResult.Done("clients are let in");
    }

    private boolean shows(ProcessIdentity server, String value) throws InterruptedException {
        Deadline deadline = Deadline.in(SHOWN_WITHIN);
        while (!deadline.passed()) {
            try {
                if (heartbeat.ask(server, WAIT, ServerConfiguration::syncNames).equals(value)) {
                    return true;
                }
            } catch (SQLException e) {
                LOG.atDebug().addKeyValue("error", e.getMessage()).log("server gave no answer");
            }
            deadline.pause(STEP);
        }
        return false;
    }

    private static String syncNames(Connection connection) throws SQLException {
        return Sql.value(connection, "SHOW " + ConfigFiles.SYNC_NAMES).orElse("");
    }

    /** Applies changes that arrived during a bootstrap. */
    public void catchUp() throws IOException {
        write(false);
    }

    /**
     * Nothing is written to a directory while a bootstrap or a clone is filling it. A call that
     * finds the files unchanged must not return before the reload of an earlier call.
     */
    private synchronized void write(boolean always) throws IOException {
        if (!hasWholeData()) {
            return;
        }
        noticeRole();
        // this runs programs, so a restore may have taken the data away by its end
        SortedMap<String, String> parameters = installation.parameters();
        boolean changed;
        synchronized (DataDirectories.RENAME_LOCK) {
            changed = hasWholeData() && files.write(parameters, new Role.Unchanged());
        }
        Optional<ProcessIdentity> server = process.postmaster();
        if (server.isEmpty()) {
            return;
        }
        if ((changed || always) && reloads.signalAndWait(server.get())) {
            LOG.atInfo().addKeyValue("operation", "reload").log("server told to reload");
            onReload.run();
        }
        if (process.accepting()) {
            computePending(server.get());
            accessRules.look(server.get());
            lookAtOverrides(server.get());
        }
    }

    private boolean hasWholeData() throws IOException {
        Path dataDir = installation.dataDir();
        return ControlFile.exists(dataDir) && UnfinishedMarker.read(dataDir).isEmpty();
    }

    private void lookAtOverrides(ProcessIdentity server) {
        SortedMap<String, String> wanted = installation.parameters();
        try {
            overridden.report(
                    heartbeat.ask(
                            server,
                            WAIT,
                            connection -> OverriddenParameters.find(connection, wanted)));
        } catch (SQLException e) {
            LOG.atDebug()
                    .addKeyValue("error", e.getMessage())
                    .log("can't read the server's view of postgresql.auto.conf");
        }
    }

    private boolean computePending(ProcessIdentity server) {
        SortedMap<String, String> wanted = installation.parameters();
        try {
            SortedMap<String, ParameterChange> changes =
                    heartbeat.ask(
                            server,
                            WAIT,
                            connection -> PendingRestart.compute(connection, wanted, this::next));
            changes.putAll(reloads.waitingForRestart());
            pending.set(changes);
            return true;
        } catch (SQLException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log("cannot find out which parameters wait for a restart");
            return false;
        }
    }

    /** The value that a start with these files would use. The running server isn't affected. */
    private Optional<String> next(String name) {
        ProgramRun run =
                Programs.run(
                        installation
                                .programs()
                                .call("postgres", "-C", name)
                                .plus(DataDirectories.options(installation.dataDir()))
                                .plus(List.of("--config-file=" + installation.confFile()))
                                .within(WAIT));
        return run.succeeded() ? Optional.of(run.stdout().strip()) : Optional.empty();
    }
}
