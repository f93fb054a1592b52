package io.kumki.agent.features.image;

import io.kumki.agent.config.ImageSetup;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.features.upgrade.VolumeShelf;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.sql.ConfiguredRoles;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.common.files.AtomicFiles;
import io.kumki.config.environment.ImageFiles;
import io.kumki.dcs.cluster.MajorUpgrade;
import io.kumki.ha.model.LifecycleMemory;
import io.kumki.ha.model.Situation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the agent in the image does beside its loop: it marks the data directory, applies changed
 * passwords, runs the init scripts again, and tells the health check when the start is complete.
 */
public final class ImageDuties {

    private static final Logger LOG = LoggerFactory.getLogger(ImageDuties.class);
    private static final Duration SCRIPT_LIMIT = Duration.ofHours(24);

    private final ImageSetup setup;
    private final Supplier<PostgresConfig> configuration;
    private final Membership membership;
    private final BackupServer backupServer;
    private final PasswordVariables passwords = new PasswordVariables(Path.of(ImageFiles.STATE));

    /** While this file exists, {@code kumki healthcheck} fails with its text. */
    private final Path starting;

    private final PeriodicWork worker =
            new PeriodicWork(
                    Background.virtual("image"),
                    LOG,
                    "can't update passwords or the container's files; trying again");

    // the worker's thread only
    private boolean scriptsDue;

    /**
     * @param configuration called on the loop's context
     * @param runtime this data directory's own directory on tmpfs
     */
    public ImageDuties(ImageSetup setup, Supplier<PostgresConfig> configuration, Path runtime)
            throws IOException {
        Path dataDir = configuration.get().files().dataDir();
        this.setup = setup;
        this.configuration = configuration;
        this.membership = new Membership(dataDir, Path.of(ImageFiles.STATE));
        this.starting = runtime.resolve("starting");
        this.scriptsDue = !setup.everyStart().isEmpty() && Identity.holdsCluster(dataDir);
        if (!Identity.holdsCluster(dataDir)) {
            passwords.clusterIsNew();
        }
        this.backupServer = new BackupServer(dataDir);
        backupServer.startIfConfigured(System.getenv());
        announce(
                setup.standalone()
                        ? "the agent is starting"
                        : "the agent is waiting for etcd; its log has the details");
    }

    /** Doesn't block. */
    public void afterTurn(Situation s) {
        PostgresConfig config = configuration.get();
        worker.startSoon(() -> work(s, config));
    }

    private void work(Situation s, PostgresConfig config)
            throws IOException, SQLException, InterruptedException {
        boolean answers = s.server().answer().isPresent();
        if (answers) {
            backupServer.followVersion();
        }
        if (!(s.memory().lifecycle().bootstrap() instanceof LifecycleMemory.BootstrapStage.None)) {
            announce("the database is being created, or its init scripts are running");
            scriptsDue = false;
            passwords.clusterIsNew();
            if (answers && setup.standalone()) {
                membership.mark();
            }
            return;
        }
        boolean leads = s.iHoldKey() && s.server().primary();
        boolean ready =
                !setup.standalone()
                        || leads
                        || s.paused()
                        || s.settings().standbyCluster().isPresent();
        boolean setsPasswords = setup.standalone() && setup.managesRoles() && leads && !s.paused();
        try {
            if (answers) {
                whileRunning(config, leads && !s.paused());
            }
        } finally {
            // a single server passes through recovery at its start, and clients expect to write
            if (!ready) {
                announce("the server isn't the primary yet; see \"kumkictl why\"");
            } else if (setsPasswords && !passwords.applied()) {
                announce("the configured passwords don't apply yet; the log has the details");
            } else {
                Files.deleteIfExists(starting);
            }
        }
        Optional<MajorUpgrade> upgrade = s.cluster().upgrade();
        if (leads
                && upgrade.isPresent()
                && VolumeShelf.of(config.files().dataDir()).discardIfConfirmed(upgrade.get())) {
            LOG.info("deleted the files from before the upgrade");
        }
    }

    private void whileRunning(PostgresConfig config, boolean leads)
            throws IOException, SQLException {
        membership.forgetFirstStart();
        if (setup.standalone()) {
            membership.mark();
        } else {
            membership.unmark(); // a restored backup may have brought the file back
        }
        if (setup.managesRoles() && (leads || !setup.standalone())) {
            passwords.update(config, leads);
        }
        if (leads && scriptsDue) {
            scriptsDue = false;
            announce("the init scripts are running");
            ProgramRun run =
                    Programs.run(
                            ProgramCall.of(setup.everyStart())
                                    .plus(List.of(ConfiguredRoles.connectionString(config)))
                                    .within(SCRIPT_LIMIT));
            if (!run.succeeded()) {
                LOG.atError()
                        .addKeyValue("error", run.summary())
                        .log(
                                "an init script failed, and the server keeps running; fix the script and restart the container");
            }
        }
    }

    private void announce(String reason) throws IOException {
        AtomicFiles.replace(starting, reason + "\n", AtomicFiles.Access.OWNER);
    }
}
