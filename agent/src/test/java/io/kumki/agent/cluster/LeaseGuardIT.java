package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.InstalledPostgres;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An agent that doesn't work any more leaves no primary behind its lease. */
@Tag("timed")
class LeaseGuardIT {

    /** Twenty by hand: {@code -Dguard.rounds=20}. */
    private static final int ROUNDS = Integer.getInteger("guard.rounds", 4);

    private static final Duration LIMIT = Duration.ofSeconds(40);
    private static final long MAX_RESIDENT_KB = 3 * 1024;

    /** Half of the rounds freeze the agent, half kill it, under load. */
    @Test
    void serverIsDownBeforeTheLeaseEnds() throws Exception {
        try (TestCluster cluster = TestCluster.prepare(2, TestCluster.Settings.USUAL.withTtl(5))) {
            renameServer(cluster.nodes.getFirst());
            hideServer(cluster.nodes.getLast());
            cluster.nodes.getFirst().start();
            cluster.awaitLeader(LIMIT);
            cluster.nodes.getLast().start();
            cluster.awaitHealthy();
            cluster.leader().execute("CREATE TABLE rows (id bigint PRIMARY KEY)");
            try (RowWriter writer = new RowWriter(cluster.nodes)) {
                for (int round = 1; round <= ROUNDS; round++) {
                    boolean freeze = round % 2 == 0;
                    TestNode old = cluster.leader();
                    int rows = writer.acknowledgedRows();
                    Await.until(
                            "rows in round " + round,
                            LIMIT,
                            () -> writer.acknowledgedRows() > rows + 20,
                            cluster::describe);
                    // also opens the connection for the check below, which has little time
                    assertThat(cluster.etcd.holds("/service/it/leader", old.name)).isTrue();
                    if (freeze) {
                        old.freezeAgent();
                    } else {
                        old.killAgent();
                    }
                    Await.until(
                            "the server's end in round " + round,
                            LIMIT,
                            () -> old.postmaster().isEmpty(),
                            () -> old.logTail());
                    assertThat(cluster.etcd.holds("/service/it/leader", old.name))
                            .as("it held the leader key when its server was down, round " + round)
                            .isTrue();
                    long down = System.nanoTime();
                    TestNode next = cluster.awaitLeaderOtherThan(old, LIMIT);
                    Await.until(
                            "rows on the next primary in round " + round,
                            LIMIT,
                            () -> writer.lastAckNanos() > down,
                            cluster::describe);
                    assertThat(old.postmaster()).isEmpty();
                    if (freeze) {
                        old.thawAgent();
                    } else {
                        old.start();
                    }
                    cluster.awaitHealthy();
                    assertThat(cluster.leader()).isSameAs(next);
                    assertThat(Files.readString(old.log())).contains("lease guard: the lease ran");
                }
            }
        }
    }

    /** The server's program may have any name ({@code postgresql.bin_name}). */
    private static void renameServer(TestNode node) throws IOException {
        Path named = node.dir.resolve("pg-of-lease-guard-it");
        Files.createSymbolicLink(named, Path.of(InstalledPostgres.BIN + "/postgres"));
        node.set("postgresql.bin_name", "{postgres: " + named + "}");
    }

    /** Its working directory and memory become unreadable in /proc, as with a file capability. */
    private static void hideServer(TestNode node) throws IOException, InterruptedException {
        Path source = node.dir.resolve("hide.c");
        Path library = node.dir.resolve("hide.so");
        Path program = node.dir.resolve("hidden-postgres");
        Files.writeString(
                source,
                """
                #include <sys/prctl.h>
                __attribute__((constructor)) static void hide(void) { prctl(PR_SET_DUMPABLE, 0); }
                """);
        ProcessBuilder gcc =
                new ProcessBuilder("gcc", "-shared", "-o", library.toString(), source.toString());
        assertThat(gcc.inheritIO().start().waitFor()).isZero();
        Files.writeString(
                program,
                "#!/bin/sh\nLD_PRELOAD=%s exec %s/postgres \"$@\"\n"
                        .formatted(library, InstalledPostgres.BIN));
        for (Path file : List.of(library, program)) {
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
        node.set("postgresql.bin_name", "{postgres: " + program + "}");
    }

    @Test
    void guardIsSmallComesBackAndIsOffInPause() throws Exception {
        try (TestCluster cluster = TestCluster.prepare(1, TestCluster.Settings.USUAL.withTtl(5))) {
            TestNode node = cluster.nodes.getFirst();
            node.writeConfig(cluster.yaml(node) + "lease_guard: required\n");
            node.start();
            cluster.awaitLeader(LIMIT);
            long first = awaitGuard(node, Optional.empty());
            assertThat(residentKb(first)).isBetween(1L, MAX_RESIDENT_KB);

            TestNode.signal("KILL", first);
            awaitGuard(node, Optional.of(first));
            assertThat(node.leads()).isTrue();

            assertThat(node.send("PATCH", "/config", "{\"pause\": true}")).isPresent();
            Await.until(
                    "pause",
                    LIMIT,
                    () -> deadline(node).startsWith("idle"),
                    () -> deadline(node) + node.logTail());
            node.killAgent();
            Await.until(
                    "the leader key to end",
                    LIMIT,
                    () ->
                            cluster.etcd
                                    .ctl("get", "--print-value-only", "/service/it/leader")
                                    .isBlank(),
                    node::logTail);
            assertThat(node.postmaster()).isPresent();
        }
    }

    @Test
    void requiredGuardThatIsNotInstalledKeepsTheAgentFromStarting() throws Exception {
        try (TestCluster cluster = TestCluster.prepare(1, TestCluster.Settings.USUAL)) {
            TestNode node = cluster.nodes.getFirst();
            node.writeConfig(cluster.yaml(node) + "lease_guard: required\n");
            node.startFrom(Distribution.home(), "-Dkumki.lease-guard=/nowhere/kumki-lease-guard");
            Await.until("the agent's end", LIMIT, () -> !node.agentLives(), node::logTail);
            assertThat(node.exitCode()).isEqualTo(1);
            assertThat(node.logTail())
                    .contains("lease_guard: required")
                    .contains("/nowhere/kumki-lease-guard");
            assertThat(node.data()).doesNotExist();
        }
    }

    private static long awaitGuard(TestNode node, Optional<Long> other) {
        return Await.value(
                "a lease guard other than " + other,
                LIMIT,
                () -> node.guard().filter(pid -> !other.equals(Optional.of(pid))),
                node::logTail);
    }

    private static long residentKb(long pid) throws IOException {
        return Files.readAllLines(Path.of("/proc/" + pid + "/status")).stream()
                .filter(line -> line.startsWith("VmRSS:"))
                .map(line -> line.replaceAll("[^0-9]", ""))
                .mapToLong(Long::parseLong)
                .findFirst()
                .orElseThrow();
    }

    private static String deadline(TestNode node) {
        try {
            return Files.readString(LiveFiles.named("deadline", node.dir));
        } catch (IOException e) {
            return e.toString();
        }
    }
}
