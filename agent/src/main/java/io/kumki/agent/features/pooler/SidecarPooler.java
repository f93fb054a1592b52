package io.kumki.agent.features.pooler;

import io.kumki.agent.postgres.socket.UnixSocketFactory;
import io.kumki.config.HostPort;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A PgBouncer in a container of its own, which {@code packaging/image/pooler-sidecar} runs. The
 * sidecar ends it when this connection breaks.
 */
final class SidecarPooler implements PoolerProcess {
    /** A tmpfs that both containers have, with a directory for each sidecar. */
    static final Path SHARED = Path.of("/var/run/kumki-poolers");

    private static final Logger LOG = LoggerFactory.getLogger(SidecarPooler.class);
    private static final int LIMIT_MILLIS = 10_000;

    private final Path directory;
    private @Nullable Socket connection;

    SidecarPooler(Path directory) {
        this.directory = directory;
    }

    @Override
    public Path ini() {
        return directory.resolve("pgbouncer.ini");
    }

    @Override
    public boolean runs() throws IOException {
        return ask("runs");
    }

    @Override
    public void start(String program, HostPort listen) throws IOException {
        require("start");
        LOG.atInfo().addKeyValue("listen", listen).log("started PgBouncer in its sidecar");
    }

    @Override
    public void stop() throws IOException {
        ask("stop");
    }

    @Override
    public void setTimer(long resumeNanos, long endNanos) throws IOException {
        writeDeadlines(resumeNanos, endNanos);
        require("timer");
    }

    @Override
    public void pause() throws IOException {
        require("pause");
    }

    @Override
    public void resume() throws IOException {
        require("resume");
    }

    @Override
    public void outliveAgent() throws IOException {
        ask("stay");
    }

    private void require(String word) throws IOException {
        if (!ask(word)) {
            throw new IOException("PgBouncer has ended; see " + directory.resolve(PoolerLog.NAME));
        }
    }

    /** Returns whether PgBouncer runs afterwards. */
    private boolean ask(String word) throws IOException {
        boolean wasOpen = connection != null;
        try {
            return exchange(word);
        } catch (IOException e) {
            if (connection != null) {
                connection.close();
                connection = null;
            }
            if (wasOpen) {
                LOG.atWarn()
                        .addKeyValue("error", e.getMessage())
                        .log("the pooler's sidecar has ended, so its clients must reconnect");
                return ask(word);
            }
            throw new IOException(
                    "no sidecar answers in %s (%s); start the container that pgbouncer.sidecar names"
                            .formatted(directory, e.getMessage()),
                    e);
        }
    }

    private boolean exchange(String word) throws IOException {
        if (connection == null) {
            connection =
                    new UnixSocketFactory(directory.resolve("sidecar").toString()).createSocket();
            connection.setSoTimeout(LIMIT_MILLIS);
        }
        connection.getOutputStream().write((word + "\n").getBytes(StandardCharsets.UTF_8));
        int answer = connection.getInputStream().read();
        if (answer < 0) {
            throw new IOException("it closed the connection");
        }
        return answer == '1';
    }
}
