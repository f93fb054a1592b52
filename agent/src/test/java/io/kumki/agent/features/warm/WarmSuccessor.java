package io.kumki.agent.features.warm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.common.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.FutureTask;

/** The checks of this package with real servers. {@code MajorsIT} runs them around its failover. */
public record WarmSuccessor(ServerFixture primary, ServerFixture standby) {

    private static final String ROWS = "SELECT i, repeat('x', 100) FROM generate_series(1, %d) i";

    /** Call it before the standby is copied. The buffers have 16 MB. */
    public void createTables() {
        primary.sql("ALTER SYSTEM SET autovacuum_naptime = '1h'", "SELECT pg_reload_conf()");
        create("\"Hot table\"", 20_000);
        create("too_large", 110_000);
        create("unused", 4_000);
        create("bloated", 4_000);
        primary.sql(
                "ALTER TABLE public.too_large SET (autovacuum_enabled = off)",
                // the planner of any query of the table calls this function
                """
                CREATE FUNCTION public.owners_code() RETURNS boolean IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN
                  IF pg_is_in_recovery() THEN RAISE 'the code of the owner has run'; END IF;
                  RETURN true;
                END $$
                """,
                "CREATE TABLE public.trapped (id int PRIMARY KEY, filler text)",
                "CREATE INDEX ON public.trapped (filler) WHERE public.owners_code()",
                "INSERT INTO public.trapped " + ROWS.formatted(100));
        // a standby sets no hint while a commit in the same group of 32 is newer than its files
        primary.sql(
                "DO $$ BEGIN FOR i IN 1..32 LOOP PERFORM txid_current(); COMMIT; END LOOP; END $$",
                "CHECKPOINT",
                "VACUUM public.unused");
    }

    private void create(String table, int rows) {
        primary.sql(
                "CREATE TABLE public." + table + " (id int PRIMARY KEY, filler text)",
                "INSERT INTO public." + table + " " + ROWS.formatted(rows));
    }

    /** Call it while the standby streams. */
    public void standbyReadsWhatIsUsedAndFits() throws Exception {
        for (ServerFixture server : List.of(primary, standby)) {
            server.sql("SELECT pg_stat_reset()");
            await().until(() -> fetched(server, "unused") == 0);
        }
        use(primary, "\"Hot table\"");
        use(primary, "too_large");
        primary.sql("DELETE FROM public.bloated WHERE id % 2 = 0");
        assertThat(round(new Warming(System::nanoTime, () -> false))).as("when unwanted").isZero();
        use(standby, "too_large");
        Warming warming = new Warming(System::nanoTime, () -> true);

        assertThat(round(warming)).as("beside the standby's own readers").isLessThan(3 << 20);
        assertThat(fetched(standby, "\"Hot table\"")).isZero();

        use(primary, "\"Hot table\"");
        use(primary, "too_large");
        use(primary, "trapped");
        assertThat(round(warming)).as("once they have left").isBetween(2L << 20, 8L << 20);

        use(primary, "\"Hot table\"");
        assertThat(round(warming)).as("what is warm isn't read again").isZero();
        await().until(() -> fetched(standby, "trapped") > 0);
        assertThat(fetched(standby, "unused")).isZero();
    }

    /** Reads two rows 1,000 times, so that WAL brings no other page to the standby. */
    private static void use(ServerFixture server, String table) {
        long before = fetched(server, table);
        server.sql(
                "SELECT count((SELECT filler FROM public.%s WHERE id = 1 + i %% 2 * 90)) FROM generate_series(1, 2000) i"
                        .formatted(table));
        await().until(() -> fetched(server, table) >= before + 2_000);
    }

    private static long fetched(ServerFixture server, String table) {
        return Long.parseLong(
                server.query(
                        "SELECT pg_stat_get_blocks_fetched('public.%s'::regclass)"
                                .formatted(table)));
    }

    private long round(Warming warming) throws Exception {
        return warming.round(target(primary), target(standby), standby.dataDir());
    }

    private static Target target(ServerFixture server) {
        return Target.local(server.config, "test");
    }

    /** Call it after the promotion. */
    public void successorReadsNoFileAndWritesNoWal(int major) throws SQLException {
        String before = standby.query("SELECT pg_current_wal_insert_lsn()");
        try (Connection connection = PgConnections.open(target(standby), ServerFixture.LIMIT)) {
            assertThat(
                            Sql.column(
                                    connection,
                                    "EXPLAIN (ANALYZE, BUFFERS) TABLE public.\"Hot table\""))
                    .filteredOn(line -> line.contains("Buffers"))
                    .first()
                    .asString()
                    .contains("hit=")
                    .doesNotContain("read=");
        }
        if (major >= 19) {
            return; // a read also marks pages as all-visible, which WAL brings to the standbys
        }
        assertThat(
                        Long.parseLong(
                                standby.query(
                                        "SELECT pg_current_wal_insert_lsn() - '" + before + "'")))
                .as("WAL for hint bits, of a table with 2.8 MB")
                .isLessThan(500_000);
    }

    /** Call it after the promotion. */
    public void successorCountsItsDeadRowsAgain() throws Exception {
        String dead = "SELECT pg_stat_get_dead_tuples('public.bloated'::regclass)";
        assertThat(standby.query(dead)).isEqualTo("0");

        assertThat(pass().run()).isPositive();

        await().untilAsserted(() -> assertThat(standby.query(dead)).isEqualTo("2000"));
        assertThat(
                        standby.query(
                                "SELECT string_agg(relname, ', ' ORDER BY relname) FROM pg_stat_user_tables WHERE last_analyze IS NOT NULL"))
                .isEqualTo("Hot table, bloated");
    }

    /** Call it after the other checks of the successor. */
    public void analyzeGivesWay() throws Exception {
        assertThat(pass().run()).as("tables that were analyzed").isZero();
        standby.sql("CREATE DATABASE slow TEMPLATE template0");
        Target slow = target(standby).to("slow");
        try (Connection connection = PgConnections.open(slow, ServerFixture.LIMIT)) {
            Sql.execute(
                    connection,
                    """
                    CREATE FUNCTION public.slowly(id int) RETURNS int IMMUTABLE LANGUAGE sql
                      AS $$ SELECT id FROM pg_sleep(CASE current_setting('vacuum_cost_delay') WHEN '0' THEN 0 ELSE 600 END) $$;
                    CREATE TABLE public.one (id, filler) AS %1$s;
                    CREATE TABLE public.two (id, filler) AS %1$s;
                    CREATE INDEX ON public.one (public.slowly(id));
                    CREATE INDEX ON public.two (public.slowly(id))
                    """
                            .formatted(ROWS.formatted(2_000)));
        }
        FutureTask<Integer> tried = new FutureTask<>(pass()::run);
        Thread.startVirtualThread(tried);

        awaitAnalyzeOf("one");
        try (Connection connection = PgConnections.open(slow, ServerFixture.LIMIT)) {
            Sql.execute(connection, "ALTER TABLE public.one ADD note text");
        }
        awaitAnalyzeOf("two");
        standby.sql("DROP DATABASE slow");

        assertThat(tried.get()).isPositive();
    }

    private void awaitAnalyzeOf(String table) {
        await().atMost(ServerFixture.LIMIT)
                .until(() ->
                        standby.query(
                                        "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND query = 'ANALYZE (SKIP_LOCKED) public.%s'"
                                                .formatted(table))
                                .equals("1"));
    }

    private AnalyzePass pass() {
        return new AnalyzePass(target(standby), standby.dataDir(), () -> true);
    }
}
