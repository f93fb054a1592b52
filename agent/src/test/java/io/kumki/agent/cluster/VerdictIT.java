package io.kumki.agent.cluster;

import static io.kumki.agent.cluster.WatchedCluster.alter;
import static io.kumki.agent.cluster.WatchedCluster.metrics;
import static io.kumki.agent.cluster.WatchedCluster.reload;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kumki.dcs.etcd.EtcdProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Causes findings in a real cluster with backups and poolers, and sees them come and go. Pictures
 * of the dashboard go to target/dashboard.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class VerdictIT {

    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final Pattern CLIENTS_CAN_WRITE =
            Pattern.compile("kumki_health_answer\\{answer=\"yes\".*question=\"write\"");

    private final WatchedCluster watched = new WatchedCluster(3, EtcdProcess.three());
    private final TestCluster cluster = watched.cluster;
    private final TestNode first = watched.first;
    private final TestNode third = cluster.nodes.getLast();
    private final InProcessCtl kumkictl = watched.kumkictl;

    @BeforeAll
    void start() throws Exception {
        watched.start();
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    @Order(1)
    void aQuietClusterCanBeRestoredToAfterItsLastArchivedCommit() throws Exception {
        Instant before = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        watched.archiveSomething();
        watched.await(
                "a later time",
                verdict ->
                        !Instant.parse(verdict.path("restorable_until").asText()).isBefore(before));
        // The metrics show the last check, during which a self-test may still have been running.
        Await.until(
                "the metrics",
                LIMIT,
                () -> {
                    String metrics = metrics(first);
                    return metrics.contains("kumki_health_restorable_timestamp_seconds")
                            && CLIENTS_CAN_WRITE.matcher(metrics).find();
                },
                watched::doctor);
        assertThat(metrics(third)).doesNotContain("kumki_health");
        assertThat(first.status("/facts")).isEqualTo(401);
    }

    @ParameterizedTest
    @Order(2)
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    work_mem | 77MB | parameters | work_mem differs
                    synchronous_commit | local | parameters | doesn't protect commits
                    default_transaction_read_only | on | parameters | so writes fail
                    archive_command | /bin/false | backups | doesn't archive with pgBackRest
                    """)
    void aParameter(String name, String value, String check, String problem) throws Exception {
        alter(first, "SET " + name + " = '" + value + "'");
        watched.awaitFinding(check, problem);
        assertThat(watched.verdict().toString()).doesNotContain(name);
        alter(first, "RESET " + name);
        watched.awaitNoProblem();
    }

    @ParameterizedTest
    @Order(3)
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    backup.hour | 5 | backups | backup.hour differs: '1' on n1, n2; '5' on n3
                    backup.enabled | false | backups | n3 has backups off
                    pgbouncer.default_pool_size | 7 | pooler | pgbouncer.default_pool_size differs
                    pgbouncer.enabled | false | pooler | n3 has no pooler
                    postgresql.authentication.rewind.password | REWIND-PASSWORD | security | n3: it uses an example password
                    postgresql.parameters.shared_buffers | 24MB | restarts | n3 needs a restart
                    """)
    void aMembersFile(String path, String value, String check, String problem) throws Exception {
        String good = Files.readString(third.config());
        reload(third, new YamlFile(good).set(path, value));
        watched.awaitFinding(check, problem);
        reload(third, good);
        watched.awaitNoProblem();
    }

    @Test
    @Order(3)
    void stepsThatWaitForTheOperator() throws Exception {
        Path installed = Files.createDirectory(third.config().resolveSibling("installed"));
        Files.createFile(installed.resolve("pending_arrival"));
        Files.createFile(installed.resolve("pending_passwords"));
        Path marker = Files.createFile(installed.resolve("pending_etcd_restart"));
        String good = Files.readString(third.config());
        reload(third, good + "site: dc2\n");
        watched.awaitFinding(
                "restarts", "n3: its file has the site dc2, but its agent still runs with no site");
        assertThat(watched.doctor())
                .contains("n3: kumkictl install has yet to restart etcd", "install --continue");

        Files.delete(marker);
        reload(third, good);
        watched.awaitNoProblem();
    }

    @Test
    @Order(4)
    void archivingThatIsOff() throws Exception {
        alter(third, "SET archive_mode = off");
        kumkictl.exits(0, "restart --force it n3");
        watched.awaitFinding("backups", "archive_mode is off on n3");
        alter(third, "RESET archive_mode");
        kumkictl.exits(0, "restart --force it n3");
        watched.awaitNoProblem();
    }

    @Test
    @Order(5)
    void aLostRepository() throws Exception {
        Path repository = cluster.home().resolve("repo");
        Path away = Files.move(repository, cluster.home().resolve("away"));
        // the agent's next attempt would create an empty repository here
        Files.createFile(repository);
        watched.archiveSomething();
        kumkictl.exits(1, "backup run");
        watched.awaitFinding("archiver", "the archiver of n1");
        watched.awaitFinding("backups", "the backups on n1 fail");
        Files.move(away, repository, StandardCopyOption.REPLACE_EXISTING);
        kumkictl.exits(0, "backup run");
        watched.awaitNoProblem();
    }

    @Test
    @Order(5)
    void aGapInTheArchiveIsClosedByANewBackup() throws Exception {
        int backups = first.logText().split("the backup is complete", -1).length;
        // A segment that ended by its age would be lost too, so the gap would begin earlier.
        alter(first, "SET archive_timeout = 0");
        TestRepository.archive(first, "CREATE TABLE public.before_gap ()");
        alter(first, "SET archive_command = '/bin/true'");
        watched.awaitFinding("backups", "doesn't archive with pgBackRest");
        String lost = TestRepository.archive(first, "CREATE TABLE public.gap ()");
        alter(first, "RESET archive_timeout");
        alter(first, "RESET archive_command");
        Await.until(
                "the usual command",
                LIMIT,
                () -> first.query("SHOW archive_command").contains("pgbackrest"),
                first::logTail);
        TestRepository.archive(first, "DROP TABLE public.before_gap, public.gap");
        watched.awaitEvidence("it lacks the segment " + lost, "restore", "at_risk");
        // other settings make the leader read the repository now
        for (TestNode node : cluster.nodes) {
            reload(node, new YamlFile(Files.readString(node.config())).set("backup.keep_full", 3));
        }
        Await.until(
                "a new backup for " + lost,
                LIMIT,
                () -> first.logText().split("the backup is complete", -1).length > backups,
                first::logTail);
        assertThat(first.logText()).contains("the archived WAL has a gap");
        watched.awaitNoProblem();
    }

    @Test
    @Order(6)
    void aFailedVerification() throws Exception {
        Path bundle = cluster.home().resolve("repo/backup/it/latest/bundle/1");
        Path away = Files.move(bundle, cluster.home().resolve("bundle"));
        kumkictl.exits(1, "backup verify");
        watched.awaitFinding("backups", "the last verification of a backup failed");
        assertThat(watched.verdict().at("/answers/restore/answer").asText()).isEqualTo("no");
        Await.until(
                "the result in etcd",
                LIMIT,
                () -> cluster.etcd.ctl("get", "/service/it/why/verified").contains("false"),
                cluster::describe);
        Files.move(away, bundle);
        kumkictl.exits(0, "backup verify");
        watched.awaitNoProblem();
    }

    @Test
    @Order(7)
    void pausedReplayAndMaintenanceMode() throws Exception {
        // outside maintenance mode, the agent resumes the replay
        kumkictl.exits(0, "pause --wait");
        third.query("SELECT pg_wal_replay_pause()");
        watched.awaitFinding("lag", "n3 has paused its replay");
        watched.awaitFinding("maintenance", "maintenance mode is on");
        third.query("SELECT pg_wal_replay_resume()");
        kumkictl.exits(0, "resume --wait");
        watched.awaitNoProblem();
    }

    @Test
    @Order(8)
    void aPrimaryWithoutFreeConnections() throws Exception {
        first.execute("CREATE ROLE app LOGIN PASSWORD 'app'");
        List<Connection> sessions = new ArrayList<>();
        // Sessions of agents and poolers end at any time, so each look fills the server again.
        Await.until(
                "doctor's finding",
                LIMIT,
                () -> {
                    fill(sessions);
                    return watched.doctor().contains(" leader: n1: all connections are in use");
                },
                watched::doctor);
        watched.await(
                "the verdict's finding",
                verdict -> {
                    fill(sessions);
                    return verdict.toString().contains("the primary refuses new clients");
                });
        for (Connection session : sessions) {
            session.close();
        }
        watched.awaitNoProblem();
    }

    private void fill(List<Connection> sessions) {
        assertThatThrownBy(
                        () -> {
                            for (int i = 0; i < 50; i++) {
                                sessions.add(first.connect("app", "app"));
                            }
                        })
                .hasMessageMatching(".*(reserved|too many clients).*");
    }

    @Test
    @Order(9)
    void theDashboardTellsASwitchoverFromADeadMachine() throws Exception {
        assumeTrue(Files.isExecutable(Browser.DRIVER), "package chromium-driver isn't installed");
        try (Browser browser =
                new Browser(Files.createDirectory(cluster.home().resolve("browser")))) {
            browser.open(first.url("/ui"));
            awaitText(browser, "answers", "n1 is the primary");
            Files.createFile(watched.hold);
            CompletableFuture<String> switched =
                    CompletableFuture.supplyAsync(
                            () -> kumkictl.prints("switchover --force --candidate n2"),
                            Thread::startVirtualThread);
            awaitText(browser, "findings", "a planned switchover from n1");

            assertThat(browser.text("answers")).doesNotContain("\nNo\n");
            assertThat(browser.text("switchover")).isEqualTo("Switch over…");
            picture(browser, "changing");
            Files.delete(watched.hold);
            switched.get();
            watched.awaitNoProblem();
            awaitText(browser, "changes", "n1 → n2 switchover; nothing was lost");
            awaitText(browser, "answers", "would take over");
            assertThat(browser.text("members")).contains("→ n2: 0 connected");
            assertThat(watched.verdict().toString()).doesNotContain("admin");
            picture(browser, "healthy");

            cluster.killAndExpire(third);
            cluster.etcd.kill(2);
            watched.awaitFinding("members", "n3 left the cluster");
            watched.awaitFinding("etcd", cluster.etcd.endpoint(2) + " doesn't answer");
            awaitText(browser, "members", "vanished");
            awaitText(browser, "findings", "an etcd member doesn't answer");
            picture(browser, "machine-down");
        }
        assertThat(kumkictl.exits(0, "list")).contains("n3 left the cluster");
        assertThat(kumkictl.exits(1, "forget n1")).contains("is still a member");
        assertThat(kumkictl.exits(1, "forget n9")).contains("It expects [n1, n2, n3]");
        assertThat(kumkictl.exits(1, "wait --timeout 0"))
                .contains("the etcd server m2 doesn't answer");
        cluster.etcd.relaunch(2);
        kumkictl.exits(0, "forget n3");
        watched.awaitNoProblem();
    }

    @Test
    @Order(10)
    void aSurvivorWithoutEtcdsMajoritySaysThatClientsCannotWrite() {
        cluster.etcd.kill(1);
        cluster.etcd.kill(2);
        cluster.nodes.get(1).killAll();

        Await.until(
                "a no with its remedy",
                LIMIT,
                () ->
                        watched.doctor()
                                .matches("(?s).*kumkictl survive it.*Can clients write\\? +no: .*"),
                watched::doctor);
    }

    private static void awaitText(Browser browser, String id, String text) {
        Await.until(
                text,
                LIMIT,
                () -> browser.text(id).contains(text),
                () -> browser.text(id) + browser.complaints());
    }

    private static void picture(Browser browser, String name) {
        browser.run("document.getElementById('news').hidden = true");
        browser.screenshot(Path.of("target", "dashboard", name + ".png"));
    }
}
