package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.TimeLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs each snippet of docs/start/connect.md in its {@link Framework}, and compares the errors with
 * the page's table. The cluster, HAProxy's file and the connection strings are those of {@code
 * kumkictl init}, with other ports and paths.
 */
@Tag("manual")
class ConnectPageIT {

    private static final int SWITCHOVER_COLUMN = 2;
    private static final int FAILOVER_COLUMN = 3;

    /** A request runs indefinitely on the server that the table {@code stall} names. */
    private static final String STALL =
            """
            CREATE TABLE stall AS SELECT NULL::inet AS server;
            CREATE FUNCTION stall() RETURNS trigger LANGUAGE plpgsql AS
                'BEGIN PERFORM pg_sleep(3600) FROM stall WHERE server = inet_server_addr(); RETURN NEW; END';
            CREATE TRIGGER stall BEFORE INSERT ON requests FOR EACH ROW EXECUTE FUNCTION stall()
            """;

    private final String page = Files.readString(Path.of("../docs/start/connect.md"));
    private final Path home;
    private final Path clients;
    private final List<GeneratedMachine> machines;
    private final List<ProcessHandle> processes = new ArrayList<>();
    private final Applications applications = new Applications();
    private final SoftAssertions softly = new SoftAssertions();

    ConnectPageIT(@TempDir Path home) throws IOException {
        this.home = home;
        clients = home.resolve("shop/clients");
        machines = Stream.of(1, 2, 3).map(number -> new GeneratedMachine(number, home)).toList();
    }

    @AfterEach
    void stop() {
        try (applications) {
            processes.forEach(ProcessHandle::destroyForcibly);
            machines.forEach(GeneratedMachine::stop);
        }
    }

    @Test
    void eachSnippetWritesThroughASwitchoverAndAFailover() throws Exception {
        startCluster();
        startHaproxy();
        // Flyway requires an empty schema, so its first migration creates the table.
        start("Flyway", Framework.JAVA, "migrate");
        applications.assertIntact(this::query, 1);
        query(STALL);
        start("Django", Framework.DJANGO, "write", "1");
        start("Rails", Framework.RAILS, "write", "1");
        start("SQLAlchemy", Framework.SQLALCHEMY, "write", "1");
        start("HikariCP", Framework.JAVA, "write", "1");
        start("node-pg", Framework.NODE_PG, "write", "1");
        start("PHP", Framework.PHP, "write", "1");
        applications.assertIntact(this::query, 3);

        kumkictl("switchover --force --strict");
        // a request may run at the moment of the stop
        assertRecovery("a switchover", 1);
        applications.writers.forEach(ClientWriter::forgetErrors);

        stallRequests();
        kumkictl("switchover --force --max-wait 1");
        // the next request may reach the old leader too
        assertRecovery("a switchover with running requests", 2);
        assertErrorsAsIn(SWITCHOVER_COLUMN);

        freeze(stallRequests());
        assertRecovery("a failover with running requests", 1);
        assertErrorsAsIn(FAILOVER_COLUMN);
        softly.assertAll();
    }

    private void startCluster() throws IOException {
        kumkictl(
                "init shop %s --backups %s --directory %s/shop"
                        .formatted(
                                machines.stream()
                                        .map(machine -> machine.node.name + "=" + machine.address)
                                        .collect(Collectors.joining(" ")),
                                Files.createDirectory(home.resolve("backups")),
                                home));
        for (GeneratedMachine machine : machines) {
            machine.install(home.resolve("shop"));
            machine.startEtcd();
            machine.startAgent();
        }
        awaitMembers();
        Path strings = clients.resolve("connections.env");
        Files.writeString(strings, GeneratedMachine.withTestPorts(Files.readString(strings)));
    }

    private void startHaproxy() throws IOException {
        Path file = clients.resolve("haproxy.cfg");
        Files.writeString(
                file,
                GeneratedMachine.withTestPorts(Files.readString(file))
                        .replaceAll(" (user|group) haproxy", "")
                        .replaceAll("/(etc|run)/haproxy", clients.toString()));
        processes.add(
                new ProcessBuilder(TestHaproxy.PROGRAM.toString(), "-db", "-f", file.toString())
                        .redirectErrorStream(true)
                        .redirectOutput(home.resolve("haproxy.log").toFile())
                        .start()
                        .toHandle());
    }

