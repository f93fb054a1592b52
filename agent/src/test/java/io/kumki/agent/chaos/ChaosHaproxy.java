package io.kumki.agent.chaos;

import io.kumki.ctl.setup.HaproxyFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/** HAProxy on the clients' host, with {@code kumkictl init}'s file without TLS. */
final class ChaosHaproxy implements AutoCloseable {
    static final int FIRST = 5000;
    static final int POOLED = 5002;

    private final String address;
    private final Process process;

    /**
     * @param inOrder the first one's pooler gets the clients
     */
    ChaosHaproxy(List<ChaosNode> inOrder) throws IOException {
        address = inOrder.getFirst().address().replaceFirst("^10", "127");
        List<HaproxyFile.Target> members =
                inOrder.stream()
                        .map(node -> new HaproxyFile.Target(node.name, node.address()))
                        .toList();
        Path file = inOrder.getFirst().directory.resolve("haproxy.cfg");
        Files.writeString(
                file,
                HaproxyFile.plain(
                                members, address + ":" + FIRST, address + ":5001", file.toString())
                        .with("pooled", HaproxyFile.pooled(members, address + ":" + POOLED))
                        .text());
        process =
                new ProcessBuilder("haproxy", "-db", "-f", file.toString())
                        .redirectErrorStream(true)
                        .redirectOutput(file.resolveSibling("haproxy.log").toFile())
                        .start();
    }

    Client libpq(int port) {
        return Client.libpq(libpqUrl(port));
    }

    String libpqUrl(int port) {
        return "postgresql://app@" + address + ":" + port + "/postgres";
    }

    String jdbcUrl(int port) {
        return "jdbc:postgresql://" + address + ":" + port + "/postgres?sslResponseTimeout=65000";
    }

    /** Returns the URL of the first port, once that leads to a primary. */
    String awaitPrimary() {
        ChaosCluster.require(
                "a primary behind HAProxy", Duration.ofSeconds(60), this::reachesPrimary);
        return jdbcUrl(FIRST);
    }

    private boolean reachesPrimary() {
        try (Connection connection = Client.connect(jdbcUrl(FIRST) + "&targetServerType=primary")) {
            return connection.isValid(1);
        } catch (SQLException _) {
            return false; // HAProxy is still starting, or hasn't checked yet
        }
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
