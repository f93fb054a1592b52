package io.kumki.ctl.install.wayout;

import io.kumki.common.files.AtomicFiles;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.adoption.DebianTakeover;
import io.kumki.ctl.install.machine.InstalledFiles;
import io.kumki.ctl.install.machine.MachineFiles;
import io.kumki.ctl.install.system.LocalProgram;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.Template;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Gives a member's data directory to Debian's tools. They see it only when {@code postgresql.conf}
 * exists, which is written last.
 */
record DebianHandover(Path data, String version, String name) {
    private static final InstalledFiles HERE = InstalledFiles.HERE;
    private static final String CONF = "postgresql.conf";
    private static final Pattern OF_AGENT =
            Pattern.compile(
                    "(postgresql(\\.base)?|pg_hba|pg_ident)\\.conf(\\.backup|\\.kumki-open)?|patroni\\.dynamic\\.json|\\.?kumki[.-].*");

    /** An adopted server gets its old name back. Any other is named after the cluster. */
    static DebianHandover of(Path data, String cluster) throws IOException {
        String version = Disk.read(data.resolve("PG_VERSION")).strip();
        String adopted = HERE.text(DebianTakeover.RECORD).strip();
        DebianHandover handover =
                new DebianHandover(
                        data,
                        version,
                        adopted.startsWith(version + "/")
                                ? adopted.substring(version.length() + 1)
                                : cluster.replaceAll("\\W", "_"));
        if (!Files.isExecutable(Path.of(handover.pgCtl()))
                || LocalProgram.find("pg_ctlcluster").isEmpty()) {
            throw new CtlException(
                    "Debian's programs for this data are missing. Run: apt-get install postgresql-"
                            + version);
        }
        if (handover.isDone()
                && !new PlainSettings(handover.configDir())
                        .value("data_directory")
                        .equals(Optional.of(data.toString()))) {
            throw new CtlException(
                    "Debian has another server %s. Give it another name with pg_renamecluster"
                            .formatted(handover));
        }
        return handover;
    }

    Path configDir() {
        return Path.of("/etc/postgresql", version, name);
    }

    boolean isDone() {
        return Files.exists(configDir().resolve(CONF));
    }

    private String pgCtl() {
        return "/usr/lib/postgresql/" + version + "/bin/pg_ctl";
    }

    boolean runs() {
        return LocalProgram.asPostgres(Map.of(), pgCtl(), "status", "-D", data.toString())
                .succeeded();
    }

    /** A clean stop keeps the rows of unlogged tables. */
    void stop() {
        if (runs()) {
            LocalProgram.require(
                    "runuser",
                    "-u",
                    "postgres",
                    "--",
                    pgCtl(),
                    "stop",
                    "-D",
                    data.toString(),
                    "--mode=fast",
                    "--timeout=110");
        }
    }

    List<String> slots() throws IOException {
        return Disk.entries(data.resolve("pg_replslot")).stream()
                .map(slot -> slot.getFileName().toString())
                .toList();
    }

    /**
     * The server must be stopped. At its start, it deletes each slot whose name has this ending.
     */
    void dropSlot(String slot) throws IOException {
        Path directory = data.resolve("pg_replslot").resolve(slot);
        AtomicFiles.rename(directory, Path.of(directory + ".tmp"));
    }

    /** The files from before an adoption move aside, because they would bring back old values. */
    void write(PlainSettings settings) throws IOException {
        Path directory = configDir();
        if (Files.exists(directory)) {
            AtomicFiles.rename(directory, HERE.unusedName(Path.of(directory + ".before-kumki")));
        }
        LocalProgram.require(
                "install",
                "-d",
                "-o",
                "postgres",
                "-g",
                "postgres",
                directory.toString(),
                directory + "/conf.d");
        Path open = data.resolve("pg_hba.conf.kumki-open");
        copy(
                settings,
                "hba_file",
                Files.exists(open)
                        ? open
                        : data.resolve(settings.value("hba_file").orElse("pg_hba.conf")),
                "pg_hba.conf");
        copy(
                settings,
                "ident_file",
                data.resolve(settings.value("ident_file").orElse("pg_ident.conf")),
                "pg_ident.conf");
        for (String key : List.of("ssl_cert_file", "ssl_key_file", "ssl_ca_file")) {
            Path file = Path.of(settings.value(key).orElse(""));
            if (file.startsWith(MachineFiles.TLS)) {
                copy(settings, key, file, file.getFileName().toString());
            }
        }
        Disk.Access readable = new Disk.Access(Optional.of("postgres"), "rw-r--r--");
        Disk.write(directory.resolve("start.conf"), "auto\n", readable);
        Disk.write(directory.resolve("pg_ctl.conf"), "pg_ctl_options = ''\n", readable);
        Disk.write(directory.resolve("environment"), environment(), Disk.Access.POSTGRES);
        settings.set("data_directory", data);
        settings.set("cluster_name", this);
        settings.set("external_pid_file", "/var/run/postgresql/%s-%s.pid".formatted(version, name));
        Disk.write(directory.resolve(CONF), settings.bytes(), readable);
    }

    /** The variables that the server got from its agent. */
    private static String environment() {
        return Pattern.compile("(?m)^(?!KUMKI_|PATRONI_|JAVA_)(\\w+)=(['\"]?)(.*)\\2$")
                .matcher(HERE.text(MachineFiles.NODE.resolveSibling("environment")))
                .results()
                .map(line -> line.group(1) + " = " + Template.quoted(line.group(3)) + "\n")
                .collect(Collectors.joining());
    }

    private void copy(PlainSettings settings, String key, Path from, String fileName)
            throws IOException {
        Path to = configDir().resolve(fileName);
        Disk.write(
                to,
                Files.exists(from) ? Files.readAllBytes(from) : new byte[0],
                Disk.Access.POSTGRES);
        settings.set(key, to);
    }

    void start() {
        LocalProgram.require("systemctl", "daemon-reload");
        LocalProgram.require("systemctl", "enable", "postgresql");
        if (!runs()) {
            LocalProgram.require("pg_ctlcluster", version, name, "start");
        }
    }

    /** In the data directory, these files would look as if they still counted. */
    void moveAgentFilesTo(Path directory) throws IOException {
        for (Path file : Disk.entries(data)) {
            if (Files.isRegularFile(file)
                    && OF_AGENT.matcher(file.getFileName().toString()).matches()) {
                Disk.write(
                        directory.resolve(file.getFileName()),
                        Files.readAllBytes(file),
                        Disk.Access.PRIVATE);
                Files.delete(file);
            }
        }
    }

    @Override
    public String toString() {
        return version + "/" + name;
    }
}
