package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.common.sql.Sql;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.BundleFile;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.Passwords;
import io.kumki.dcs.TimeLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** New applications, keys and passwords in a real cluster from {@code kumkictl init}. */
class RoutineChangesIT {

    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final String IN_FORCE = "The new passwords are in force";

    private final Path home;
    private final Path directory;
    private final List<GeneratedMachine> machines;
    private final GeneratedMachine first;
    private final GeneratedMachine second;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final AtomicBoolean writing = new AtomicBoolean(true);

    RoutineChangesIT(@TempDir Path home) {
        this.home = home;
        directory = home.resolve("shop");
        machines = Stream.of(4, 5).map(number -> new GeneratedMachine(number, home)).toList();
        first = machines.getFirst();
        second = machines.getLast();
    }

    @AfterEach
    void stop() {
        writing.set(false);
        threads.close();
        machines.forEach(GeneratedMachine::stop);
    }

    @Test
    void aPooledWriterNoticesNoneOfThem() throws Exception {
        start();
        String application = addsApplication();
        List<Future<Integer>> writers =
                machines.stream()
                        .map(machine -> threads.submit(() -> write(machine, application)))
                        .toList();

        changesNetworks();
        renewsPasswordsTwiceInARow();
        renewsPasswordsOnAllMachinesAtOnce();

        writing.set(false);
        int rows = writers.getFirst().get() + writers.getLast().get();
        try (Connection session = pooled(first, application)) {
            assertThat(Sql.value(session, "SELECT count(*) FROM written")).contains("" + rows);
        }
        StringBuilder logs = new StringBuilder(first.node.logText());
        for (Path file : Disk.entries(first.node.dir.resolve("server-log"))) {
            logs.append(Files.readString(file));
        }
        assertThat(logs)
                .contains("CREATE DATABASE \"replication\"")
                .doesNotContain(variable(application, "PGPASSWORD"), "SCRAM-SHA-256$");
        takesOverTheRulesAfterARecovery();
    }

    private void start() throws IOException {
        operator(
                "init shop pg-4=%s pg-5=%s --clients 10.0.1.0/24 --pooler transaction --backups %s"
                        .formatted(
                                first.address,
                                second.address,
                                Files.createDirectory(home.resolve("backups"))));
        for (GeneratedMachine machine : machines) {
            machine.install(directory);
            if (machine.equals(first)) {
                machine.startEtcd();
            }
            machine.startAgent();
            machine.linkFile();
            kumkictl(0, "wait --for leader --timeout " + TimeLimit.scaled(LIMIT).toSeconds());
        }
        kumkictl(0, "edit-config --force -s loop_wait=2 -p log_statement=ddl");
        kumkictl(0, "wait --members 2 --timeout " + TimeLimit.scaled(LIMIT).toSeconds());
    }

    /** Its names are keywords of SQL and of {@code pg_hba.conf}. */
    private String addsApplication() throws Exception {
        String add = "application add all --database replication --network 10.0.3.0/24";
        assertThat(kumkictl(1, "application add app")).contains("didn't create it");
        assertThat(kumkictl(1, "application add shop")).contains("belongs to app");
        assertThat(kumkictl(1, "application add a\";--")).contains("but must be");

        String lost = kumkictl(0, add);
        assertThat(lost).contains("All running members have its rule");
        assertThat(kumkictl(0, add)).contains("--new-password").doesNotContain("PGPASSWORD");
        String output = kumkictl(0, add + " --new-password");

        assertThat(variable(output, "PGPASSWORD")).isNotEqualTo(variable(lost, "PGPASSWORD"));
        assertThat(kumkictl(0, "show-config")).containsOnlyOnce("10.0.3.0/24");
        for (GeneratedMachine machine : machines) {
            Await.until(
                    "a login through the pooler",
                    LIMIT,
                    () -> {
                        try (Connection session = pooled(machine, output)) {
                            session.createStatement()
                                    .execute("CREATE TABLE IF NOT EXISTS written (n int)");
                            return true;
                        }
                    },
                    machine.node::logTail);
        }
        return output;
    }

    private void changesNetworks() throws IOException {
        Path description = directory.resolve("cluster.yml");
        Files.writeString(description, Files.readString(description).replace("10.0.1.", "10.0.2."));
        operator("certificates renew");

        assertThat(install(second)).contains("+hostssl all all 10.0.2.0/24");
        assertThat(install(first)).isEmpty();

        assertThat(kumkictl(0, "show-config"))
                .containsSubsequence("reject", "10.0.2.0/24", "peer", "10.0.3.0/24")
                .doesNotContain("10.0.1.0/24");
    }

    /** The second renewal overtakes the first, which only one machine has. */
    private void renewsPasswordsTwiceInARow() throws Exception {
        String pooler = poolersHash();
        operator("passwords renew");
        assertThat(install(first)).contains("aren't in force yet, because pg-5 lacks them");
        operator("passwords renew");
        // its bundle lacks the passwords in force, so it can only join afterwards
        operator("machine add pg-6=" + second.address.replaceFirst("\\d+$", "6"));
        assertThat(install(first)).contains("aren't in force yet");
        awaitAgreement();

        assertThat(install(second)).contains(IN_FORCE).doesNotContain("Warning");

        assertThat(second.file()).content().doesNotContain("next_password");
        Await.until(
                "the pooler's new password",
                LIMIT,
                () -> !poolersHash().equals(pooler),
                first.node::logTail);
        awaitAgreement();
    }

