package io.kumki.agent.postgres;

import static io.kumki.agent.postgres.ServerFixture.LIMIT;
import static io.kumki.agent.postgres.ServerFixture.await;
import static io.kumki.agent.postgres.ServerFixture.expectDone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kumki.agent.features.warm.WarmSuccessor;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.ControlFileIT;
import io.kumki.agent.postgres.process.ShutdownListener;
import io.kumki.agent.postgres.process.StopMode;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.common.background.Background;
import io.kumki.dcs.cluster.ParameterChange;
import io.kumki.ha.model.Divergence;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.PermanentSlot;
import io.kumki.ha.model.SlotChange;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.ha.model.Upstream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * One life of a server of each supported major: what differs between them is the control file, the
 * monitoring query, names and ranges of parameters and recovery settings. The servers come from
 * Debian or {@code tools/deps/fetch-all}. The test of a missing one is skipped, and says so.
 */
class MajorsIT {

    @ParameterizedTest(name = "PostgreSQL {0}")
    @ValueSource(ints = {12, 13, 14, 15, 16, 17, 18})
    void livesItsWholeLife(int major, @TempDir Path directory) throws Exception {
        Optional<Path> programs = programs(major);
        assumeTrue(
                programs.isPresent(),
                () ->
                        "NOT TESTED: there is no PostgreSQL "
                                + major
                                + " here; get it with tools/deps/fetch-all");
        Map<String, String> logical = forLogicalSlots(major);
        try (ServerFixture pg = new ServerFixture(directory, "pg", logical, programs);
                ServerFixture other = new ServerFixture(directory, "other", logical, programs)) {
            isCreatedAndSeen(pg.bootstrapped(), major);
            takesParametersOfItsMajorAndNoOthers(pg, major);
            ignoresTheUsersTimeouts(pg);
            restarts(pg);
            becomesAStandbyAndIsPromoted(pg);
            // this takes seconds, so only the oldest and the newest versions do it
            if (major > 12 && major < 18) {
                aStandbyTakesOverWithItsLogicalSlot(pg, other, () -> {});
                return;
            }
            WarmSuccessor warm = new WarmSuccessor(pg, other);
            warm.createTables();
            aStandbyTakesOverWithItsLogicalSlot(pg, other, warm::standbyReadsWhatIsUsedAndFits);
            warm.successorReadsNoFileAndWritesNoWal(major);
            warm.successorCountsItsDeadRowsAgain();
            warm.analyzeGivesWay();
        }
    }

    /** PostgreSQL 19 turns logical decoding on by itself. */
    private static Map<String, String> forLogicalSlots(int major) {
        return Map.of(
                "wal_level",
                major >= 19 ? "replica" : "logical",
                "hot_standby_feedback",
                "on",
                "max_standby_streaming_delay",
                "-1");
    }

    private static void isCreatedAndSeen(ServerFixture pg, int major) {
        LocalServer seen = pg.observe();
        assertThat(seen.postmaster()).isEqualTo(Postmaster.RUNNING);
        assertThat(seen.control().orElseThrow().state()).isEqualTo(ClusterState.IN_PRODUCTION);
        Answer.Primary primary = (Answer.Primary) seen.answer().orElseThrow();
        assertThat(primary.info().version() / 10_000).isEqualTo(major);
        assertThat(primary.timeline()).isEqualTo(1);
        assertThat(seen.pendingRestart()).isEmpty();
        assertThat(
                        pg.query(
                                "SELECT setting = boot_val FROM pg_settings WHERE name = 'max_locks_per_transaction'"))
                .as("the agent's default is the server's")
                .isEqualTo("t");
    }

