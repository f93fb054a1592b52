package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.config.HostPort;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.Template;
import io.kumki.dcs.FreePort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * HAProxy with the file of {@code kumkictl init}, changed only for the test's ports, user and lack
 * of TLS.
 */
final class TestHaproxy implements AutoCloseable {
    static final Path PROGRAM = Path.of("/usr/sbin/haproxy");

    final int writePort = FreePort.next();
    final int readPort = FreePort.next();
    final int pooledPort = FreePort.next();
    private final Process process;

    /**
     * @param poolers their ports
     */
    TestHaproxy(TestCluster cluster, List<Integer> poolers) throws IOException {
        String text =
                new Template("haproxy.cfg")
                        .with("name", "it")
                        .with("address", "127.0.0.1")
                        .with(
                                "poolers",
                                lines(poolers, port -> "p%1$d 127.0.0.1:%1$d".formatted(port)))
                        .with(
                                "servers",
                                lines(
                                        cluster.nodes,
                                        node ->
                                                "%s 127.0.0.1:%d port %d"
                                                        .formatted(
                                                                node.name,
                                                                node.pgPort,
                                                                node.restPort)))
                        .with(
                                "agents",
                                lines(
                                        cluster.nodes,
                                        node -> node.name + " 127.0.0.1:" + node.restPort))
                        .text()
                        .replace(":5000 ", ":" + writePort + " ")
                        .replace(":5001 ", ":" + readPort + " ")
                        .replace(":5002 ", ":" + pooledPort + " ")
                        .replace("/run/haproxy", cluster.home().toString())
                        .replaceAll("maxconn \\d+|(user|group) haproxy|(check-)?ssl verify.*", "");
        Path file = Files.writeString(cluster.home().resolve("haproxy.cfg"), text);
        Path log = cluster.home().resolve("haproxy.log");
        process =
                new ProcessBuilder(PROGRAM.toString(), "-db", "-n", "200", "-f", file.toString())
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        Await.until(
                "HAProxy's start",
                TestCluster.HEALTHY,
                () ->
                        !process.isAlive()
                                || new HostPort("127.0.0.1", readPort)
                                        .answers(Duration.ofSeconds(1)),
                () -> Disk.read(log));
        assertThat(process.isAlive()).as(Disk.read(log)).isTrue();
    }

    private static <T> String lines(List<T> servers, Function<T, String> line) {
        return servers.stream()
                .map(server -> "    server " + line.apply(server) + "\n")
                .collect(Collectors.joining());
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
