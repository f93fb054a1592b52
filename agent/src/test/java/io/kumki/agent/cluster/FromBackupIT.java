package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.features.citus.RestorePoints;
import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.GeneratedConf;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * New clusters from one encrypted repository. It has a backup, and rows 1 to 4 in a WAL segment
 * each.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class FromBackupIT {

    private static final Duration LIMIT = Duration.ofSeconds(120);
    private static final String CLONE = "Clone a cluster";
    private static final String RECOVERY = "Recover the cluster";
    private static final Map<String, String> CIPHER =
            Map.of(
                    "PGBACKREST_REPO1_CIPHER_TYPE",
                    "aes-256-cbc",
                    "PGBACKREST_REPO1_CIPHER_PASS",
                    "right");

    private final TestCluster cluster = TestCluster.prepare(0, TestCluster.Settings.USUAL);
    private final Path repository = cluster.home().resolve("repo");
    private final Path hold = cluster.home().resolve("hold");
    private final Path held = cluster.home().resolve("held");
    private Instant afterFirst = Instant.MIN;
    private Instant afterSecond = Instant.MIN;
    private String thirdSegment = "";
    private TestNode patient;

    @BeforeAll
    void fillTheRepository() throws Exception {
        Path script =
                Files.writeString(
                        Files.createDirectory(cluster.home().resolve("bin")).resolve("pgbackrest"),
                        """
                        #!/bin/sh
                        PATH=${PATH#*:} pgbackrest "$@" || exit
                        if [ -e %1$s ] && echo "$*" | grep -qf %1$s; then
                            rm %1$s; echo $$ >%2$s.new; mv %2$s.new %2$s
                            while [ -e %2$s ]; do sleep 0.1; done
                        fi
                        """
                                .formatted(hold, held));
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
        TestNode source = node("it");
        source.start();
        TestRepository.awaitBackups(source, 1);
        String command =
                "archive_command = "
                        + GeneratedConf.quoted(
                                source.query("SHOW archive_command")
                                        .replaceAll("'?--pg1-path=\\S+", "--pg1-path=\\$PWD"))
                        + "\narchive_mode = on\n";
        assertThat(source.query("SHOW archive_timeout")).isEqualTo("1min");
        Files.writeString(
                source.data().resolve("postgresql.base.conf"),
                "archive_timeout = 5min\n",
                StandardOpenOption.APPEND);
        for (String file : List.of("postgresql.auto.conf", "postgresql.base.conf")) {
            Files.writeString(source.data().resolve(file), command, StandardOpenOption.APPEND);
        }
        new InProcessCtl(source).exits(0, "backup run");
        source.execute(
                "CREATE SUBSCRIPTION feed CONNECTION 'host="
                        + source.dir
                        + "' PUBLICATION news WITH (connect = false); ALTER SUBSCRIPTION feed ENABLE");
        // pgBackRest records the end of a backup in whole seconds
        TestRepository.archive(
                source, "SELECT pg_sleep(1); CREATE TABLE public.orders AS SELECT 1 AS n");
        afterFirst = Instant.now();
        TestRepository.archive(source, "INSERT INTO public.orders VALUES (2)");
        afterSecond = Instant.now();
        source.execute("SELECT pg_create_restore_point('" + RestorePoints.name(afterSecond) + "')");
        thirdSegment = TestRepository.archive(source, "INSERT INTO public.orders VALUES (3)");
        TestRepository.archive(source, "INSERT INTO public.orders VALUES (4)");
        source.stop();
        startWithoutRepository();
    }

    /** Its first wait of 30 s passes during the other tests. */
    private void startWithoutRepository() throws IOException {
        patient = node("patient");
        patient.set("backup.stanza", "it");
        Files.createFile(cluster.home().resolve("unreadable"));
        edit(patient.dir.resolve("pgbackrest.conf"), "/repo\n", "/unreadable\n");
        patient.start();
    }

    @AfterEach
    void stopAgents() {
        cluster.nodes.stream()
                .filter(node -> node.agentLives() && !node.equals(patient))
                .forEach(TestNode::stop);
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    @Order(1)
    void aCloneSurvivesKillsAndLeavesItsSourceAsItIs() throws Exception {
        Map<Path, String> before = checksums();
        TestNode clone = node("copy", CLONE, "path: " + repository);
        edit(clone.dir.resolve("pgbackrest.conf"), "/repo\n", "/own-repo\n");
        List<Path> leftovers = new ArrayList<>();
        for (String step : List.of(" restore$", "archive-get " + thirdSegment)) {
            startUntil(clone, step);
            leftovers.add(Path.of("/proc", Files.readString(held).strip(), "exe"));
            clone.killAgent();
            cluster.etcd.ctl("del", "/service/copy/initialize");
        }

        assertThat(rowsAfterStart(clone)).isEqualTo("1,2,3,4");
        TestRepository.awaitBackups(clone, 1);
        assertThat(leftovers).noneMatch(Files::exists);
        assertThat(clone.query("SHOW archive_timeout")).as("from the base file").isEqualTo("5min");
        assertThat(
                        clone.query(
                                "SELECT subname FROM pg_subscription WHERE NOT subenabled AND subslotname IS NULL"))
                .isEqualTo("feed");
        clone.stop();
        assertThat(checksums()).isEqualTo(before);
    }

    @Test
    @Order(1)
    void aCloneThatCouldWriteToItsSourceIsRefused() throws Exception {
        TestNode clone = node("careless", CLONE, "path: " + repository);
        clone.set("backup.stanza", "it");
        assertThat(refusal(clone)).contains("a clone needs an unused stanza");

        Path own =
                Files.writeString(
                        clone.dir.resolve("own.conf"),
                        "archive_command = 'pgbackrest --stanza=it archive-push %p'\n");
        clone.set("backup.enabled", false);
        clone.set("postgresql.custom_conf", own);
        assertThat(refusal(clone)).contains("this member has an archive_command");
    }

    @Test
    @Order(1)
    void aWrongPassphraseGivesNoEmptyDatabase() throws Exception {
        TestNode node = node("locked");
        node.set("backup.stanza", "it");
        node.environment(
                Map.of(
                        "PGBACKREST_REPO1_CIPHER_TYPE",
                        "aes-256-cbc",
                        "PGBACKREST_REPO1_CIPHER_PASS",
                        "wrong"));

        assertThat(refusal(node)).contains("initdb was not run", "exists, and can't be read");
    }

    @Test
    @Order(3)
    void anUnreadableRepositoryGivesNoEmptyDatabase() throws Exception {
        Await.until(
                "the wait",
                LIMIT,
                () -> patient.logText().contains("no empty database is created yet"),
                patient::logTail);

        edit(patient.dir.resolve("pgbackrest.conf"), "/unreadable\n", "/repo\n");

        assertThat(awaitRefusal(patient)).contains("holds the backups of another database");
    }

    @Test
    @Order(1)
    void aGapNeedsTheOperatorsConsent() throws Exception {
        Path segment =
                segments().stream()
                        .filter(file -> file.toString().contains(thirdSegment))
                        .findFirst()
                        .orElseThrow();
        Path away = Files.move(segment, cluster.home().resolve("segment"));
        try {
            TestNode clone = node("gap", CLONE, "accept_gap: false");
            clone.set("backup.enabled", false);
            assertThat(refusal(clone))
                    .contains("the archived WAL has a gap", "The last commit before it");

            clone.set("bootstrap.from_backup.accept_gap", true);
            assertThat(rowsAfterStart(clone)).isEqualTo("1,2");
            assertThat(clone.query("SHOW archive_mode")).isEqualTo("off");
            assertThat(clone.data().resolve("pg_wal/archive_status"))
                    .isDirectoryNotContaining("glob:**.ready");
        } finally {
            Files.move(away, segment);
        }
    }

    @Test
    @Order(1)
    void aStanzaThatStillGrowsIsNotContinued() throws Exception {
        Path segment = segments().getLast();
        Path away = Files.move(segment, cluster.home().resolve("segment"));
        TestNode node = node("rival", RECOVERY);
        startUntil(node, " restore$");
        Files.move(away, segment);
        Files.delete(held);

        assertThat(awaitRefusal(node)).contains("a server still archives into this stanza");
    }

    @Test
    @Order(2)
    void aRecoveryToATimeCanBeCorrectedAndUsesItOnce() throws Exception {
        assertThat(refusal(node("late", RECOVERY, "time: 2999-01-01 00:00:00+00")))
                .containsPattern("ends before the target|Choose an earlier target");

        TestNode early = node("early", RECOVERY, "time: " + afterFirst);
        assertThat(rowsAfterStart(early)).isEqualTo("1");
        TestRepository.awaitBackups(early, 3);
        early.stop();

        // this needs the history of the new timeline, because the backup on it is too young
        assertThat(rowsAfterStart(node("look", CLONE, "time: " + afterFirst))).isEqualTo("1");

        TestNode right = node("right", RECOVERY, "restore_point: " + afterSecond, "timeline: 1");
        assertThat(rowsAfterStart(right)).isEqualTo("1,2");
        assertThat(right.query("SELECT timeline_id FROM pg_control_checkpoint()")).isEqualTo("3");

        // the target stays in the file, and all machines are lost again
        TestRepository.awaitBackups(right, 4);
        right.execute("ALTER SUBSCRIPTION feed ENABLE");
        TestRepository.archive(right, "INSERT INTO public.orders VALUES (5)");
        right.stop();
        TestNode again = node("again", RECOVERY, "restore_point: " + afterSecond, "timeline: 1");
        assertThat(rowsAfterStart(again)).isEqualTo("1,2,5");
        Await.until(
                "the question to the publisher, which is gone",
                LIMIT,
                () -> again.logText().contains("a subscription stays disabled until its publisher"),
                again::logTail);
        assertThat(again.query("SELECT subenabled FROM pg_subscription")).isEqualTo("f");
    }

    /** The only member of a cluster with that name. */
    private TestNode node(String name) throws IOException {
        TestNode node = cluster.addNode(name);
        Map<String, String> variables = new HashMap<>(CIPHER);
        variables.put("PATH", cluster.home().resolve("bin") + ":" + System.getenv("PATH"));
        node.environment(variables);
        node.writeConfig(TestRepository.withBackups(cluster.yaml(node), node));
        node.set("scope", name);
        return node;
    }

    private TestNode node(String name, String section, String... keys) throws IOException {
        TestNode node = node(name);
        node.writeConfig(RecoveryManual.applied(section, Files.readString(node.config()), keys));
        if (section.equals(RECOVERY)) {
            node.set("backup.stanza", "it");
        }
        return node;
    }

    /** The matching call of pgBackRest doesn't return while the file {@link #held} exists. */
    private void startUntil(TestNode node, String call) throws IOException {
        Files.writeString(held, "");
        Files.writeString(hold, call);
        node.start();
        Await.until(call, LIMIT, () -> Files.size(held) > 0, node::logTail);
    }

    private static String rowsAfterStart(TestNode node) throws SQLException {
        node.start();
        Await.until("a leader", LIMIT, () -> node.leads() || !node.agentLives(), node::logTail);
        assertThat(node.agentLives()).as(node.logTail()).isTrue();
        return node.query("SELECT string_agg(n::text, ',' ORDER BY n) FROM public.orders");
    }

    private static String refusal(TestNode node) throws IOException {
        node.start();
        return awaitRefusal(node);
    }

    private static String awaitRefusal(TestNode node) throws IOException {
        Await.until("the refusal", LIMIT, () -> !node.agentLives(), node::logTail);
        assertThat(node.exitCode()).isNotZero();
        assertThat(ClusterLinks.entries(node.data())).isEmpty();
        return node.logText();
    }

    private static void edit(Path file, String old, String replacement) throws IOException {
        assertThat(file).content().contains(old);
        Files.writeString(file, Files.readString(file).replace(old, replacement));
    }

    private List<Path> segments() throws IOException {
        try (Stream<Path> files = Files.walk(repository.resolve("archive/it"))) {
            return files.filter(file -> file.toString().endsWith(".lz4")).sorted().toList();
        }
    }

    private Map<Path, String> checksums() throws Exception {
        Map<Path, String> sums = new TreeMap<>();
        try (Stream<Path> files = Files.walk(repository)) {
            for (Path file : files.toList()) {
                sums.put(
                        file,
                        Files.isRegularFile(file)
                                ? HexFormat.of()
                                        .formatHex(
                                                MessageDigest.getInstance("SHA-256")
                                                        .digest(Files.readAllBytes(file)))
                                : "");
            }
        }
        return sums;
    }
}
