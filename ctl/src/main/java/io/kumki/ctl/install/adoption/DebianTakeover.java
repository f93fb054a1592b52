package io.kumki.ctl.install.adoption;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.machine.InstalledFiles;
import io.kumki.ctl.install.machine.MachineFiles;
import io.kumki.ctl.install.machine.Trial;
import io.kumki.ctl.install.system.DebianServer;
import io.kumki.ctl.install.system.LocalProgram;
import io.kumki.ctl.install.system.SystemdUnit;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Waiting;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Takes an adopted server away from Debian's tools, so that the agent can start it.
 *
 * <p>The server stops only after etcd has answered, because it would stay down without etcd. Each
 * step can be repeated. The last one renames Debian's {@code postgresql.conf}. After that, no tool
 * of Debian's starts, stops, upgrades or deletes this server.
 */
public record DebianTakeover(Session session, Bundle bundle) {

    private static final InstalledFiles HERE = InstalledFiles.HERE;

    /** Names the server as {@code VERSION/NAME}. */
    public static final Path RECORD = Path.of("/etc/kumki/installed/adopted");

    /** The settings that stay in {@code postgresql.auto.conf}, until that file has them. */
    private static final Path SECRETS = Path.of("/etc/kumki/installed/adopted_settings");

    private static final Duration ETCD_LIMIT = Duration.ofSeconds(60);

    private static final String KEPT = ".before-kumki";

    private static final String AUTO_CONF = "postgresql.auto.conf";

    /** The agent would read these. The dynamic configuration has their content now. */
    private static final List<String> IN_DATA =
            List.of(AUTO_CONF, "postgresql.conf", "pg_ident.conf");

    private static final String EMPTIED =
            "# The adopted server's settings, except those below, are in the dynamic configuration (kumkictl show-config).\n";

    public static void note(AdoptionPlan plan) throws IOException {
        HERE.write(SECRETS, plan.inheritance().secretLines(), Disk.Access.PRIVATE);
        HERE.write(RECORD, plan.debian() + "\n", Disk.Access.PUBLIC);
        HERE.note(InstalledFiles.Pending.takeover);
    }

    /** Needs the installed {@code kumki.yml}. */
    public void run() throws IOException {
        String name = HERE.text(RECORD).strip();
        Optional<DebianServer> listed =
                DebianServer.all().stream()
                        .filter(server -> server.toString().equals(name))
                        .findFirst();
        if (listed.isEmpty()) {
            return; // an interrupted run has done all steps
        }
        DebianServer server = listed.get();
        Session installed = session.withConfig(MachineFiles.NODE);
        awaitEtcd(installed);
        if (server.runs()) {
            server.sql("CHECKPOINT"); // shortens the stop
            session.console().print("Restarting PostgreSQL as a member.");
            LocalProgram.require(
                    "pg_ctlcluster", "--mode", "fast", server.version(), server.name(), "stop");
        }
        Path debian = server.configDir();
        HERE.write(
                debian.resolve("start.conf"),
                "# Kumki runs this server.\ndisabled\n",
                Disk.Access.PUBLIC);
        Path dataDir = Path.of(installed.config().value("postgresql.data_dir").orElseThrow());
        for (String file : IN_DATA) {
            String text = EMPTIED + (file.equals(AUTO_CONF) ? HERE.text(SECRETS) : "");
            replace(dataDir.resolve(file), text, debian.resolve("data_directory." + file + KEPT));
        }
        Files.move(debian.resolve("postgresql.conf"), debian.resolve("postgresql.conf" + KEPT));
        Files.deleteIfExists(SECRETS);
    }

    /** The copy is outside the data directory, and may have any encoding. */
    private static void replace(Path file, String text, Path copy) throws IOException {
        if (Files.exists(file) && Files.notExists(copy)) {
            Disk.write(copy, Files.readAllBytes(file), Disk.Access.POSTGRES);
        }
        HERE.write(file, text, Disk.Access.POSTGRES);
    }

    private void awaitEtcd(Session installed) {
        if (bundle.machine().etcd()) {
            LocalProgram.require("systemctl", "daemon-reload");
            SystemdUnit.etcd.control("enable", "--now", "--no-block");
        }
        try (ClusterAccess cluster = installed.open(bundle.cluster().name(), OptionalInt.empty())) {
            Optional<String> silence =
                    Waiting.until(installed, ETCD_LIMIT, () -> Trial.silence(cluster));
            if (silence.isPresent()) {
                throw new CtlException(
                        "PostgreSQL wasn't restarted, because etcd doesn't answer (%s). See journalctl -u etcd and the firewall, and repeat this command"
                                .formatted(silence.get()));
            }
        }
    }
}
