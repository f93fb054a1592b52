package io.kumki.agent.postgres.files;

import io.kumki.common.files.ForeignText;
import java.io.IOException;
import java.net.ConnectException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lock file of a server's unix socket. It survives a power failure if its directory is on disk.
 * PostgreSQL then refuses to start while any process or thread has the number in it.
 */
public final class SocketLock {

    private static final Logger LOG = LoggerFactory.getLogger(SocketLock.class);

    private SocketLock() {}

    /**
     * Removes the lock if it names this data directory and its server is gone. A failure is logged.
     */
    public static void removeIfStale(Path directory, int port, Path dataDir) {
        Path socket = directory.resolve(".s.PGSQL." + port);
        Path lock = Path.of(socket + ".lock");
        try {
            if (Files.isRegularFile(lock)
                    && isLeftOver(lock, dataDir)
                    && !listens(socket)
                    && Files.deleteIfExists(lock)) {
                LOG.atInfo()
                        .addKeyValue("file", lock)
                        .log("removed the socket's lock file of a server that no longer runs");
            }
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("file", lock)
                    .addKeyValue("error", e.toString())
                    .log(
                            "the socket's lock file can't be checked or removed; remove it by hand if no server uses it");
        }
    }

    private static boolean isLeftOver(Path lock, Path dataDir) throws IOException {
        return PostmasterPid.parse(ForeignText.read(lock))
                .filter(file ->
                        file.dataDirectory()
                                .equals(dataDir.toAbsolutePath().normalize().toString()))
                .filter(file -> file.postmaster(dataDir).isEmpty())
                .isPresent();
    }

    /** A server in another container can have the same path, and its process isn't visible here. */
    private static boolean listens(Path socket) throws IOException {
        if (Files.notExists(socket)) {
            return false;
        }
        try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            channel.configureBlocking(false);
            channel.connect(UnixDomainSocketAddress.of(socket));
            return true;
        } catch (ConnectException _) {
            return false;
        }
    }
}
