package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A start with a bad value undoes that value, and no other change since the last start. */
class FallbackIT {

    private static final Duration LIMIT = Duration.ofSeconds(120);

    private static final String CONTRACTORS =
            "SELECT count(*) FROM pg_hba_file_rules WHERE user_name = '{contractor}'";

    @Test
    void aRemovedRuleAndOtherChangesStay() throws Exception {
        try (TestCluster cluster = TestCluster.prepare(1, TestCluster.Settings.USUAL)) {
            TestNode node = cluster.nodes.getFirst();
            String plain = cluster.yaml(node);
            node.edit(file ->
                    file.addLast(
                            "postgresql.pg_hba", "host all contractor 192.0.2.0/24 scram-sha-256"));
            node.start();
            cluster.awaitLeader(LIMIT);
            assertThat(node.query(CONTRACTORS)).isEqualTo("1");
            InProcessCtl ctl = new InProcessCtl(node);
            node.writeConfig(plain);
            ctl.exits(0, "reload it --force");
            Await.until(
                    "the copy without the rule",
                    LIMIT,
                    () ->
                            !Files.readString(node.data().resolve("pg_hba.conf.backup"))
                                    .contains("contractor"),
                    node::logTail);
            node.stop();
            node.set("postgresql.parameters.shared_preload_libraries", "misspelt");
            node.set("postgresql.parameters.work_mem", "9MB");
            node.set("postgresql.parameters.max_files_per_process", 500);
            node.edit(file ->
                    file.addLast(
                            "postgresql.pg_hba", "host all newcomer 192.0.2.0/24 scram-sha-256"));

            node.start();

            cluster.awaitLeader(LIMIT);
            assertThat(
                            node.query(
                                    "SELECT concat_ws(' ', current_setting('work_mem'), current_setting('max_files_per_process'))"))
                    .isEqualTo("9MB 500");
            assertThat(node.query(CONTRACTORS)).isEqualTo("0");
            assertThat(node.query(CONTRACTORS.replace("contractor", "newcomer"))).isEqualTo("1");
            Await.until(
                    "the only undone change",
                    LIMIT,
                    () ->
                            node.json("/patroni")
                                    .path("parameter_problems")
                                    .toString()
                                    .contains(
                                            "doesn't start with shared_preload_libraries=misspelt:"),
                    node::logTail);
        }
    }
}
