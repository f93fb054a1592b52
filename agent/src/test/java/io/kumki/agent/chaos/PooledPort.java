package io.kumki.agent.chaos;

import io.kumki.ctl.setup.Template;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/** HAProxy on the clients' host, with the port 5002 of {@code kumkictl init}'s file. */
final class PooledPort implements AutoCloseable {
    private final String address;
    private final Process process;

    /**
     * @param inOrder the first one's pooler gets the clients
     */
    PooledPort(List<ChaosNode> inOrder) throws IOException {
        address = inOrder.getFirst().address().replaceFirst("^10", "127");
        String poolers =
                inOrder.stream()
                        .map(node -> "    server %s %s:6432\n".formatted(node.name, node.address()))
                        .collect(Collectors.joining());
        String text =
                new Template("haproxy.cfg")
                        .with("name", "chaos")
                        .with("address", address)
                        .with("poolers", poolers)
                        .with("servers", "")
                        .with("agents", "")
                        .text();
        // the other ports need TLS
        String pooled =
                text.replaceAll("(?m)^listen (?!pooled).*\\n( .*\\n)*|^ *stats socket.*", "");
        Path file =
                Files.writeString(
                        inOrder.getFirst().logVolume().path.resolveSibling("haproxy.cfg"), pooled);
        process =
                new ProcessBuilder("haproxy", "-db", "-n", "200", "-f", file.toString())
                        .inheritIO()
                        .start();
    }

    Client libpq() {
        return Client.libpq("postgresql://app@" + address + ":5002/postgres");
    }

    Client jdbc() {
        return Client.jdbc("jdbc:postgresql://" + address + ":5002/postgres");
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
