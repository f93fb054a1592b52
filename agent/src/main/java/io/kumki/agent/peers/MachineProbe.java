package io.kumki.agent.peers;

import io.kumki.agent.peers.Peers.Pulse;
import io.kumki.agent.time.Deadline;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.UrlPlace;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.StandardSocketOptions;
import java.net.URI;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import jdk.net.ExtendedSocketOptions;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that a member's machine has died, on a thread of its own.
 *
 * <p>It keeps an idle connection to the REST port, which the two kernels check every second. If
 * that breaks, it tries the REST port and the server's port. The kernel accepts these connections,
 * so a slow or frozen program raises no suspicion.
 */
final class MachineProbe {

    private static final Logger LOG = LoggerFactory.getLogger(MachineProbe.class);

    /**
     * Failed attempts until a machine is silent. They are counted, so a pause of this agent adds
     * nothing.
     */
    private static final int ATTEMPTS = 15;

    /** The kernel has waited for one second already. */
    private static final int ATTEMPTS_AFTER_BREAK = 5;

    /**
     * Shorter than the time after which the REST API closes an idle connection. It ends just after
     * one of the kernel's checks, so that little of its wait is lost.
     */
    private static final int IDLE_MILLIS = 58_300;

    /** The least time between two connections to a machine that answers. */
    private static final Duration PAUSE = Duration.ofMillis(500);

    private final Consumer<Pulse> listener;
    private final PeriodicWork lookup =
            new PeriodicWork(
                    Background.platform("machine-names"),
                    LOG,
                    "can't look up a member's address, so the last one stays");
    private volatile InetSocketAddress agent;
    private volatile InetSocketAddress server;
    private boolean broken;
    private @Nullable Pulse last;

    private MachineProbe(
            InetSocketAddress agent, InetSocketAddress server, Consumer<Pulse> listener) {
        this.agent = agent;
        this.server = server;
        this.listener = listener;
    }

    /** Returns what ends the probe. A member without both addresses isn't watched. */
    static Runnable start(Member member, Consumer<Pulse> listener) {
        Optional<InetSocketAddress> agent =
                member.addresses()
                        .apiUrl()
                        .flatMap(url -> address(url, UrlPlace.standardHttpPort(url)));
        Optional<InetSocketAddress> server =
                member.addresses().connUrl().flatMap(url -> address(url, 5432));
        if (agent.isEmpty() || server.isEmpty()) {
            return () -> {};
        }
        MachineProbe probe = new MachineProbe(agent.get(), server.get(), listener);
        return Thread.ofPlatform().name("machine-probe").daemon().start(probe::run)::interrupt;
    }

    private static Optional<InetSocketAddress> address(String url, int standardPort) {
        try {
            return UrlPlace.of(URI.create(url))
                    .map(place ->
                            InetSocketAddress.createUnresolved(
                                    place.host(), place.port().orElse(standardPort)));
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
    }

    private void run() {
        PeriodicWork.repeatHere(LOG, "the check of a member's machine failed", PAUSE, this::check);
    }

    private void check() throws InterruptedException {
        Deadline next = Deadline.in(PAUSE);
        broken = watch(broken ? ATTEMPTS_AFTER_BREAK : ATTEMPTS);
        next.pause(PAUSE);
    }

    /** Connects, and returns whether that connection broke. */
    private boolean watch(int attempts) {
        try (SocketChannel channel = connect(attempts)) {
            report(channel == null ? Pulse.SILENT : Pulse.ANSWERS);
            lookUpAgain();
            return channel != null && agent.equals(channel.getRemoteAddress()) && breaks(channel);
        } catch (IOException e) {
            LOG.atDebug().addKeyValue("error", e.toString()).log("can't check a member's machine");
            if (last != null) {
                report(Pulse.ANSWERS); // a local fault must not accuse another machine
            }
            return false;
        }
    }

    /**
     * On another thread, because the name server may have died too, and no verdict may wait for it.
     */
    private void lookUpAgain() {
        if (isLiteral(agent) && isLiteral(server)) {
            return;
        }
        lookup.startIfDue(
                Duration.ZERO,
                () -> {
                    agent = resolved(agent);
                    server = resolved(server);
                });
    }

    private static boolean isLiteral(InetSocketAddress known) {
        return !known.isUnresolved()
                && known.getHostString().equals(known.getAddress().getHostAddress());
    }

    private @Nullable SocketChannel connect(int attempts) throws IOException {
        if (last == null) {
            agent = resolved(agent);
            server = resolved(server);
        }
        try (ConnectionAttempts open = new ConnectionAttempts()) {
            for (int i = 0; i < attempts; i++) {
                open.add(agent);
                if (i > 0) {
                    open.add(
                            server); // only now, because each connection costs the server a process
                }
                SocketChannel accepted = open.awaitStep();
                if (accepted != null) {
                    return accepted;
                }
                if (i == attempts - ATTEMPTS_AFTER_BREAK && last == Pulse.ANSWERS) {
                    report(Pulse.LATE);
                }
            }
            return null;
        }
    }

    private static boolean breaks(SocketChannel channel) throws IOException {
        channel.configureBlocking(true);
        channel.setOption(ExtendedSocketOptions.TCP_KEEPIDLE, 1);
        channel.setOption(ExtendedSocketOptions.TCP_KEEPINTERVAL, 1);
        channel.setOption(ExtendedSocketOptions.TCP_KEEPCOUNT, 1);
        channel.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
        channel.socket().setSoTimeout(IDLE_MILLIS);
        try {
            channel.socket().getInputStream().read();
            return false;
        } catch (SocketTimeoutException _) {
            return false;
        } catch (IOException _) {
            return true;
        }
    }

    /** A dead container's name disappears, so its last address stays. */
    private static InetSocketAddress resolved(InetSocketAddress known) {
        InetSocketAddress fresh = new InetSocketAddress(known.getHostString(), known.getPort());
        return fresh.isUnresolved() ? known : fresh;
    }

    private void report(Pulse pulse) {
        if (pulse != last
                && (last != null || pulse == Pulse.ANSWERS)
                && !Thread.currentThread().isInterrupted()) {
            last = pulse;
            listener.accept(pulse);
        }
    }
}
