package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.InstalledPostgres;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * A cluster whose writers aren't clients: a subscription, one of pglogical, and a job of pg_cron.
 */
class WorkersIT {

    private static final Duration LIMIT = Duration.ofSeconds(120);

    private final TestCluster cluster =
            TestCluster.prepare(
                    2, new TestCluster.Settings(20, 1, 5, "synchronous_mode: true", ""));
    private final TestNode leader = cluster.nodes.getFirst();
    private final InProcessCtl ctl = new InProcessCtl(leader);

    @AfterEach
    void end() {
        cluster.close();
    }

    @Test
    void doctorAndRestoreNameThemAndACloneStartsWithThemOff() throws Exception {
        configure(leader);
        leader.start();
        cluster.awaitLeader(LIMIT);
        configure(cluster.nodes.getLast());
        cluster.nodes.getLast().start();
        subscribe();
        cluster.awaitHealthy();

        Await.until(
                "the failed job",
                LIMIT,
                () -> ctl.prints("doctor").contains("jobs of pg_cron fail"),
                leader::logTail);
        Await.until(
                "the subscription to wait for the standby",
                LIMIT,
                () -> leader.query("SELECT subsynccommit FROM pg_subscription").equals("yes"),
                leader::logTail);
        assertThat(ctl.prints("doctor")).doesNotContain("off or local");
        leader.execute("ALTER SUBSCRIPTION feed SET (synchronous_commit = local)");
        assertThat(ctl.prints("doctor"))
                .contains(
                        "off or local for the subscription feed in the database postgres, so a failover can lose rows");
        TestRepository.awaitBackups(leader, 1);
        assertThat(ctl.reads("n\n", 1, "restore --to-time " + Instant.now()))
                .contains(
                        "the subscription feed in the database postgres loses",
                        "of pglogical loses");

        TestRepository.archive(leader, "SELECT txid_current()");
        TestNode clone = cluster.addNode("copy");
        configure(clone);
        clone.set("scope", "copy");
        clone.edit(file -> file.setAll("bootstrap", "{from_backup: {mode: clone, stanza: it}}"));
        clone.start();
        Await.until("the clone", LIMIT, clone::leads, clone::logTail);
        assertThat(
                        clone.query(
                                "SELECT concat_ws(' ', active, nodeport, sub_enabled, sub_slot_name ~ '^kumki_clone') FROM cron.job, pglogical.subscription"))
                .isEqualTo("f " + clone.pgPort + " f t");
        assertThat(clone.logText())
                .contains(
                        "subscriptions of pglogical in the database postgres are disabled: incoming",
                        "UPDATE cron.job SET active = true WHERE jobid IN (1)");
        assertThat(new InProcessCtl(clone).prints("doctor"))
                .contains("the subscription feed in the database postgres is disabled");
    }

    private void configure(TestNode node) throws IOException {
        node.writeConfig(
                TestRepository.withBackups(LivedIn.withParameters(cluster.yaml(node)), node));
        node.set("postgresql.parameters.shared_preload_libraries", "'pg_cron,pglogical'");
    }

    /**
     * The publisher is another database of the same server, and the job's failure is entered by
     * hand, because its first run may be a minute away.
     */
    private void subscribe() throws SQLException {
        String server = "host=" + cluster.home() + " user=postgres port=" + leader.pgPort;
        leader.execute("CREATE DATABASE publisher");
        Tools.Result provider =
                Tools.run(
                        LIMIT,
                        List.of(
                                InstalledPostgres.BIN + "/psql",
                                "-X",
                                "-v",
                                "ON_ERROR_STOP=1",
                                "-c",
                                "CREATE EXTENSION pglogical; SELECT pglogical.create_node('p', '"
                                        + server
                                        + " dbname=publisher')",
                                server + " dbname=publisher"));
        assertThat(provider.exitCode()).as(provider.output()).isZero();
        leader.execute(
                "CREATE EXTENSION pglogical; SELECT pglogical.create_node('s', '"
                        + server
                        + " dbname=postgres')");
        leader.execute(
                "SELECT pglogical.create_subscription('incoming', '"
                        + server
                        + " dbname=publisher', synchronize_data := false)");
        leader.execute(
                "CREATE SUBSCRIPTION feed CONNECTION 'host="
                        + leader.dir
                        + "' PUBLICATION news WITH (connect = false); ALTER SUBSCRIPTION feed ENABLE");
        leader.execute("CREATE EXTENSION pg_cron; SELECT cron.schedule('* * * * *', 'SELECT 1')");
        leader.execute(
                "INSERT INTO cron.job_run_details (jobid, status, return_message) VALUES (1, 'failed', 'connection failed')");
        Await.until(
                "pglogical's origin",
                LIMIT,
                () ->
                        leader.query(
                                        "SELECT count(*) FROM pg_replication_origin WHERE roname ~ '^pgl_'")
                                .equals("1"),
                leader::logTail);
    }
}
