package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.postgres.files.ProcessIdentity;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Sick machines that need no root. The fault table has disks that hang, fill up and fail. */
class SickPrimaryIT {

    private static final Duration LIMIT = Duration.ofSeconds(60);

    @Test
    void aPrimaryThatCannotForkIsReportedAndThenHandsOverWithoutALoss() throws Exception {
        try (TestCluster cluster = TestCluster.start(2, TestCluster.Settings.USUAL)) {
            TestNode sick = cluster.leader();
            TestNode other = cluster.others(sick).getFirst();
            sick.execute("CREATE TABLE orders AS SELECT 1");

            assertThat(
                            Tools.run(
                                            LIMIT,
                                            List.of(
                                                    "prlimit",
                                                    "--pid",
                                                    sick.postmaster().orElseThrow().toString(),
                                                    "--nproc=1:"))
                                    .exitCode())
                    .isZero();

            Await.until(
                    "a no for writes",
                    LIMIT,
                    () -> other.json("/verdict").at("/answers/write/answer").asText().equals("no"),
                    cluster::describe);
            assertThat(sick.json("/patroni").at("/cannot_commit/reason").asText())
                    .contains("could not fork");
            assertThat(sick.status("/primary")).isEqualTo(503);
            assertThat(sick.status("/leader")).isEqualTo(200);

            other.send("PATCH", "/config", "{\"primary_stall_timeout\": 5}");

            assertThat(cluster.awaitLeaderOtherThan(sick, LIMIT).query("TABLE orders"))
                    .isEqualTo("1");
            assertThat(sick.logText())
                    .contains("leader.stops-to-hand-over", "switchover.hands-over");
            cluster.awaitHealthy();
        }
    }

    /** Opening a pipe without a writer blocks, as a file on a lost network volume does. */
    @Test
    void aLeaderWhoseFilesCannotEvenBeReadHandsOver() throws Exception {
        try (TestCluster cluster =
                TestCluster.start(
                        2, new TestCluster.Settings(20, 2, 5, "primary_stall_timeout: 10", ""))) {
            TestNode sick = cluster.leader();
            Path pidFile = sick.data().resolve("postmaster.pid");
            Path pipe = sick.dir.resolve("pipe");
            long postmaster = sick.postmaster().orElseThrow();
            assertThat(Tools.run(LIMIT, List.of("mkfifo", pipe.toString())).exitCode()).isZero();
            sick.freezeServer();
            Files.move(pipe, pidFile, StandardCopyOption.REPLACE_EXISTING);
            try {
                cluster.awaitLeaderOtherThan(sick, LIMIT);

                assertThat(ProcessIdentity.of(postmaster)).isEmpty();
                assertThat(sick.logText()).contains("recovery.hands-over");
            } finally {
                Files.delete(pidFile);
            }
        }
    }

    @Test
    void aMachineThatShutsDownClosesItsPoolerWhileTheNetworkIsUp() throws Exception {
        try (TestCluster cluster = TestCluster.prepare(1, TestCluster.Settings.USUAL)) {
            TestNode node = cluster.nodes.getFirst();
            TestPoolers poolers = new TestPoolers(cluster);
            poolers.enable(node);
            Path systemctl =
                    Files.writeString(
                            node.dir.resolve("systemctl"), "#!/bin/sh\necho stopping; exit 1\n");
            Files.setPosixFilePermissions(systemctl, PosixFilePermissions.fromString("rwx------"));
            node.environment(
                    Map.of(
                            "NOTIFY_SOCKET",
                            node.dir + "/notify",
                            "PATH",
                            node.dir + ":" + System.getenv("PATH")));
            node.start();
            poolers.createApplication();
            try (Connection client = poolers.connect(node)) {
                assertThat(node.stop()).isZero();

                assertThat(node.logText()).contains("the pooler disconnects its clients");
                assertThat(client.isValid(5)).isFalse();
                assertThatThrownBy(() -> poolers.connect(node)).hasMessageContaining("refused");
            }
        }
    }
}
