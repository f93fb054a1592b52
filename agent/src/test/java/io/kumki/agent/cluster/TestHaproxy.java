package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.config.HostPort;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.HaproxyFile;
import io.kumki.dcs.FreePort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * HAProxy with the file of {@code kumkictl init}, changed only for the test's ports, user and lack
 * of TLS.
 */
final class TestHaproxy implements AutoCloseable {
    static final Path PROGRAM = Path.of("/usr/sbin/haproxy");
    private static final int CLOSED_PORT = 1;

    final int writePort = FreePort.next();
    final int readPort = FreePort.next();
    final int pooledPort = FreePort.next();
    private final Path log;
    private final Process process;

    /**
     * @param poolers their ports, in the order of the nodes; empty without poolers
     */
    TestHaproxy(TestCluster cluster, List<Integer> poolers, UnaryOperator<String> edit)
            throws IOException {
        this(
                List.of(PROGRAM.toString()),
                cluster.home(),
                cluster.nodes.stream()
                        .map(node ->
                                new HaproxyFile.Target(
                                        node.name,
                                        "127.0.0.1",
                                        node.pgPort,
                                        node.restPort,
                                        poolers.isEmpty()
                                                ? CLOSED_PORT
                                                : poolers.get(cluster.nodes.indexOf(node))))
                        .toList(),
                edit);
    }

    TestHaproxy(
            List<String> command,
            Path home,
            List<HaproxyFile.Target> members,
            UnaryOperator<String> edit)
            throws IOException {
        String base = home + "/haproxy" + writePort;
        String text =
                HaproxyFile.plain(members, "127.0.0.1:" + writePort, "127.0.0.1:" + readPort, base)
                        .with("pooled", HaproxyFile.pooled(members, "127.0.0.1:" + pooledPort))
                        .text();
        Path file = Files.writeString(Path.of(base + ".cfg"), edit.apply(text));
        log = Path.of(base + ".log");
        process =
                new ProcessBuilder(Tools.with(command, "-db", "-f", file.toString()))
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        Await.until(
                "HAProxy's start",
                TestCluster.HEALTHY,
                () ->
                        !process.isAlive()
                                || new HostPort("127.0.0.1", writePort)
                                        .answers(Duration.ofSeconds(1)),
                this::log);
        assertThat(process.isAlive()).as(this::log).isTrue();
    }

    /** On a busy machine, a request can take seconds, and an upgrade minutes. */
    static String patient(String file) {
        return changed(changed(file, "drain=2s", "drain=10s"), "retries 240", "retries 2400");
    }

    static String changed(String file, String old, String replacement) {
        assertThat(file).contains(old);
        return file.replace(old, replacement);
    }

    /** What a reload does to the old process. */
    void softStop() {
        TestNode.signal("USR1", process.pid());
    }

    String log() {
        return Disk.read(log);
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
