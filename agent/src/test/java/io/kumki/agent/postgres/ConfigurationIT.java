package io.kumki.agent.postgres;

import static io.kumki.agent.postgres.ServerFixture.LIMIT;
import static io.kumki.agent.postgres.ServerFixture.await;
import static io.kumki.agent.postgres.ServerFixture.expectDone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.linux.SystemCalls;
import io.kumki.agent.postgres.process.ShutdownListener;
import io.kumki.agent.postgres.process.StopMode;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.settings.OverriddenParameters;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.ParameterChange;
import io.kumki.ha.model.Confirmation;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.LocalServer.Slot;
import io.kumki.ha.model.LocalServer.SyncSetting;
import io.kumki.ha.model.LocalServer.SyncSetting.Checkpointer;
import io.kumki.ha.model.SlotChange;
import io.kumki.ha.model.StandbyTarget;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfigurationIT {

    private static final int SIGCONT = 18;
    private static final int SIGSTOP = 19;

    private ServerFixture pg;

    @BeforeEach
    void setUp(@TempDir Path directory) {
        pg = new ServerFixture(directory, "pg-1").bootstrapped();
    }

    @AfterEach
    void tearDown() {
        pg.close();
    }

    @Test
    void reloadsWhatCanBeReloadedAndNamesWhatWaitsForARestart() {
        await(
                pg.server.applyConfiguration(
                        pg.config(
                                Map.of(
                                        "work_mem", "5MB",
                                        "max_connections", "120",
                                        "shared_buffers", "32MB"))));

        await().untilAsserted(() -> assertThat(pg.query("SHOW work_mem")).isEqualTo("5MB"));
        assertThat(pg.observe().pendingRestart())
                .containsOnly(
                        Map.entry("max_connections", new ParameterChange("100", "120")),
                        Map.entry("shared_buffers", new ParameterChange("16MB", "32MB")));

        expectDone(pg.server.restart(LIMIT, new Cancellation()));

        assertThat(pg.observe().pendingRestart()).isEmpty();
        assertThat(pg.query("SHOW max_connections")).isEqualTo("120");
    }

    @Test
    void aLineThatTheServerRefusesStopsNoReloadOrStartAndIsReported() throws IOException {
        Path base = pg.config.files().dataDir().resolve("postgresql.base.conf");
        Path auto = base.resolveSibling("postgresql.auto.conf");
        String good = Files.readString(base);
        Path more = base.resolveSibling("more.conf");
        String state =
                "SELECT concat_ws(' ', current_setting('work_mem'), setting, current_setting('shop.key')) FROM pg_file_settings WHERE name = 'lock_timeout' AND applied";
        Files.writeString(more, "lock_timeout = 9s\nshop.key = k\n");
        Files.writeString(base, good + "work_mem = 6MB\ninclude 'more.conf'\n");
        await(pg.server.reload());
        Files.writeString(base, good + "work_mem = 6MiB\ninclude 'more.conf'\n");
        await(pg.server.reload());
        String line = "line " + (good.lines().count() + 1) + " of postgresql.base.conf";
        assertThat(pg.server.parameterProblems())
                .singleElement()
                .asString()
                .contains(line, "work_mem");

        String wrong = good + "work_mem = '7MB\ninclude 'more.conf'\n";
        Files.writeString(base, wrong);
        Files.delete(more);
        Files.writeString(auto, "jti = off\n", StandardOpenOption.APPEND);

        for (String names : List.of("a", "b", "")) {
            expectDone(pg.server.setSynchronousStandbyNames(Optional.of(names)));

            assertThat(pg.query("SHOW synchronous_standby_names")).isEqualTo(names);
            assertThat(pg.query(state)).isEqualTo("6MB 9s k");
        }
        expectDone(pg.server.restart(LIMIT, new Cancellation()));
        assertThat(pg.query(state)).isEqualTo("6MB 9s k");
        assertThat(pg.server.parameterProblems())
                .satisfiesExactly(
                        one -> assertThat(one).contains(line),
                        one -> assertThat(one).contains("line 3 of postgresql.auto.conf"));
        assertThat(base).hasContent(wrong);

        Files.writeString(base, good + "work_mem = 7MB\n");
        pg.sql("ALTER SYSTEM RESET ALL");
        pg.sql("SELECT pg_reload_conf()");

        await().untilAsserted(() -> {
            pg.observe();
            assertThat(pg.query("SHOW work_mem")).isEqualTo("7MB");
            assertThat(pg.server.parameterProblems()).isEmpty();
        });
    }

    @Test
    void aParameterThatOnlyTheInstalledProgramKnowsWaitsForTheRestart() throws IOException {
        PostgresConfig.Files files = pg.config.files();
        Path newer = pg.home.resolve("newer-postgres");
        Files.writeString(
                newer,
                "#!/bin/sh\ncase \"$*\" in *kumki-parameters-*) exit 0;; esac\nexec %s \"$@\"\n"
                        .formatted(new PgPrograms(() -> files).path("postgres")));
        Files.setPosixFilePermissions(newer, PosixFilePermissions.fromString("rwx------"));

        await(
                pg.server.applyConfiguration(
                        ServerFixture.changed(
                                pg.config(Map.of("of_a_later_release", "on", "work_mem", "5MB")),
                                pg.config.listen(),
                                new PostgresConfig.Files(
                                        files.dataDir(),
                                        files.configDir(),
                                        files.binDir(),
                                        Map.of("postgres", newer.toString()),
                                        files.configBaseName(),
                                        files.customConf(),
                                        files.pgpass()),
                                pg.config.sockets(),
                                pg.config.pgHba(),
                                pg.config.pgIdent())));
        expectDone(pg.server.setSynchronousStandbyNames(Optional.of("a")));

        assertThat(pg.query("SHOW work_mem")).isEqualTo("5MB");
        assertThat(pg.observe().pendingRestart()).containsOnlyKeys("of_a_later_release");
        assertThat(pg.server.parameterProblems()).isEmpty();
    }

    @Test
    void onlyACheckpointerThatHasRunCountsAsOneThatHasReadTheStandbys() throws Exception {
        long checkpointer =
                Long.parseLong(
                        pg.query(
                                "SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'"));
        await().until(() -> sync().checkpointer() == Checkpointer.IDLE);
        SystemCalls.kill(checkpointer, SIGSTOP);
        try {
            expectDone(pg.server.setSynchronousStandbyNames(Optional.of("a")));
            for (int look = 0; look < 3; look++) {
                assertThat(sync()).isEqualTo(new SyncSetting("a", Checkpointer.IDLE));
            }
        } finally {
            SystemCalls.kill(checkpointer, SIGCONT);
        }
        await().until(() -> sync().checkpointer() == Checkpointer.HAS_READ);

        // as after the agent's death between its write and its signal
        Path conf = pg.config.files().dataDir().resolve("postgresql.conf");
        Files.writeString(conf, Files.readString(conf).replace("names = 'a'", "names = 'b'"));

        assertThat(sync()).isEqualTo(new SyncSetting("a", Checkpointer.IDLE).withWritten("b"));
    }

    private SyncSetting sync() {
        return pg.observe().answer().orElseThrow().info().sync();
    }

    @Test
    void anotherWordForTheSameValueWaitsForNothing() {
        expectDone(pg.server.restart(LIMIT, new Cancellation()));
        for (Map<String, String> same :
                List.of(
                        Map.of("shared_buffers", "2048"),
                        Map.of("shared_buffers", "16384kB", "logging_collector", "Yes"),
                        Map.of("huge_pages", "TRY", "wal_level", "Replica"),
                        Map.of("wal_buffers", "-1", "max_connections", "0100"))) {
            await(pg.server.applyConfiguration(pg.config(same)));
            assertThat(pg.observe().pendingRestart()).as(same.toString()).isEmpty();
        }
        await(pg.server.applyConfiguration(pg.config(Map.of("huge_pages", "OFF"))));
        assertThat(pg.observe().pendingRestart())
                .containsOnly(Map.entry("huge_pages", new ParameterChange("try", "off")));
        await(pg.server.applyConfiguration(pg.config(Map.of("unix_socket_permissions", "700"))));
        assertThat(pg.observe().pendingRestart())
                .containsEntry("unix_socket_permissions", new ParameterChange("0777", "0700"));
    }

    @Test
    void aParameterTakenOutWaitsForTheServersOwnValue() {
        Map<String, String> more =
                Map.of("wal_buffers", "1MB", "max_files_per_process", "500", "work_mem", "5MB");
        await(pg.server.applyConfiguration(pg.config(more)));
        expectDone(pg.server.restart(LIMIT, new Cancellation()));
        assertThat(pg.observe().pendingRestart()).isEmpty();

        await(pg.server.applyConfiguration(pg.config));

        assertThat(pg.observe().pendingRestart())
                .containsOnly(
                        Map.entry("max_files_per_process", new ParameterChange("500", "1000")),
                        Map.entry("wal_buffers", new ParameterChange("1MB", "512kB")));
        await(pg.server.applyConfiguration(pg.config(more)));
        assertThat(pg.observe().pendingRestart()).isEmpty();
    }

    /** Nobody tells the agent of it. */
    @Test
    void whatAlterSystemAndAReloadLeaveWaitingIsSeen() {
        pg.observe();
        pg.sql("ALTER SYSTEM SET shared_buffers = '64MB'", "SELECT pg_reload_conf()");
        pg.observeUntil(seen ->
                seen.pendingRestart()
                        .equals(Map.of("shared_buffers", new ParameterChange("16MB", "64MB"))));
        pg.sql("ALTER SYSTEM RESET shared_buffers", "SELECT pg_reload_conf()");
        pg.observeUntil(seen -> seen.pendingRestart().isEmpty());
    }

    @Test
    void whatAlterSystemSetsIsWhatARestartBrings() {
        pg.sql("ALTER SYSTEM SET shared_buffers = '64MB'");
        await(pg.server.applyConfiguration(pg.config(Map.of("shared_buffers", "32MB"))));

        assertThat(pg.observe().pendingRestart())
                .containsOnly(Map.entry("shared_buffers", new ParameterChange("16MB", "64MB")));
        expectDone(pg.server.restart(LIMIT, new Cancellation()));
        assertThat(pg.query("SHOW shared_buffers")).isEqualTo("64MB");
    }

    @Test
    void aConfiguredValueThatAlterSystemDefeatsIsFound() throws SQLException {
        pg.sql(
                "ALTER SYSTEM SET archive_mode = off",
                "ALTER SYSTEM SET work_mem = '8192kB'",
                "ALTER SYSTEM SET synchronous_commit = 'true'",
                "ALTER SYSTEM SET max_connections = 50",
                "ALTER SYSTEM SET lock_timeout = '9s'");
        Map<String, String> configured =
                Map.of(
                        "archive_mode",
                        "on",
                        "work_mem",
                        "8MB",
                        "synchronous_commit",
                        "on",
                        "max_connections",
                        "100");

        try (Connection connection =
                PgConnections.open(PgConnections.Target.local(pg.config, "test"), LIMIT)) {
            assertThat(OverriddenParameters.find(connection, new TreeMap<>(configured)))
                    .containsExactly(new OverriddenParameters.Overridden("archive_mode", "off"));
        }
    }

    @Test
    void theClustersParametersWinOverAlterSystem() {
        pg.sql("ALTER SYSTEM SET max_connections = 50");
        expectDone(pg.server.restart(LIMIT, new Cancellation()));

        assertThat(pg.query("SHOW max_connections")).isEqualTo("100");
    }

    @Test
    void synchronousStandbyNamesOutliveARestartOfTheAgent() {
        expectDone(pg.server.setSynchronousStandbyNames(Optional.of("2 (\"pg-2\",\"pg-3\")")));
        await().untilAsserted(() ->
                assertThat(pg.query("SHOW synchronous_standby_names"))
                        .isEqualTo("2 (\"pg-2\",\"pg-3\")"));

        LocalPostgres another = new LocalPostgres(pg.config);
        await(another.applyConfiguration(pg.config(Map.of("work_mem", "6MB"))));
        await().untilAsserted(() -> assertThat(pg.query("SHOW work_mem")).isEqualTo("6MB"));
        assertThat(pg.query("SHOW synchronous_standby_names")).isEqualTo("2 (\"pg-2\",\"pg-3\")");

        // on an idle primary, only this commit shows whether a removed standby's stream works
        String nextId = "SELECT txid_snapshot_xmax(txid_current_snapshot())";
        String before = pg.query(nextId);
        expectDone(another.setSynchronousStandbyNames(Optional.of("")));
        assertThat(pg.query(nextId)).isNotEqualTo(before);

        expectDone(another.setSynchronousStandbyNames(Optional.empty()));
        await().untilAsserted(
                        () -> assertThat(pg.query("SHOW synchronous_standby_names")).isEmpty());
        await(another.close());
    }

    @Test
    void remoteApplyIsSeenWhereverItIsSet() {
        pg.sql("ALTER SYSTEM SET synchronous_commit = 'Remote_Apply'");
        expectDone(pg.server.setSynchronousStandbyNames(Optional.of("other")));
        aNewSessionSees(Confirmation.REPLAYED);
        pg.sql("ALTER ROLE CURRENT_USER SET synchronous_commit = local");
        aNewSessionSees(Confirmation.REPLAYED);
        pg.sql("ALTER SYSTEM RESET synchronous_commit", "SELECT pg_reload_conf()");
        aNewSessionSees(Confirmation.FLUSHED);
        pg.sql("ALTER DATABASE template1 SET synchronous_commit = 'REMOTE_APPLY'");
        aNewSessionSees(Confirmation.REPLAYED);
    }

    private void aNewSessionSees(Confirmation expected) {
        ServerFixture another = pg.anotherAgent();
        another.observeUntil(seen ->
                seen.answer()
                        .filter(it -> it.info().sync().confirmation() == expected)
                        .isPresent());
        await(another.server.close());
    }

    @Test
    void moreSlotsThanAllowedCauseOneErrorInTheServersLog() {
        List<SlotChange> thirty =
                IntStream.range(0, 30)
                        .<SlotChange>mapToObj(i -> new SlotChange.Create("s" + i))
                        .toList();

        await(pg.server.reconcileSlots(thirty));
        await(pg.server.reconcileSlots(thirty));

        assertThat(pg.query("SELECT count(*) FROM pg_replication_slots")).isEqualTo("10");
        await().untilAsserted(() ->
                assertThat(pg.query("SELECT pg_read_file(pg_current_logfile())"))
                        .containsOnlyOnce("all replication slots are in use"));
    }

    @Test
    void createsAdvancesAndDropsSlots() {
        await(
                pg.server.reconcileSlots(
                        List.of(new SlotChange.Create("a"), new SlotChange.Create("b"))));
        pg.sql("CREATE TABLE public.t AS SELECT generate_series(1, 1000) AS x");
        Answer.Primary before = (Answer.Primary) pg.observe().answer().orElseThrow();
        assertThat(before.slots()).extracting(Slot::name).containsExactlyInAnyOrder("a", "b");
        Lsn target = before.flushedLsn();

        await(
                pg.server.reconcileSlots(
                        List.of(
                                new SlotChange.Drop("missing"),
                                new SlotChange.Create("a"),
                                new SlotChange.Advance("a", target),
                                new SlotChange.Drop("b"))));

        assertThat(((Answer.Primary) pg.observe().answer().orElseThrow()).slots())
                .singleElement()
                .satisfies(slot -> {
                    assertThat(slot.name()).isEqualTo("a");
                    assertThat(slot.restartLsn()).isEqualTo(target);
                    assertThat(slot.walStatus()).isEqualTo("reserved");
                });
    }

    @Test
    void aQueryThatWaitsTooLongIsNotKnownAndNotStopped() {
        pg.observe();
        String session =
                pg.query("SELECT pid FROM pg_stat_activity WHERE application_name ~ 'heartbeat'");
        signal("STOP", session);
        try {
            LocalServer seen = pg.observe();
            assertThat(seen.postmaster()).isEqualTo(Postmaster.RUNNING);
            assertThat(seen.answer()).isEmpty();
        } finally {
            signal("CONT", session);
        }
        pg.observeUntil(LocalServer::primary);
    }

    @Test
    void dataThatLeavesDuringTheCheckOfParametersGetsNoFile(@TempDir Path programs)
            throws IOException {
        expectDone(pg.server.stop(StopMode.FAST, Optional.of(LIMIT), ShutdownListener.NONE));
        Files.writeString(
                        programs.resolve("postgres"),
                        """
                        #!/bin/sh
                        [ -e %1$s.kept ] || { mv %1$s %1$s.kept && mkdir %1$s; }
                        exec %2$s/postgres "$@"
                        """
                                .formatted(pg.dataDir(), InstalledPostgres.BIN))
                .toFile()
                .setExecutable(true);
        ServerFixture restarted =
                new ServerFixture(
                        pg.home.resolveSibling("."), "pg-1", Map.of(), Optional.of(programs));

        await(restarted.server.applyConfiguration(restarted.config));

        assertThat(pg.dataDir()).isEmptyDirectory();
    }

    @Test
    void aStandbyKeepsLimitsThatItsPrimaryHad() {
        await(pg.server.applyConfiguration(pg.config(Map.of("max_connections", "60"))));
        expectDone(pg.server.stop(StopMode.FAST, Optional.of(LIMIT), ShutdownListener.NONE));

        expectDone(pg.server.startAsStandby(StandbyTarget.NOBODY, LIMIT, new Cancellation()));

        assertThat(pg.query("SHOW max_connections")).isEqualTo("100");
        assertThat(pg.observe().pendingRestart())
                .containsOnly(Map.entry("max_connections", new ParameterChange("100", "60")));
    }

    private static void signal(String name, String pid) {
        assertThat(
                        Programs.run(ProgramCall.of(List.of("kill", "-" + name, pid)).within(LIMIT))
                                .succeeded())
                .isTrue();
    }
}
