package io.kumki.agent.cluster;

import static io.kumki.agent.cluster.TestRepository.awaitBackups;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/** Test restores of one cluster with an encrypted repository and separate WAL directories. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class BackupVerifyIT {

    private static final Duration LIMIT = Duration.ofSeconds(120);

    private final TestCluster cluster = TestCluster.prepare(2, TestCluster.Settings.USUAL);
    private final TestNode first = cluster.nodes.getFirst();
    private final TestNode second = cluster.nodes.getLast();
    private final InProcessCtl kumkictl = new InProcessCtl(first);

    /** The query waits while this file exists. */
    private final Path hold = cluster.home().resolve("hold");

    @BeforeAll
    void startWithABackup() throws Exception {
        start(first, ", directory: " + Files.createDirectory(cluster.home().resolve("scratch")));
        cluster.awaitLeader(LIMIT);
        awaitBackups(first, 1);
        first.execute(
                """
                CREATE TABLE public.orders AS SELECT 1 AS n;
                CREATE FUNCTION public.sound() RETURNS boolean LANGUAGE plpgsql AS $$ BEGIN
                  WHILE (pg_stat_file('%s', true)).size IS NOT NULL LOOP PERFORM pg_sleep(0.1); END LOOP;
                  RETURN (SELECT min(n) > 0 FROM orders) AND current_setting('archive_mode') = 'off'
                    AND current_setting('max_worker_processes') = '0' AND current_setting('listen_addresses') = '';
                END $$\
                """
                        .formatted(hold));
        archive(first, "INSERT INTO public.orders VALUES (2)");
        start(second, ", interval_hours: 24, member: " + second.name);
        cluster.awaitHealthy();
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    @Order(1)
    void theScheduleVerifiesByItself() {
        assertThat(awaitResult(second)).contains("\"passed\"");
        assertThat(second.send("GET", "/metrics", "").orElseThrow().body())
                .containsPattern("kumki_backup_verify_failing\\S* 0")
                .doesNotContain("kumki_backup_last_success");
    }

    @Test
    @Order(2)
    void aGoodRepositoryPassesOnTheStandby() throws Exception {
        Path queued =
                Files.createFile(
                        Files.createDirectories(second.dir.resolve("spool/archive/it/out"))
                                .resolve("queued"));
        Instant before = Instant.now();
        archive(first, "INSERT INTO public.orders VALUES (3)");

        assertThat(verify(0))
                .contains(
                        "on " + second.name + " passed",
                        "pg_amcheck found no damage",
                        "the query returned true",
                        "Restore took:",
                        "Time reached:");

        assertThat(Instant.parse(second.json("/verifybackup").at("/last/reached").asText()))
                .isAfter(before);
        assertThat(files(cluster.home().resolve("repo/archive"), "00000002")).isEmpty();
        assertThat(files(second.data().resolve("pg_wal").toRealPath(), "00000002")).isEmpty();
        assertThat(queued).exists();
    }

    @Test
    @Order(2)
    void aNamedMemberUsesItsConfiguredDirectory() {
        kumkictl.exits(0, "backup verify --member " + first.name);

        assertThat(kumkictl.exits(0, "backup verify --last"))
                .contains("on " + first.name + " passed");
        assertThat(cluster.home().resolve("scratch").toFile().list())
                .containsExactly("it." + first.name + ".kumki-verified");
    }

    /** The verification waits 90 s for the archiver, which is too long for CI. */
    @Test
    @Tag("manual")
    @Order(3)
    void aStalledArchiverFails() throws Exception {
        first.execute("ALTER SYSTEM SET archive_command = ''");
        first.execute("SELECT pg_reload_conf()");
        first.execute("UPDATE public.orders SET n = n; SELECT pg_switch_wal();".repeat(3));
        long turns = first.turns();
        await("the published position", () -> first.turns() > turns + 2);

        assertThat(verify(1)).contains("failed: archiving has stalled");

        first.execute("ALTER SYSTEM RESET archive_command");
        archive(first, "SELECT pg_reload_conf(); UPDATE public.orders SET n = n");
    }

    @Test
    @Order(3)
    void aDamagedBackupFileFails() throws Exception {
        Path bundle = cluster.home().resolve("repo/backup/it/latest/bundle/1");
        byte[] good = Files.readAllBytes(bundle);
        byte[] bad = good.clone();
        Arrays.fill(bad, bad.length / 2, bad.length / 2 + 64, (byte) 7);
        Files.write(bundle, bad);

        assertThat(verify(1)).contains("failed: pgbackrest restore failed");

        Files.write(bundle, good);
    }

    @Test
    @Order(4)
    void aGapInTheWalFailsAndSoDoesADamagedLastSegment() throws Exception {
        Path middle = archive(first, "INSERT INTO public.orders VALUES (4)");
        Path last = archive(first, "INSERT INTO public.orders VALUES (5)");
        Path away = Files.move(middle, cluster.home().resolve("segment"));
        assertThat(verify(1)).contains("failed: the archived WAL has a gap", "Time reached:");
        Files.move(away, middle);

        byte[] good = Files.readAllBytes(last);
        Files.write(last, Arrays.copyOf(good, good.length / 2));
        assertThat(verify(1)).contains("failed: the archived WAL has a gap", "pgBackRest reports");
        Files.write(last, good);
    }

    @Test
    @Order(5)
    void aBrokenIndexAndAFalseQueryFail() throws Exception {
        String function =
                "CREATE OR REPLACE FUNCTION public.compare(a int, b int) RETURNS int LANGUAGE sql AS 'SELECT %s';";
        archive(
                first,
                function.formatted("a - b")
                        + """
                        CREATE OPERATOR CLASS public.changing FOR TYPE int USING btree AS OPERATOR 1 <, OPERATOR 3 =, FUNCTION 1 public.compare(int, int);
                        INSERT INTO public.orders VALUES (-1);
                        CREATE INDEX broken ON public.orders (n public.changing);
                        """
                        + function.formatted("b - a"));

        assertThat(verify(1)).contains("pg_amcheck failed", "broken", "but returned f");

        archive(first, "DROP INDEX public.broken; DELETE FROM public.orders WHERE n < 0");
    }

    @Test
    @Order(6)
    void theNextAgentCleansUpAndKeepsTheLastVerdict() throws Exception {
        JsonNode verdict = second.json("/verifybackup").required("last_verdict");
        Path server = startHeld();
        Path home = scratch(second).resolve("home").toRealPath();
        assertThat(kumkictl.exits(1, "backup verify")).contains("a verification is running");

        second.killAgent();
        second.start();

        await(
                "the cleanup",
                () ->
                        second.json("/verifybackup")
                                .at("/last/reason")
                                .asText()
                                .contains("the agent ended"));
        assertThat(second.json("/verifybackup").path("last_verdict")).isEqualTo(verdict);
        assertThat(List.of(server, home, scratch(second))).noneMatch(Files::exists);
        cluster.awaitHealthy();
    }

    @Test
    @Order(7)
    void aChangeOfLeaderStopsIt() throws Exception {
        Path server = startHeld();

        assertThat(first.stop()).isZero();

        assertThat(cluster.awaitLeader(LIMIT)).isSameAs(second);
        assertThat(awaitResult(second)).contains("could_not_run", "it was stopped", "leader");
        assertThat(List.of(server, scratch(second))).noneMatch(Files::exists);
        Files.delete(hold);
    }

    @Test
    @Order(8)
    void theReplayFollowsANewTimeline() throws Exception {
        archive(second, "SELECT txid_current()");

        assertThat(verify(0)).contains("complete up to 00000002");
        assertThat(second.json("/backups")).as("the archive has no gap").hasSize(1);

        kumkictl.exits(0, "backup run --type diff");
        awaitBackups(second, 2);
    }

    /** With one member, because two on one machine would share the location. */
    @Test
    @Order(9)
    void liveTablespacesStayUntouched() throws Exception {
        Path location = Files.createDirectory(cluster.home().resolve("space"));
        String create = "CREATE TABLESPACE space LOCATION '" + location + "'";
        archive(second, create);
        assertThat(verify(1)).contains("could not run: a tablespace was created");

        // only the WAL shows this tablespace, and a replay of its drop would delete the directory
        archive(second, "DROP TABLESPACE space");
        String version =
                "PG_"
                        + Files.readString(second.data().resolve("PG_VERSION")).strip()
                        + "_"
                        + second.query("SELECT catalog_version_no FROM pg_control_system()");
        Path witness = Files.createDirectory(location.resolve(version));
        assertThat(verify(1)).contains("could not run: a tablespace was created");
        assertThat(witness).isEmptyDirectory();
        Files.delete(witness);

        second.execute(create);
        second.execute("ALTER TABLE public.orders SET TABLESPACE space");
        kumkictl.exits(0, "backup run");
        archive(second, "INSERT INTO public.orders VALUES (6)");
        second.execute("CHECKPOINT");
        Path table =
                second.data().resolve(second.query("SELECT pg_relation_filepath('public.orders')"));
        FileTime written = Files.getLastModifiedTime(table);
        assertThat(verify(0)).contains("passed");
        assertThat(Files.getLastModifiedTime(table)).isEqualTo(written);
        assertThat(kumkictl.exits(0, "backup verify --last --member " + second.name))
                .contains("passed");
    }

    @Test
    @Order(10)
    void anUnreadableRepositoryIsReportedWithItsCause() throws Exception {
        Path config = second.dir.resolve("pgbackrest.conf");
        String good = Files.readString(config);
        Files.writeString(config, good.replace("pass=right", "pass=wrong"));

        assertThat(verify(1)).contains("could not run", "backup.info");
        assertThat(kumkictl.exits(1, "backup check"))
                .contains("backup.info")
                .doesNotContain("reports: other");

        Files.writeString(config, good);
    }

    @Test
    @Order(11)
    void aCancelAndACleanStopLeaveNothing() throws Exception {
        startHeld();
        kumkictl.exits(0, "backup verify --cancel");
        assertThat(awaitResult(second)).contains("an operator cancelled it");

        Path server = startHeld();
        assertThat(second.stop()).isZero();
        assertThat(List.of(server, scratch(second))).noneMatch(Files::exists);
    }

    private void start(TestNode node, String verify) throws IOException {
        String yaml =
                UserSettings.applied(
                        Set.of(UserSettings.SEPARATE_WAL), cluster.yaml(node), node.dir);
        node.writeConfig(TestRepository.withBackups(yaml, node));
        node.set("backup.verify", "{query: SELECT sound()" + verify + "}");
        Files.writeString(
                node.dir.resolve("pgbackrest.conf"),
                """
                repo1-cipher-type=aes-256-cbc
                repo1-cipher-pass=right
                link-all=y
                job-retry=0
                """,
                StandardOpenOption.APPEND);
        node.start();
    }

    private String verify(int exitCode) {
        String output = kumkictl.exits(exitCode, "backup verify");
        assertThat(scratch(second)).doesNotExist();
        return output;
    }

    /** Returns a path that exists while the restored server runs. */
    private Path startHeld() throws IOException {
        Files.writeString(hold, "");
        kumkictl.exits(0, "backup verify --no-wait --member " + second.name);
        await(
                "the query",
                () ->
                        second.json("/verifybackup")
                                .path("step")
                                .asText()
                                .equals("running the query"));
        return Path.of(
                "/proc",
                Files.readAllLines(scratch(second).resolve("data/postmaster.pid")).getFirst(),
                "exe");
    }

    /** Returns the repository's file with the end of the statement's WAL. */
    private Path archive(TestNode primary, String sql) throws Exception {
        String segment = TestRepository.archive(primary, sql);
        return files(cluster.home().resolve("repo/archive"), segment + "-").getFirst();
    }

    private static List<Path> files(Path directory, String prefix) {
        // File tolerates entries that the archiver renames meanwhile
        List<Path> found = new ArrayList<>();
        for (File entry : Objects.requireNonNull(directory.toFile().listFiles())) {
            if (entry.isDirectory()) {
                found.addAll(files(entry.toPath(), prefix));
            } else if (entry.getName().startsWith(prefix)) {
                found.add(entry.toPath());
            }
        }
        return found;
    }

    private String awaitResult(TestNode node) {
        await(
                "a result",
                () -> {
                    JsonNode report = node.json("/verifybackup");
                    return report.has("last") && !report.has("step");
                });
        return node.json("/verifybackup").path("last").toString();
    }

    private void await(String what, Await.Condition condition) {
        Await.until(what, LIMIT, condition, cluster::describe);
    }

    private static Path scratch(TestNode node) {
        return Path.of(node.data() + ".kumki-verify");
    }
}
