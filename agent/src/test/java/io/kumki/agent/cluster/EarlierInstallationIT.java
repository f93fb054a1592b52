package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kumki.common.sql.Sql;
import io.kumki.dcs.TimeLimit;
import io.kumki.health.Finding;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An earlier release creates a cluster with {@code kumkictl init}. This build then replaces its
 * agents, and renews its directory.
 */
class EarlierInstallationIT {

    private static final Duration LIMIT = Duration.ofSeconds(90);

    private final Path home;
    private final Path directory;
    private final List<GeneratedMachine> machines;
    private final GeneratedMachine first;

    EarlierInstallationIT(@TempDir Path home) {
        this.home = home;
        directory = home.resolve("shop");
        machines = Stream.of(1, 2).map(number -> new GeneratedMachine(number, home)).toList();
        first = machines.getFirst();
    }

    @AfterEach
    void stop() {
        machines.forEach(GeneratedMachine::stop);
    }

    @Test
    void aClusterOfTheLastReleaseKeepsItsRowsAndStrings() throws Exception {
        List<String> before = upgradeFrom("8f1bb2d8");

        assertThat(strings()).containsAll(before);
    }

    @ParameterizedTest
    @Tag("release")
    @ValueSource(strings = {"8135d98e", "d3249631"})
    void anEarlierClusterKeepsItsRowsAndStrings(String commit) throws Exception {
        List<String> before = upgradeFrom(commit);

        assertThat(strings()).containsAll(before);
    }

    @Test
    @Tag("release")
    void aClusterOfFourMovesItsAccessRulesToEtcd() throws Exception {
        List<String> before = upgradeFrom("2a9aefd8");

        for (GeneratedMachine machine : machines) {
            machine.linkFile();
            assertThat(machine.update(directory))
                    .contains("now uses the access rules of the dynamic");
            assertThat(machine.node.config()).content().doesNotContain("hostssl");
        }
        assertThat(kumkictl("show-config")).contains("hostssl replication replicator");
        kumkictl("switchover --force");
        awaitHealthy();
        assertHasTheRows(before);
    }

    /** Returns the variables that the earlier release gave the applications. */
    private List<String> upgradeFrom(String commit) throws Exception {
        Path release = Path.of("/var/tmp/kumki-release-" + commit);
        assumeTrue(Files.exists(release), "NOT TESTED: run tools/deps/fetch-release " + commit);
        create(release);
        List<String> strings = strings();
        List<String> settings =
                kumkictl("show-config")
                        .lines()
                        .filter(line -> !line.startsWith("edition:"))
                        .toList();
        try (Connection application = connect(strings);
                Statement statement = application.createStatement()) {
            statement.execute("CREATE TABLE orders AS SELECT generate_series(1, 100) AS id");
        }

        kumkictl("pause --wait");
        for (GeneratedMachine machine : machines) {
            assertThat(machine.node.stop()).isZero();
            machine.node.start();
        }
        awaitHealthy();
        kumkictl("resume --wait");
        kumkictl("certificates renew --directory " + directory);
        machines.forEach(machine -> machine.install(directory));
        kumkictl("switchover --force");
        awaitHealthy();

        assertThat(kumkictl("show-config").lines()).containsAll(settings);
        assertThat(directory.resolve("cluster.yml"))
                .content()
                .contains("format: 3", "pooler: true");
        assertThat(notes()).doesNotContain("edition");
        for (GeneratedMachine machine : machines) {
            assertThat(machine.node.logText()).doesNotContainPattern("WARN.*edition");
        }
        assertHasTheRows(strings);
        return strings;
    }

    private List<String> strings() throws IOException {
        return Files.readAllLines(directory.resolve("clients/connections.env")).stream()
                .filter(line -> line.contains("='"))
                .toList();
    }

    private void assertHasTheRows(List<String> strings) throws Exception {
        try (Connection application = connect(strings)) {
            assertThat(Sql.value(application, "SELECT count(*) FROM orders")).contains("100");
        }
    }

    private void create(Path release) throws Exception {
        run(
                release,
                "init shop %s --backups %s --directory %s"
                        .formatted(
                                machines.stream()
                                        .map(machine -> machine.node.name + "=" + machine.address)
                                        .collect(Collectors.joining(" ")),
                                Files.createDirectory(home.resolve("backups")),
                                directory));
        for (GeneratedMachine machine : machines) {
            run(release, machine.installation(directory));
            // on a real machine, the agent's file lies beside this record
            Files.createSymbolicLink(
                    machine.node.config().resolveSibling("installed"),
                    machine.node.dir.resolve("etc/kumki/installed"));
            if (machine == first) {
                machine.startEtcd();
            }
            machine.startAgent(release);
        }
        awaitHealthy();
    }

    private static void run(Path release, String words) {
        List<String> command = new ArrayList<>(Distribution.launcher(release, "kumkictl"));
        command.addAll(List.of(words.split(" ", -1)));
        Tools.Result result = Tools.run(LIMIT, command);
        assertThat(result.exitCode()).as(result.output()).isZero();
    }

    /** Logs in as an application that has copied these lines. */
    private Connection connect(List<String> strings) throws Exception {
        String url =
                GeneratedMachine.withTestPorts(variable(strings, "DIRECT_JDBC_URL"))
                        .replace("&socketTimeout=7", "")
                        .replace("ca.crt", directory + "/clients/ca.crt");
        return DriverManager.getConnection(url, "app", variable(strings, "export PGPASSWORD"));
    }

    private static String variable(List<String> lines, String name) {
        return lines.stream()
                .filter(line -> line.startsWith(name + "="))
                .findFirst()
                .orElseThrow()
                .split("'", -1)[1];
    }

    private String notes() {
        return kumkictl(
                "doctor --skip "
                        + EnumSet.complementOf(EnumSet.of(Finding.Check.settings)).stream()
                                .map(String::valueOf)
                                .collect(Collectors.joining(",")));
    }

    private void awaitHealthy() {
        kumkictl("wait --members 2 --timeout " + TimeLimit.scaled(LIMIT).toSeconds());
    }

    private String kumkictl(String words) {
        return InProcessCtl.run(first.node.config(), 0, words);
    }
}
