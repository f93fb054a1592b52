package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.ServerFixture;
import java.sql.SQLException;
import java.time.Duration;

/**
 * Two subscriptions of an asynchronous cluster. The publisher's slot of {@code ahead} moves beyond
 * its last row, and that of {@code level} doesn't.
 */
final class IncomingRows {

    private static final Duration SOON = Duration.ofSeconds(60);

    private static final String ENABLED =
            "SELECT string_agg(subname, ',' ORDER BY subname) FROM pg_subscription WHERE subenabled";
    private static final String HOLDS =
            "SELECT coalesce(string_agg(split_part(roname, ' ', 2), ','), '') FROM pg_replication_origin WHERE roname ~ '^kumki'";

    private final TestCluster cluster;
    private final ServerFixture publisher;

    IncomingRows(TestCluster cluster, TestNode primary, ServerFixture publisher)
            throws SQLException {
        this.cluster = cluster;
        this.publisher = publisher;
        // no worker can use this plugin, so the slot stays where it is
        publisher.sql(
                "SELECT pg_create_logical_replication_slot('level', 'test_decoding')",
                "CREATE ROLE feeder SUPERUSER LOGIN PASSWORD 'feed'",
                "CREATE TABLE public.news (id int)",
                "CREATE PUBLICATION news FOR TABLE public.news");
        String source =
                " CONNECTION 'host=127.0.0.1 user=feeder dbname=postgres port=%d password=feed' PUBLICATION news"
                        .formatted(publisher.port);
        primary.execute("CREATE TABLE news (id int)");
        primary.execute("CREATE SUBSCRIPTION ahead" + source + " WITH (copy_data = false)");
        primary.execute("CREATE SUBSCRIPTION level" + source + " WITH (connect = false)");
        primary.execute(
                "SELECT pg_replication_origin_advance('pg_' || oid, '%s') FROM pg_subscription WHERE subname = 'level'"
                        .formatted(
                                publisher.query(
                                        "SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = 'level'")));
        primary.execute("ALTER SUBSCRIPTION level ENABLE");
    }

    void confirmBeyondTheLastRow() {
        publisher.sql("INSERT INTO public.news VALUES (1)");
        String row = publisher.query("SELECT pg_current_wal_lsn()");
        Await.until(
                "the publisher's slot to pass the last row",
                SOON,
                () -> {
                    publisher.sql("CHECKPOINT");
                    return publisher
                            .query(
                                    "SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'ahead' AND confirmed_flush_lsn > '"
                                            + row
                                            + "'")
                            .equals("1");
                },
                cluster::describe);
    }

    /** After a failover. It then enables the other one, as an operator would. */
    void awaitChecked(TestNode primary) throws SQLException {
        Await.until(
                "both checks", SOON, () -> primary.query(HOLDS).equals("gap"), primary::logTail);
        assertThat(primary.query(ENABLED)).isEqualTo("level");
        assertThat(new InProcessCtl(primary).prints("doctor"))
                .contains("the subscription ahead in the database postgres is disabled, because");
        primary.execute("ALTER SUBSCRIPTION ahead ENABLE");
        Await.until(
                "the gap to be forgotten",
                SOON,
                () -> primary.query(HOLDS).isEmpty(),
                primary::logTail);
    }

    /** After a switchover. */
    void awaitUninterrupted(TestNode primary) throws SQLException {
        assertThat(primary.query(ENABLED)).as(primary::logTail).isEqualTo("ahead,level");
        publisher.sql("INSERT INTO public.news VALUES (2)");
        Await.until(
                "the next row",
                SOON,
                () -> primary.query("SELECT count(*) FROM news").equals("3"),
                primary::logTail);
    }
}