    /** Each wrong parameter is left out or corrected, and the right ones take effect. */
    private static void takesParametersOfItsMajorAndNoOthers(ServerFixture pg, int major) {
        await(
                pg.server.applyConfiguration(
                        pg.config(
                                Map.of(
                                        "wal_level",
                                                Objects.requireNonNull(
                                                        forLogicalSlots(major).get("wal_level")),
                                        "work_mem", "5MB",
                                        "max_connections", "120",
                                        "wal_keep_segments", "4",
                                        "no_such_parameter", "1",
                                        "fsync", "maybe",
                                        "maintenance_work_mem", "1kB",
                                        "recovery_prefetch", "off",
                                        "io_method", "sync",
                                        "vacuum_defer_cleanup_age", "7"))));

        await().untilAsserted(() -> assertThat(pg.query("SHOW work_mem")).isEqualTo("5MB"));
        assertThat(pg.query("SHOW fsync")).isEqualTo("on");
        // PostgreSQL 17 lowered the least value from 1 MB to 64 kB
        assertThat(pg.query("SHOW maintenance_work_mem")).isEqualTo(major >= 17 ? "64kB" : "1MB");
        assertThat(pg.query("SHOW " + (major >= 13 ? "wal_keep_size" : "wal_keep_segments")))
                .isEqualTo(major >= 13 ? "64MB" : "4");
        assertThat(pg.query(count("vacuum_defer_cleanup_age", "7")))
                .isEqualTo(major <= 15 ? "1" : "0");
        assertThat(pg.query(count("log_parameter_max_length", "0")))
                .as("no bound value reaches the log")
                .isEqualTo(major >= 13 ? "1" : "0");
        assertThat(pg.query(count("recovery_prefetch", "off"))).isEqualTo(major >= 15 ? "1" : "0");
        assertThat(pg.observe().pendingRestart())
                .containsEntry("max_connections", new ParameterChange("100", "120"))
                .doesNotContainKeys("wal_keep_segments", "wal_keep_size", "no_such_parameter");
    }

    private static String count(String name, String setting) {
        return "SELECT count(*) FROM pg_settings WHERE name = '%s' AND setting = '%s'"
                .formatted(name, setting);
    }

    /** Each major has its own set of timeouts. */
    private static void ignoresTheUsersTimeouts(ServerFixture pg) {
        String timeouts =
                "SELECT string_agg(name, ' ') FROM pg_settings WHERE name IN ('lock_timeout', 'idle_session_timeout', 'transaction_timeout')";
        pg.sql(
                Stream.of(pg.query(timeouts).split(" ", -1))
                        .map(name -> "ALTER ROLE postgres SET " + name + " = '1h'")
                        .toArray(String[]::new));

        assertThat(pg.query(timeouts + " AND setting <> '0'")).isEmpty();
    }

    private static void restarts(ServerFixture pg) {
        expectDone(pg.server.restart(LIMIT, new Cancellation()));
        assertThat(pg.query("SHOW max_connections")).isEqualTo("120");
        assertThat(pg.observe().pendingRestart()).isEmpty();
    }

    private static void becomesAStandbyAndIsPromoted(ServerFixture pg) {
        expectDone(pg.server.stop(StopMode.FAST, Optional.of(LIMIT), ShutdownListener.NONE));
        LocalServer stopped = pg.observe();
        assertThat(stopped.postmaster()).isEqualTo(Postmaster.STOPPED);
        assertThat(stopped.control().orElseThrow().state()).isEqualTo(ClusterState.SHUT_DOWN);

        expectDone(pg.server.startAsStandby(StandbyTarget.NOBODY, LIMIT, new Cancellation()));
        assertThat(pg.observe().answer()).get().isInstanceOf(Answer.Standby.class);

        expectDone(pg.server.promote(LIMIT, new Cancellation()));
        LocalServer promoted = pg.observeUntil(LocalServer::primary);
        assertThat(((Answer.Primary) promoted.answer().orElseThrow()).timeline()).isEqualTo(2);
        await(pg.server.reload());
        assertThat(pg.query("SELECT string_agg(name, ' ') FROM pg_settings WHERE pending_restart"))
                .as("a promotion leaves nothing that waits for a restart")
                .isEmpty();
        assertThat(
                        pg.query(
                                "SELECT string_agg(error, ' ') FROM pg_file_settings WHERE error IS NOT NULL"))
                .as("nor an error in the files")
                .isEmpty();
    }