    private void start(String name, Framework framework, String... arguments) throws IOException {
        Path snippet = Files.createDirectory(home.resolve(name)).resolve("snippet");
        Files.writeString(snippet, block(name));
        List<String> command =
                new ArrayList<>(withVariables("SNIPPET=" + snippet + " exec \"$@\""));
        command.addAll(Tools.with(framework.program(), arguments));
        applications.start(name, command);
    }

    /** A shell that has run the page's first block. */
    private List<String> withVariables(String command) {
        String variables =
                block("on each application machine")
                        .replace("PGPORT=5000", "PGPORT=" + GeneratedMachine.PORTS.get("5000"))
                        .replace("/etc/haproxy", clients.toString());
        return List.of("bash", "-ec", "cd " + home + "\n" + variables + command, "bash");
    }

    /** The block whose first comment begins with these words. */
    private String block(String words) {
        Matcher block = Pattern.compile("(?s)```\\w+\n((#|//) " + words + ".*?)```").matcher(page);
        assertThat(block.find()).as("the block for " + words).isTrue();
        return block.group(1);
    }

    /** Returns the leader, on which each application then has a running request. */
    private TestNode stallRequests() throws SQLException {
        awaitMembers();
        query("UPDATE stall SET server = inet_server_addr()");
        Await.until(
                "a running request of each application",
                TestCluster.HEALTHY,
                () ->
                        query("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'")
                                .equals("" + applications.writers.size()),
                applications.writers::toString);
        String address = query("SELECT host(server) FROM stall");
        return machines.stream()
                .filter(machine -> machine.address.equals(address))
                .findFirst()
                .orElseThrow()
                .node;
    }

    /** Like a dead machine, it closes no connection. */
    private void freeze(TestNode leader) {
        ProcessHandle.of(leader.postmaster().orElseThrow())
                .orElseThrow()
                .children()
                .forEach(processes::add);
        leader.freezeAgent();
        leader.freezeServer();
    }

    private void assertRecovery(String event, int mostErrors) throws SQLException {
        applications.assertIntact(this::query, 3);
        for (ClientWriter writer : applications.writers) {
            System.out.printf(
                    "figure: %s in %s: a pause of %d s, and the errors %s%n",
                    writer.name,
                    event,
                    writer.takeLongestPause().toSeconds(),
                    writer.lines("error"));
            softly.assertThat(writer.lines("error"))
                    .as(writer.name + " in " + event)
                    .hasSizeLessThanOrEqualTo(mostErrors);
        }
    }

    /** The errors contain everything that the framework's cell has in backticks. */
    private void assertErrorsAsIn(int column) {
        for (ClientWriter writer : applications.writers) {
            String row =
                    page.lines()
                            .filter(line -> line.startsWith("| " + writer.name + " |"))
                            .findFirst()
                            .orElseThrow();
            softly.assertThat(String.join("\n", writer.lines("error")))
                    .as(row)
                    .contains(
                            Pattern.compile("`(.+?)`")
                                    .matcher(row.split("\\|", -1)[column])
                                    .results()
                                    .map(text -> text.group(1))
                                    .toList());
            writer.forgetErrors();
        }
    }

    private String query(String sql) throws SQLException {
        List<String> lines =
                Tools.run(TestCluster.HEALTHY, withVariables("printenv JDBC_URL PGPASSWORD"))
                        .output()
                        .lines()
                        .toList();
        try (Connection client =
                DriverManager.getConnection(lines.getFirst(), "app", lines.getLast())) {
            return TestPoolers.query(client, sql);
        }
    }

    private void awaitMembers() {
        kumkictl("wait --members 3 --timeout " + TimeLimit.scaled(TestCluster.HEALTHY).toSeconds());
    }

    private void kumkictl(String words) {
        InProcessCtl.run(machines.getFirst().node.config(), 0, words);
    }
}
