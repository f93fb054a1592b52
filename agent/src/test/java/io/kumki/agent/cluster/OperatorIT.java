package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** kumkictl's own commands on a real cluster. */
@Tag("smoke")
class OperatorIT {

    @Test
    void anOperatorChecksTheClusterAndLearnsWhyItsLeaderChanged() throws Exception {
        try (TestCluster cluster = TestCluster.start(2, TestCluster.Settings.USUAL)) {
            TestNode first = cluster.leader();
            TestNode second = cluster.others(first).getFirst();
            InProcessCtl ctl = new InProcessCtl(first);
            ctl.exits(0, "wait --members 2 --timeout 90");
            assertThat(ctl.exits(0, "list --all")).startsWith("+ Cluster: it (");
            assertThat(ctl.exits(0, "version --all"))
                    .containsPattern("n1: Patroni \\S+ PostgreSQL \\S+ \\(runs Kumki ");
            queries(ctl);

            first.execute("ALTER ROLE postgres SET default_transaction_isolation = serializable");
            second.execute("ALTER SYSTEM SET cursor_tuple_fraction = 0.5");
            second.execute("SELECT pg_reload_conf()");
            awaitOutput(
                    () -> ctl.exits(1, "doctor --skip disk"), "cursor_tuple_fraction differs: ");
            assertThat(ctl.exits(1, "doctor --skip disk"))
                    .containsOnlyOnce(" differs: ")
                    .contains("fsync is off on n1, n2", "etcd has 1 member")
                    .doesNotContain("weren't checked", "clocks:");
            first.execute("ALTER ROLE postgres RESET default_transaction_isolation");
            assertThat(ctl.exits(0, "rehearse")).contains(second.name + " would take over");

            cluster.etcd.ctl("put", "/service/it/why/changes", "[damaged");
            ctl.exits(0, "switchover --force");
            String switchover = "switchover, requested by 127.0.0.1; nothing was lost";
            awaitOutput(
                    () -> ctl.exits(0, "why"),
                    second.name + " took over from " + first.name + ": " + switchover);
            ctl.exits(0, "wait --timeout 90");
            assertThat(ctl.exits(0, "events --recent")).contains(second.name + "  began: promote");

            second.stop();
            awaitOutput(
                    () -> ctl.exits(0, "history"),
                    second.name + " stepped down (its agent was stopped); nothing was lost");
            assertThat(ctl.exits(0, "why it")).hasLineCount(2).endsWith(switchover + "\n");
            tooLargeConfiguration(cluster, ctl, second);
        }
    }

    private static void tooLargeConfiguration(
            TestCluster cluster, InProcessCtl ctl, TestNode stopped) throws IOException {
        cluster.etcd.ctl("put", "/service/it/config", "{\"notes\":[" + "0,".repeat(40_000) + "0]}");
        assertThat(ctl.exits(0, "pause")).contains("Failed", "too large");

        Files.delete(stopped.data().resolve("patroni.dynamic.json"));
        stopped.start();
        Await.until(
                "the agent to end",
                Duration.ofSeconds(60),
                () -> !stopped.agentLives(),
                stopped::logTail);
        assertThat(stopped.exitCode()).isEqualTo(1);
        assertThat(stopped.logTail()).contains("can't run without the dynamic configuration");

        ctl.exits(0, "edit-config --force --quiet --set notes=null --set ttl=30");
        assertThat(ctl.exits(0, "pause")).contains("Success");
    }

    private static void queries(InProcessCtl ctl) {
        String select =
                "SELECT 1 AS a, NULL AS b, pg_is_in_recovery() AS c, date '2030-01-02' AS d";
        assertThat(ctl.exits(0, "query it -c", select))
                .isEqualTo("a\tb\tc\td\n1\tNone\tFalse\t2030-01-02\n");
        assertThat(ctl.exits(0, "query -r replica --format json -c", select))
                .isEqualTo("[{\"a\": 1, \"b\": null, \"c\": true, \"d\": \"2030-01-02\"}]\n");
        assertThat(ctl.exits(0, "query --format json -c", "SELECT 1 AS n, 2 AS n"))
                .contains("{\"n\": 1, \"n_2\": 2}");
        assertThat(ctl.exits(0, "query -c", "CREATE TABLE t (i int)")).isEmpty();
        assertThat(ctl.exits(0, "query -c", "SELECT 1/0")).endsWith("\tERROR, SQLSTATE: 22012\n");
        assertThat(ctl.exits(1, "query --strict -m n9 -c", select))
                .isEqualTo("Error: No connection to member n9 is available\n");
    }

    private static void awaitOutput(Supplier<String> command, String text) {
        Await.until(text, TestCluster.HEALTHY, () -> command.get().contains(text), command);
    }
}
