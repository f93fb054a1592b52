package io.kumki.agent.cluster;

import io.kumki.agent.postgres.InstalledPostgres;
import io.kumki.ctl.console.Console;
import io.kumki.ctl.install.update.MemberUpdate;
import io.kumki.ctl.session.EtcdStores;
import io.kumki.ctl.session.Kumkictl;
import io.kumki.ctl.session.Surroundings;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.BundleFile;
import io.kumki.dcs.FreePort;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs etcd and an agent from the files of {@code kumkictl install --root}. It changes only what
 * machines can't share on one host: paths, ports and listening addresses.
 */
final class GeneratedMachine {

    /** The test's port for each standard one. */
    static final Map<String, Integer> PORTS =
            Stream.of("2379", "2380", "5000", "5001", "5002", "5432", "6432", "8008")
                    .collect(Collectors.toUnmodifiableMap(port -> port, _ -> FreePort.next()));

    final TestNode node;
    final String address;
    private final List<Process> etcd = new ArrayList<>();

    GeneratedMachine(int number, Path home) {
        node = new TestNode("pg-" + number, home);
        address = "127.0.0.1" + number;
    }

    void install(Path directory) {
        InProcessCtl.run(node.config(), 0, installation(directory));
    }

    /** The arguments of {@code kumkictl} that install this machine's bundle. */
    String installation(Path directory) {
        return "install %s/%s.kumki --root %s --data-dir %s --bin-dir %s --pooler"
                .formatted(directory, node.name, node.dir, node.data(), InstalledPostgres.BIN);
    }

    /** The agent's file, where {@code kumkictl install} looks for it. */
    Path file() {
        return node.dir.resolve("etc/kumki/kumki.yml");
    }

    /** Lets {@link #update} change the file with the test's ports. */
    void linkFile() throws IOException {
        Files.delete(file());
        Files.createSymbolicLink(file(), node.config());
    }

    /** What {@code kumkictl install} does on a member, with a signal in the place of systemd. */
    String update(Path directory) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);
        try (EtcdStores stores = new EtcdStores()) {
            Surroundings surroundings =
                    new Surroundings(
                            new Console(new BufferedReader(Reader.nullReader()), out, out, false),
                            Map.of(),
                            Clock.systemUTC(),
                            Thread::sleep,
                            new Random(1),
                            stores,
                            file());
            MemberUpdate update =
                    new MemberUpdate(
                            new Kumkictl(surroundings).session(),
                            Bundle.class.cast(
                                    BundleFile.read(directory.resolve(node.name + ".kumki"))),
                            node.dir,
                            () -> TestNode.signal("HUP", node.agentPid()));
            update.writeFiles();
            update.changeCluster();
        }
        return bytes.toString(StandardCharsets.UTF_8);
    }

    Path tls(String file) {
        return node.dir.resolve("etc/kumki/tls").resolve(file);
    }

    void startEtcd() throws IOException {
        ProcessBuilder builder =
                new ProcessBuilder("etcd")
                        .redirectErrorStream(true)
                        .redirectOutput(node.dir.resolve("etcd.log").toFile());
        relocated("etc/default/etcd")
                .lines()
                .filter(line -> line.startsWith("ETCD_"))
                .map(line -> line.split("=", 2))
                .forEach(pair -> builder.environment().put(pair[0], pair[1]));
        etcd.add(builder.start());
    }

    void startAgent() throws IOException {
        startAgent(Distribution.home());
    }

    void startAgent(Path distribution) throws IOException {
        Path backups = node.dir.resolve("etc/pgbackrest.conf");
        Files.writeString(
                backups,
                "lock-path=%1$s/locks\nlog-path=%1$s\nspool-path=%1$s\n".formatted(node.dir),
                StandardOpenOption.APPEND);
        node.writeConfig(relocated("etc/kumki/kumki.yml"));
        node.set("postgresql.pgpass", node.dir.resolve("pgpass"));
        node.set("postgresql.parameters.unix_socket_directories", node.dir);
        node.set("watchdog", "{mode: off}");
        node.set("backup.config", backups);
        node.startFrom(distribution);
    }

    private String relocated(String file) throws IOException {
        String text =
                Files.readString(node.dir.resolve(file))
                        .replace(",https://127.0.0.1:2379", "")
                        .replace("/var/log/postgresql/kumki", node.dir + "/server-log")
                        .replace("0.0.0.0:", address + ":")
                        .replaceAll("/etc/kumki|/var/lib/etcd", node.dir + "$0");
        return withTestPorts(text);
    }

    static String withTestPorts(String text) {
        return Pattern.compile(":(" + String.join("|", PORTS.keySet()) + ")\\b")
                .matcher(text)
                .replaceAll(port -> ":" + PORTS.get(port.group(1)));
    }

    void stop() {
        node.end();
        etcd.forEach(process -> process.destroyForcibly().onExit().join());
    }
}
