package io.kumki.agent.postgres.isolated;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.files.ForeignText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A temporary directory for the socket, the configuration and the log of an {@link IsolatedServer}.
 * It is private to this user, and short enough for the path of a socket.
 */
public record ServerHome(Path path) implements AutoCloseable {
    /** Only part of the socket's name. */
    public static final int PORT = 50432;

    public static ServerHome create(String prefix) throws IOException {
        // a container may have a read-only root
        Path usual = Path.of(System.getProperty("java.io.tmpdir"));
        return new ServerHome(
                Files.createTempDirectory(
                        Files.isWritable(usual) ? usual : Path.of("/dev/shm"), prefix));
    }

    /** The server of that data directory, which runs here. It asks for no password. */
    public PgConnections.Target target(
            Path data, Optional<String> superuser, String database, String purpose) {
        return new PgConnections.Target(
                path.toString(),
                PORT,
                database,
                new PostgresConfig.Credentials(superuser, Optional.empty(), new TreeMap<>()),
                "Kumki " + purpose,
                Optional.empty(),
                Optional.of(data),
                database);
    }

    Path write(String name, String text) throws IOException {
        return Files.write(path.resolve(name), ForeignText.encode(text));
    }

    public Path log() {
        return path.resolve("log");
    }

    @Override
    public void close() throws IOException {
        DataRemoval.deleteTree(path);
    }
}
