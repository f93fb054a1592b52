package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.files.PromotionMarker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A restore_command that never returns holds up its server, and nothing else. */
class RestoreHangsIT {

    private static final Duration LIMIT = Duration.ofSeconds(60);

    @Test
    void theAgentAnswersAndStopsTheServerAndTheNextStartWithoutItStreams() throws Exception {
        try (TestCluster cluster = TestCluster.start(1, TestCluster.Settings.USUAL)) {
            TestNode leader = cluster.nodes.getFirst();
            leader.execute("CREATE TABLE t AS SELECT 1 AS n");
            TestNode node = cluster.addNode("n2");
            Path pid = cluster.home().resolve("restore-pid");
            String usual = cluster.yaml(node);
            node.set(
                    "postgresql.recovery_conf",
                    "{restore_command: 'echo $$ > %1$s.new; mv %1$s.new %1$s; exec sleep 600'}"
                            .formatted(pid));
            node.start();
            // the agent asks the archive for a later timeline first, for 10 s at most
            Await.until(
                    "the server's hanging command",
                    LIMIT,
                    () ->
                            node.json("/patroni").path("state").asText().equals("starting")
                                    && isAlive(process(pid)),
                    cluster::describe);
            long hanging = process(pid);

            // the loop turns on, and the probes know where this node is
            long turns = node.turns();
            Await.until("turns", LIMIT, () -> node.turns() > turns + 3, cluster::describe);
            assertThat(node.status("/liveness")).isEqualTo(200);
            assertThat(node.status("/replica")).isEqualTo(503);
            assertThat(leader.leads()).isTrue();

            assertThat(node.stop()).isZero();
            assertThat(node.postmaster()).isEmpty();
            Await.until(
                    "the command's end",
                    Duration.ofSeconds(10),
                    () -> !isAlive(hanging),
                    cluster::describe);

            node.writeConfig(usual);
            node.start();
            cluster.awaitHealthy();
            assertThat(node.query("SELECT n FROM t")).isEqualTo("1");
        }
    }

    @Test
    void aNewAgentStopsAndRepeatsAPromotionThatHangs() throws Exception {
        // The lease must outlast the new agent's start, or the lease guard stops the server.
        var longLease = new TestCluster.Settings(120, 2, 5, "", "");
        try (TestCluster cluster = TestCluster.start(1, longLease)) {
            TestNode leader = cluster.nodes.getFirst();
            TestNode node = cluster.addNode("n2");
            Path pid = cluster.home().resolve("restore-pid");
            String hangsOnce =
                    "test -e %s && test ! -e %s && echo $$ > %2$s && exec sleep 600; false"
                            .formatted(PromotionMarker.NAME, pid);
            node.set("postgresql.recovery_conf", "{restore_command: '" + hangsOnce + "'}");
            node.start();
            cluster.awaitHealthy();
            assertThat(leader.stop()).isZero();
            Await.until("the hanging promotion", LIMIT, () -> Files.exists(pid), cluster::describe);
            // The server would give up on the command after 15 s, and finish its promotion.
            String startup =
                    node.query("SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'");
            TestNode.signal("STOP", Long.parseLong(startup));

            node.killAgent();
            node.start();

            Await.until(
                    "the repeated promotion",
                    LIMIT,
                    () -> node.json("/patroni").path("role").asText().equals("primary"),
                    cluster::describe);
            assertThat(node.json("/decisions").toString()).contains("fence.unfinished-promotion");
            assertThat(node.query("SELECT pg_is_in_recovery()")).isEqualTo("f");
        }
    }

    private static long process(Path file) throws IOException {
        return Long.parseLong(Files.readString(file).strip());
    }

    private static boolean isAlive(long pid) {
        return ProcessHandle.of(pid).filter(ProcessHandle::isAlive).isPresent();
    }
}