    /** Their only warnings are about this cluster's single etcd server. */
    private void awaitAgreement() {
        for (GeneratedMachine machine : machines) {
            Await.untilAsserted(
                    "the same answers from doctor and /verdict",
                    LIMIT,
                    () -> {
                        String doctor = new InProcessCtl(machine.node).prints("doctor");
                        String verdict = verdict(machine);
                        assertThat(doctor)
                                .containsPattern("Can clients write\\? +yes")
                                .doesNotContainPattern("(WARNING|UNKNOWN|CRITICAL) ++(?!etcd)");
                        assertThat(verdict)
                                .contains("\"write\": {\"answer\": \"yes\"")
                                .doesNotContainPattern(
                                        "(warning|unknown|critical)\", \"check\": \"(?!etcd)");
                    },
                    machine.node::logTail);
        }
    }

    private static String verdict(GeneratedMachine machine) {
        String url = GeneratedMachine.withTestPorts("https://" + machine.address + ":8008/verdict");
        return Tools.run(LIMIT, List.of("curl", "-sS", "--cacert", machine.tls("ca.crt") + "", url))
                .output();
    }

    /** One machine still has both passwords of the last renewal. */
    private void renewsPasswordsOnAllMachinesAtOnce() throws Exception {
        operator("passwords renew");

        Future<String> other = threads.submit(() -> install(first));
        assertThat(install(second) + other.get()).contains(IN_FORCE).doesNotContain("Warning");

        for (GeneratedMachine machine : machines) {
            install(machine);
            assertThat(machine.file())
                    .content()
                    .contains(bundle(machine).passwords().of(Passwords.Use.replication))
                    .doesNotContain("next_password");
        }
        kumkictl(0, "wait --members 2 --timeout " + TimeLimit.scaled(LIMIT).toSeconds());
    }

    /** Gives a machine the file that {@code install --recover} writes. */
    private void takesOverTheRulesAfterARecovery() throws IOException {
        Path other = home.resolve("recovered");
        kumkictl(
                0,
                "install %s/pg-5.kumki --root %s --recover --bin-dir /pg --data-dir /data --pooler"
                        .formatted(directory, other));
        YamlFile recovering = new YamlFile(Files.readString(other.resolve("etc/kumki/kumki.yml")));
        second.node.edit(file ->
                file.set("postgresql.pg_hba", recovering.value("postgresql.pg_hba"))
                        .set("bootstrap.from_backup", "{mode: recovery}")
                        .remove("bootstrap.initdb")
                        .remove("bootstrap.post_bootstrap"));
        TestNode.signal("HUP", second.node.agentPid());
        String add = "application add all --database replication --network 10.0.4.0/24";
        Await.until(
                "the machine's own rules",
                LIMIT,
                () ->
                        !Files.readString(second.node.data().resolve("pg_hba.conf"))
                                .contains("10.0.3."),
                second.node::logTail);
        assertThat(kumkictl(0, add)).contains("Warning: pg_hba.conf on pg-5 lacks the rule");

        assertThat(install(second)).contains("now uses the access rules of the dynamic");

        assertThat(kumkictl(0, add)).contains("All running members have its rule");
    }

    /** Logs in again for each row, so it also needs the pooler's own password all the time. */
    private int write(GeneratedMachine machine, String application) throws Exception {
        int rows = 0;
        while (writing.get()) {
            try (Connection session = pooled(machine, application)) {
                Sql.value(session, "INSERT INTO written SELECT 1 FROM pg_sleep(0.2) RETURNING n");
                rows++;
            }
        }
        return rows;
    }

    private Connection pooled(GeneratedMachine machine, String application) throws SQLException {
        String url =
                variable(application, "POOLER_JDBC_URL")
                        .replaceFirst("//[^/]*/", "//" + machine.address + ":6432/")
                        .replace("tcpKeepAlive=true", "prepareThreshold=0")
                        .replace("connectTimeout=2", "connectTimeout=30")
                        .replace("ca.crt", directory + "/clients/ca.crt");
        return DriverManager.getConnection(
                GeneratedMachine.withTestPorts(url), "all", variable(application, "PGPASSWORD"));
    }

    private String poolersHash() throws SQLException {
        try (Connection session =
                DriverManager.getConnection(
                        GeneratedMachine.withTestPorts(
                                "jdbc:postgresql://" + first.address + ":5432/postgres"),
                        "postgres",
                        bundle(first).passwords().of(Passwords.Use.superuser))) {
            return Sql.value(
                            session,
                            "SELECT rolpassword FROM pg_authid WHERE rolname = 'kumki_pooler'")
                    .orElseThrow();
        }
    }

    private String install(GeneratedMachine machine) throws IOException {
        return machine.update(directory);
    }

    private static String variable(String output, String name) {
        return group("\\b" + name + "='(.*)'", output);
    }

    private static String group(String pattern, String text) {
        Matcher matcher = Pattern.compile(pattern).matcher(text);
        assertThat(matcher.find()).as(pattern).isTrue();
        return matcher.group(1);
    }

    private Bundle bundle(GeneratedMachine machine) {
        return Bundle.class.cast(BundleFile.read(directory.resolve(machine.node.name + ".kumki")));
    }

    private void operator(String words) {
        kumkictl(0, words + " --directory " + directory);
    }

    private String kumkictl(int exitCode, String words) {
        return InProcessCtl.run(first.file(), exitCode, words);
    }
}