    /** Covers the files of slots, the comparison of WAL, and what a promotion keeps. */
    private static void aStandbyTakesOverWithItsLogicalSlot(
            ServerFixture pg, ServerFixture other, Background.Work whileItStreams)
            throws Exception {
        expectDone(pg.server.stop(StopMode.FAST, Optional.of(LIMIT), ShutdownListener.NONE));
        pg.copyTo(other);
        expectDone(pg.server.startAsPrimary(LIMIT, new Cancellation()));
        await(pg.server.reconcileSlots(List.of(new SlotChange.Create("other"))));
        StandbyTarget target = StandbyTarget.of(pg.upstream(Optional.of("other")));
        expectDone(other.server.startAsStandby(target, LIMIT, new Cancellation()));
        pg.sql(
                "CREATE TABLE public.rows (id int)",
                "SELECT pg_create_logical_replication_slot('feed', 'test_decoding')");
        TreeMap<String, PermanentSlot.Logical> wanted = new TreeMap<>();
        wanted.put("feed", new PermanentSlot.Logical("postgres", "test_decoding"));
        Upstream primary = pg.upstream(Optional.empty());
        expectDone(other.server.copySlots(primary, wanted, target, LIMIT, new Cancellation()));
        whileItStreams.run();
        pg.sql("INSERT INTO public.rows VALUES (4711)");
        String end = pg.query("SELECT pg_current_wal_flush_lsn()");
        await().untilAsserted(() ->
                assertThat(other.query("SELECT pg_last_wal_replay_lsn() >= '" + end + "'"))
                        .isEqualTo("t"));
        assertThat(await(other.server.assess(primary))).isInstanceOf(Divergence.None.class);
        readsItsControlFileItself(other);

        try (Connection reader = other.connect()) {
            blocksTheReplayWithACursor(reader, pg, other);
            expectDone(
                    pg.server.stop(StopMode.IMMEDIATE, Optional.of(LIMIT), ShutdownListener.NONE));
            expectDone(other.server.promote(LIMIT, new Cancellation()));
            assertThat(reader.isValid(60)).isFalse();
        }
        other.observeUntil(LocalServer::primary);
        assertThat(
                        other.query(
                                "SELECT string_agg(data, ' ') FROM pg_logical_slot_get_changes('feed', NULL, NULL)"))
                .contains("4711");
    }

    /** Only complete installations have pg_controldata. Without it, the reading must still work. */
    private static void readsItsControlFileItself(ServerFixture pg) throws IOException {
        PgPrograms programs = new PgPrograms(pg.config::files);
        ControlFile own = ControlFile.read(programs, pg.dataDir());
        assertThat(own.values()).doesNotContainKey("Catalog version number");
        if (Files.exists(Path.of(programs.path("pg_controldata")))) {
            ControlFileIT.assertSame(own, ControlFile.print(programs, pg.dataDir()));
        }
    }

    /** The replay of the vacuum waits for the page that the cursor has pinned. */
    private static void blocksTheReplayWithACursor(
            Connection reader, ServerFixture pg, ServerFixture standby) throws SQLException {
        try (Statement statement = reader.createStatement()) {
            statement.execute(
                    "BEGIN ISOLATION LEVEL READ COMMITTED; DECLARE pinning CURSOR FOR TABLE public.rows; FETCH pinning");
        }
        pg.sql(
                "BEGIN; INSERT INTO public.rows VALUES (0); ROLLBACK",
                "VACUUM FREEZE public.rows",
                "CHECKPOINT");
        await().untilAsserted(() ->
                assertThat(
                                standby.query(
                                        "SELECT wait_event FROM pg_stat_activity WHERE backend_type = 'startup'"))
                        .startsWith("Buffer"));
    }

    private static Optional<Path> programs(int major) {
        String fetched = System.getenv("KUMKI_POSTGRES_MAJORS");
        Path directory =
                Path.of(
                        fetched == null || fetched.isEmpty()
                                ? "/var/tmp/kumki-postgres-majors"
                                : fetched);
        return Stream.of(Path.of("/usr/lib/postgresql"), directory, NewestPrograms.HOME)
                .map(parent -> parent.resolve(Integer.toString(major)).resolve("bin"))
                .filter(bin -> Files.isExecutable(bin.resolve("postgres")))
                .findFirst();
    }
}
