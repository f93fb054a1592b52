package io.kumki.agent.postgres.health;

import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.postgres.sql.LocalAddress;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a postmaster that hangs while its sessions work. It opens a connection and sends nothing.
 * A working server closes it without a login or a log line. Only silence counts, and only if the
 * postmaster hasn't woken up meanwhile. Its child may be slow, as when a name server doesn't
 * answer. Thread-safe.
 */
final class AcceptWatch {
    private static final Logger LOG = LoggerFactory.getLogger(AcceptWatch.class);
    private static final Duration INTERVAL = Duration.ofSeconds(10);

    /** Even an overloaded server starts a process in this time. */
    private static final Duration PATIENCE = Duration.ofSeconds(15);

    private static final int LONGEST_ERROR = 300;

    private record Probe(ProcessIdentity server, PeriodicWork connections) {}

    private final ServerSetup installation;
    private @Nullable Probe probe;
    private String wakeUpsBefore = "";

    /** When the last connection began that the server took. */
    private volatile OptionalLong takenNanos = OptionalLong.empty();

    AcceptWatch(ServerSetup installation) {
        this.installation = installation;
    }

    /** Doesn't block. */
    synchronized boolean hangs(ProcessIdentity server) {
        if (probe == null || !probe.server().equals(server)) {
            probe =
                    new Probe(
                            server,
                            new PeriodicWork(
                                    Background.virtual("accept-watch"),
                                    LOG,
                                    "can't check whether the server accepts connections; trying again"));
        }
        if (probe.connections().isDue(INTERVAL)) {
            start(probe);
        }
        return probe.connections().hasRunFor(PATIENCE)
                && ProcessStatus.wakeUps(server.pid()).equals(wakeUpsBefore);
    }

    /**
     * Whether the postmaster has taken a connection that began after this time. If not, it gets
     * one. Doesn't block.
     */
    synchronized boolean hasReactedSince(long nanos) {
        boolean reacted = takenNanos.stream().anyMatch(began -> began - nanos > 0);
        if (!reacted && probe != null && probe.connections().isDue(Duration.ZERO)) {
            start(probe);
        }
        return reacted;
    }

    private void start(Probe next) {
        wakeUpsBefore = ProcessStatus.wakeUps(next.server().pid());
        next.connections()
                .startSoon(() -> {
                    long began = System.nanoTime();
                    knock(installation).ifPresent(_ -> takenNanos = OptionalLong.of(began));
                });
    }

    /**
     * Returns when the server reacts or ends, with what it said. Only a postmaster that can't start
     * a process says anything. Empty if the connection failed.
     */
    static Optional<String> knock(ServerSetup installation) {
        LocalAddress at = LocalAddress.ofSuperuser(installation.config());
        try (SocketChannel channel =
                SocketChannel.open(
                        at.socket()
                                ? UnixDomainSocketAddress.of(at.host() + "/.s.PGSQL." + at.port())
                                : new InetSocketAddress(
                                        InetAddress.getByName(at.host()), at.port()))) {
            channel.shutdownOutput();
            ByteBuffer said = ByteBuffer.allocate(LONGEST_ERROR);
            channel.read(said);
            // the error has the first protocol's form: "E", the text, and a zero
            return Optional.of(
                    said.position() > 1 && said.get(0) == 'E'
                            ? new String(
                                            said.array(),
                                            1,
                                            said.position() - 1,
                                            StandardCharsets.UTF_8)
                                    .trim()
                            : "");
        } catch (IOException e) {
            LOG.atDebug()
                    .addKeyValue("error", e.toString())
                    .log("the server refused a test connection");
            return Optional.empty();
        }
    }
}
