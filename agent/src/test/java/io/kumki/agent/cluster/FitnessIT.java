package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Members that run, but couldn't do a leader's job. */
class FitnessIT {

    private static final Duration LIMIT = Duration.ofSeconds(120);

    private static final String RULE = "host all contractor 192.0.2.0/24 scram-sha-256";

    @Test
    void anUnfitStandbyIsPassedOverUnlessItIsNamedOrTheOnlyOne() throws Exception {
        try (TestCluster cluster =
                TestCluster.prepare(
                        3, new TestCluster.Settings(20, 1, 5, "synchronous_mode: true", ""))) {
            TestNode first = cluster.nodes.get(0);
            TestNode unfit = cluster.nodes.get(1);
            TestNode fit = cluster.nodes.get(2);
            first.edit(file -> file.addLast("postgresql.pg_hba", RULE));
            // only the rules that a standby would have as the primary count
            fit.set(
                    "postgresql.pg_hba_primary",
                    "['%s', 'host replication all samehost scram-sha-256', '%s']"
                            .formatted(TestCluster.ADMITS_ALL, RULE));
            unfit.set("tags", "{sync_priority: 2, failover_priority: 2}");
            first.start();
            cluster.awaitLeader(LIMIT);
            unfit.start();
            fit.start();
            cluster.awaitHealthy();
            InProcessCtl ctl = new InProcessCtl(first);

            Await.until(
                    "the fit synchronous standby",
                    LIMIT,
                    () ->
                            ctl.prints("doctor").contains("lacks the leader's rule")
                                    && fit.status("/sync") == 200
                                    && unfit.status("/sync") == 503,
                    cluster::describe);
            assertThat(
                            ctl.reads(
                                    "now\nn\n",
                                    1,
                                    "switchover it --leader "
                                            + first.name
                                            + " --candidate "
                                            + unfit.name))
                    .contains("Warning: pg_hba.conf on " + unfit.name);
            assertThat(ctl.exits(0, "switchover it --force"))
                    .contains("So the candidate is " + fit.name);
            assertThat(cluster.awaitLeaderOtherThan(first, LIMIT)).isEqualTo(fit);
            cluster.awaitHealthy();

            first.stop();
            Await.until(
                    "the only standby as the synchronous one",
                    LIMIT,
                    () -> unfit.status("/sync") == 200,
                    cluster::describe);
            cluster.killAndExpire(fit);
            assertThat(cluster.awaitLeaderOtherThan(fit, LIMIT)).isEqualTo(unfit);
        }
    }

    @Test
    void doctorNamesAStandbysDamagedPagesAndTheErrorOfItsCrashes() throws Exception {
        try (TestCluster cluster = TestCluster.prepare(2, TestCluster.Settings.USUAL)) {
            TestNode leader = cluster.nodes.getFirst();
            TestNode standby = cluster.nodes.getLast();
            standby.set("postgresql.parameters.logging_collector", "'on'");
            leader.start();
            cluster.awaitLeader(LIMIT);
            leader.execute("CREATE TABLE public.orders AS SELECT 7 AS id");
            // no later WAL changes the page, so the standby doesn't have it in memory
            leader.execute("VACUUM FREEZE public.orders");
            standby.start();
            cluster.awaitHealthy();
            damageCountsUntilAReinit(cluster, leader, standby);
            Files.createDirectory(leader.data().resolve("fast-disk"));

            // this path is another directory for each server
            leader.execute("CREATE TABLESPACE fast LOCATION '/proc/self/cwd/fast-disk'");

            Await.until(
                    "the finding",
                    LIMIT,
                    () ->
                            new InProcessCtl(leader)
                                    .prints("doctor")
                                    .matches("(?s).*keeps crashing[^\\n]*fast-disk.*"),
                    cluster::describe);
            assertThat(standby.logText()).contains("the standby keeps crashing");
        }
    }

    private static void damageCountsUntilAReinit(
            TestCluster cluster, TestNode leader, TestNode standby) throws Exception {
        InProcessCtl ctl = new InProcessCtl(leader);
        String finding = standby.name + ": PostgreSQL has found damaged pages in the database";
        Path table =
                standby.data()
                        .resolve(leader.query("SELECT pg_relation_filepath('public.orders')"));
        byte[] page = Files.readAllBytes(table);
        page[page.length / 2] ^= 1;
        Files.write(table, page);
        assertThatThrownBy(() -> standby.query("TABLE public.orders"))
                .hasMessageContaining("invalid page");

        Await.until(
                "the damaged standby in the verdict and in its key",
                LIMIT,
                () ->
                        ctl.prints("doctor").contains(finding)
                                && standby.status("/replica") == 503
                                && isUnfit(cluster, standby),
                cluster::describe);
        String switchover =
                "switchover it --leader " + leader.name + " --candidate " + standby.name;
        assertThat(ctl.reads("now\nn\n", 1, switchover)).contains("Warning: " + finding);

        standby.query("SELECT pg_stat_reset()");
        assertThat(ctl.prints("doctor")).contains(finding);

        ctl.exits(0, "reinit it " + standby.name + " --force --wait");
        Await.until(
                "a fit standby with readers",
                LIMIT,
                () -> standby.status("/replica") == 200 && !isUnfit(cluster, standby),
                cluster::describe);
        assertThat(standby.query("TABLE public.orders")).isEqualTo("7");
        assertThat(ctl.prints("doctor")).doesNotContain("damaged pages");
    }

    private static boolean isUnfit(TestCluster cluster, TestNode node) {
        return cluster.etcd
                .ctl("get", "/service/it/members/" + node.name, "--print-value-only")
                .contains("has damaged pages");
    }
}
