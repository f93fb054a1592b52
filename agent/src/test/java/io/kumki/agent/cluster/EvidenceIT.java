package io.kumki.agent.cluster;

import static io.kumki.agent.cluster.WatchedCluster.alter;
import static io.kumki.agent.cluster.WatchedCluster.metrics;
import static io.kumki.agent.cluster.WatchedCluster.reload;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.agent.postgres.InstalledPostgres;
import io.kumki.dcs.etcd.EtcdProcess;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Breaks what a "yes" of the verdict rests on, while all members keep answering. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class EvidenceIT {

    private static final Duration LIMIT = Duration.ofSeconds(90);

    private final WatchedCluster watched = new WatchedCluster(2, EtcdProcess.single());
    private final TestCluster cluster = watched.cluster;
    private final TestNode first = watched.first;
    private final TestNode second = cluster.nodes.getLast();
    private final InProcessCtl kumkictl = watched.kumkictl;

    @BeforeAll
    void start() throws Exception {
        watched.start();
        first.execute("CREATE ROLE app LOGIN PASSWORD 'app'");
        first.execute("CREATE DATABASE shop OWNER app");
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    @Order(0)
    void theOnlyApplicationInADatabaseOfTheSuperuser() throws Exception {
        first.execute("ALTER DATABASE shop OWNER TO postgres");
        first.execute("ALTER ROLE app SET default_transaction_read_only = on");
        watched.awaitEvidence(
                "NOTE      clients: n1: the role app in the database shop", "write", "at_risk");
        first.execute("ALTER ROLE app RESET ALL");
        assertThat(watched.doctor()).doesNotContain("clients:");
        first.execute("ALTER DATABASE shop OWNER TO app");
    }

    @Test
    @Order(1)
    void aYesHasAnAgeAndItsTestsUseNoTransaction() throws Exception {
        String next = "SELECT txid_snapshot_xmax(txid_current_snapshot())";
        watched.awaitNoProblem();
        String before = first.query(next);

        watched.doctor();
        watched.await(
                "a yes for the restore",
                verdict -> verdict.at("/answers/restore").has("evidence_age_seconds"));

        assertThat(watched.verdict().at("/answers/restore/reason").asText()).contains("; checked ");
        assertThat(first.query(next)).isEqualTo(before);
    }

    @ParameterizedTest
    @Order(2)
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    ALTER DATABASE shop SET default_transaction_read_only = on | ALTER DATABASE shop RESET ALL | are read-only by default
                    ALTER ROLE app SET default_transaction_read_only = true | ALTER ROLE app RESET ALL | are read-only by default
                    ALTER ROLE app VALID UNTIL '2020-01-01' | ALTER ROLE app VALID UNTIL 'infinity' | password has expired
                    ALTER ROLE app NOLOGIN | ALTER ROLE app LOGIN | may not log in
                    ALTER DATABASE shop ALLOW_CONNECTIONS false | ALTER DATABASE shop ALLOW_CONNECTIONS true | accepts no connections
                    REVOKE CONNECT ON DATABASE shop FROM PUBLIC, app | GRANT CONNECT ON DATABASE shop TO PUBLIC | lacks the privilege CONNECT
                    """)
    void aClientThatCouldWrite(String change, String repair, String problem) throws Exception {
        letTheApplicationBeSeen();
        first.execute(change);
        watched.awaitEvidence(problem, "write", "at_risk");
        assertThat(watched.doctor())
                .contains("WARNING   clients: n1: the role app in the database shop");
        assertThat(watched.verdict().toString()).doesNotContain("shop");
        first.execute(repair);
        watched.awaitNoProblem();
    }

    @Test
    @Order(3)
    void aReadOnlyDatabaseAndAnOldRoleRaiseNoAlarm() throws Exception {
        first.execute("CREATE ROLE former LOGIN PASSWORD 'former' VALID UNTIL '2020-01-01'");
        first.execute("CREATE DATABASE history OWNER former");
        first.execute("ALTER DATABASE history SET default_transaction_read_only = on");

        assertThat(watched.doctor())
                .contains("NOTE      clients: n1: the role former in the database history")
                .doesNotContain("WARNING   clients", "at risk: n1: the role");
    }

    @Test
    @Order(3)
    void machinesOfDifferentSizesRaiseNoAlarm() throws Exception {
        String good = Files.readString(second.config());
        reload(second, new YamlFile(good).set("postgresql.default_parameters", "{work_mem: 9MB}"));
        Await.until(
                "its value",
                LIMIT,
                () -> second.query("SHOW work_mem").equals("9MB"),
                second::logTail);

        assertThat(watched.doctor()).doesNotContain("differs");
    }

    @Test
    @Order(3)
    void aChangeThatAnotherMembersFileOverridesSaysSo() {
        assertThat(kumkictl.prints("edit-config --force -p shared_buffers=32MB -p jit=off"))
                .contains("the file of n2 overrides postgresql.parameters.shared_buffers,")
                .doesNotContain("parameters.jit");
    }

    @Test
    @Order(4)
    void anAccessRuleThatTheStandbyOrBothLack() throws Exception {
        letTheApplicationBeSeen();
        letThePoolersClientBeSeen();

        String ofSecond = Files.readString(second.config());
        reload(second, withoutApplications(ofSecond));
        watched.awaitEvidence("pg_hba.conf on n2 lacks the leader's rule", "failover", "at_risk");
        assertThat(kumkictl.exits(0, "rehearse")).contains("Warning: pg_hba.conf on n2 lacks");

        watched.awaitEvidence(
                "n2: the role app in the database shop can't write, because pg_hba.conf refuses",
                "write",
                "at_risk");

        String ofFirst = Files.readString(first.config());
        reload(first, withoutApplications(ofFirst));
        watched.awaitEvidence("clients: n1", "write", "at_risk");
        reload(first, ofFirst);
        reload(second, ofSecond);
        watched.awaitNoProblem();
    }

    private static YamlFile withoutApplications(String yaml) {
        return new YamlFile(yaml)
                .removeItem("postgresql.pg_hba", TestCluster.ADMITS_ALL)
                .addLast(
                        "postgresql.pg_hba",
                        "host all postgres,rewinder,kumki_pooler 127.0.0.1/32 scram-sha-256");
    }

    @Test
    @Order(5)
    void aStandbyWithoutTheRepository() throws Exception {
        Path config = second.dir.resolve("pgbackrest.conf");
        String good = Files.readString(config);
        Files.writeString(config, good.replace("/repo\n", "/elsewhere\n"));
        watched.awaitEvidence("n2 can't use the backups' repository", "failover", "at_risk");
        Files.writeString(config, good);
        watched.awaitNoProblem();

        // the leader archives into a directory below it, which stays writable
        Path archive = cluster.home().resolve("repo/archive/it");
        Set<PosixFilePermission> mode = Files.getPosixFilePermissions(archive);
        Files.setPosixFilePermissions(archive, PosixFilePermissions.fromString("r-x------"));
        watched.awaitEvidence("n2 can't use the backups' repository", "failover", "at_risk");
        Files.setPosixFilePermissions(archive, mode);
        watched.awaitNoProblem();
    }

    @Test
    @Order(5)
    void aDatabaseWhoseCommitsWaitForNoStandby() throws Exception {
        first.execute("ALTER ROLE app IN DATABASE shop SET synchronous_commit = off");
        watched.awaitEvidence(
                "synchronous_commit is off or local for the role app in the database shop",
                "failover",
                "at_risk");
        first.execute("ALTER ROLE app IN DATABASE shop RESET ALL");
        watched.awaitNoProblem();
    }

    @Test
    @Order(5)
    void aCollationOfAnotherVersion() throws Exception {
        first.execute("CREATE COLLATION public.old (provider = icu, locale = 'en', version = '1')");
        first.execute("CREATE TABLE public.names (name text COLLATE public.old PRIMARY KEY)");
        Await.until(
                "a warning",
                LIMIT,
                () ->
                        watched.doctor()
                                .contains(
                                        "n1 has another version of the collation \"old\" than the database postgres"),
                watched::doctor);
        first.execute("DROP COLLATION public.old CASCADE; DROP TABLE public.names");
        second.awaitReplayOf(first);
        watched.awaitNoProblem();
    }

    @Test
    @Order(5)
    void aHardenedCatalogLetsPooledClientsIn() throws Exception {
        first.execute("REVOKE SELECT ON pg_roles FROM PUBLIC");
        try (Connection client =
                application(second.json("/patroni").at("/pooler/primary/port").asInt())) {
            assertThat(TestPoolers.query(client, "SELECT current_user")).isEqualTo("app");
        }
        first.execute("GRANT SELECT ON pg_roles TO PUBLIC");
    }

    @Test
    @Order(6)
    void aStandbyWithoutALibrary() throws Exception {
        Path own = Path.of(first.query("SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR'"));
        Files.copy(own.resolve("lo.so"), first.dir.resolve("extra.so"));
        alter(first, "SET dynamic_library_path = '" + first.dir + ":$libdir'");
        Await.until(
                "the new path",
                LIMIT,
                () -> first.query("SHOW dynamic_library_path").startsWith("/"),
                first::logTail);
        first.execute(
                "CREATE FUNCTION public.extra() RETURNS trigger LANGUAGE c AS 'extra', 'lo_manage'");
        watched.awaitEvidence(
                "n2 lacks a library that the leader has: the database postgres uses extra",
                "failover",
                "at_risk");
        first.execute("DROP FUNCTION public.extra()");
        alter(first, "RESET dynamic_library_path");
        second.awaitReplayOf(first);
        watched.awaitNoProblem();
    }

    @Test
    @Order(7)
    void aRewindRoleThatCannotLogIn() throws Exception {
        String good = Files.readString(first.config());
        reload(
                first,
                new YamlFile(good).set("postgresql.authentication.rewind.password", "outdated"));
        watched.awaitEvidence("n1 couldn't rewind from n2", "failover", "at_risk");
        // without a role of its own, it rewinds as the superuser
        reload(first, new YamlFile(good).remove("postgresql.authentication.rewind"));
        watched.awaitNoProblem();
        reload(first, good);
    }

    @Test
    @Order(8)
    void aWrongSettingAndDeletedFilesOfABackup() throws Exception {
        Path base = first.data().resolve("postgresql.base.conf");
        String good = Files.readString(base);
        Files.writeString(base, good + "work_mem = much\n");
        watched.awaitEvidence("a restore couldn't start its server", "restore", "at_risk");
        Files.writeString(base, good);

        Path backups = cluster.home().resolve("repo/backup/it");
        Path full = backups.resolve("latest").toRealPath();
        kumkictl.exits(0, "backup run --type diff");
        Path own = backups.resolve("latest").toRealPath().resolve("bundle/1");
        Files.delete(own);
        watched.awaitEvidence("so a restore would use " + full.getFileName(), "restore", "at_risk");
        assertThat(kumkictl.prints("restore --dry-run --to-time " + Instant.now()))
                .contains("restores backup " + full.getFileName() + " ", "lacks the file");

        try (DirectoryStream<Path> bundles = Files.newDirectoryStream(full.resolve("bundle"))) {
            for (Path bundle : bundles) {
                Files.delete(bundle);
            }
        }
        watched.awaitEvidence("no backup can be restored", "restore", "no");
        assertThat(kumkictl.exits(1, "backup check")).contains("lacks the file");

        kumkictl.exits(0, "backup run --type diff");
        assertThat(backups.resolve("latest").toRealPath().toString()).endsWith("F");
        watched.awaitNoProblem();
    }

    @Test
    @Order(9)
    void aSynchronousStandbyThatConfirmsNothing() throws Exception {
        long receiver = Long.parseLong(second.query("SELECT pid FROM pg_stat_wal_receiver"));
        TestNode.signal("STOP", receiver);
        try (Connection session = first.connectWithFixedTimeouts();
                Statement statement = session.createStatement()) {
            // the client gives up, but its commit keeps waiting
            assertThatThrownBy(() -> statement.execute("CREATE TABLE public.waits ()"))
                    .isInstanceOf(SQLException.class);
            watched.awaitEvidence("is connected, but confirms nothing", "write", "no");
        } finally {
            TestNode.signal("CONT", receiver);
        }
        watched.awaitNoProblem();
    }

    @Test
    @Order(10)
    void aPrimaryThatAvoidsAWraparound() throws Exception {
        first.execute("CREATE TABLE public.damaged AS SELECT 1");
        Path table =
                first.data().resolve(first.query("SELECT pg_relation_filepath('public.damaged')"));
        second.stop();
        first.stop();
        Files.delete(table); // so that vacuum can't help
        long next = (1L << 31) - 1_500_000;
        run(InstalledPostgres.BIN + "/pg_resetwal", "-x", "" + next, first.data().toString());
        run(
                "truncate",
                "-s",
                "256K",
                first.data().resolve("pg_xact/%04X".formatted(next >> 20)).toString());
        // pg_resetwal records wal_level=minimal, and a start as a primary corrects that
        Files.deleteIfExists(first.data().resolve("standby.signal"));
        first.pgCtl("start");
        first.pgCtl("stop");
        first.start();
        cluster.awaitLeader(LIMIT);
        assertThatThrownBy(() -> first.query("SELECT txid_current()"))
                .hasMessageContaining("wraparound");

        watched.awaitEvidence("no transaction IDs are left", "write", "no");

        Await.until(
                "the metric",
                LIMIT,
                () ->
                        metrics(first)
                                .lines()
                                .anyMatch(line ->
                                        line.matches(
                                                "kumki_health_transaction_id_age.* 2\\.?14.*")),
                () -> metrics(first));
    }

    private void letTheApplicationBeSeen() throws SQLException {
        try (Connection _ = application(first.pgPort)) {
            watched.doctor();
        }
    }

    /** The pooler lists its clients when it repeats its login. */
    private void letThePoolersClientBeSeen() throws SQLException {
        try (Connection _ =
                application(second.json("/patroni").at("/pooler/primary/port").asInt())) {
            Instant connected = Instant.now();
            Await.until(
                    "a later login through the pooler",
                    LIMIT,
                    () ->
                            oldestLogin()
                                            .compareTo(
                                                    Duration.between(connected, Instant.now())
                                                            .minusSeconds(2))
                                    < 0,
                    second::logTail);
            watched.doctor();
        }
    }

    private Duration oldestLogin() {
        JsonNode age = watched.verdict().at("/answers/write/evidence_age_seconds");
        return age.isNumber() ? Duration.ofSeconds(age.asLong()) : LIMIT;
    }

    private static Connection application(int port) throws SQLException {
        return DriverManager.getConnection(
                "jdbc:postgresql://127.0.0.1:" + port + "/shop?" + TestNode.jdbcTimeouts(),
                "app",
                "app");
    }

    private static void run(String... command) {
        Tools.Result result = Tools.run(Duration.ofSeconds(60), List.of(command));
        assertThat(result.exitCode()).as(result.output()).isZero();
    }
}
