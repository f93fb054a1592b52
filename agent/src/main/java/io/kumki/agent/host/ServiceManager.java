package io.kumki.agent.host;

import io.kumki.agent.linux.NotifySocket;
import io.kumki.agent.linux.SystemCallException;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.time.BootTime;
import io.kumki.agent.time.LoopClock;
import io.kumki.common.background.Background;
import io.kumki.restapi.NodeSnapshot;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies systemd or another service manager, if one asked for it; see sd_notify(3). On the loop's
 * context.
 */
public final class ServiceManager {

    private static final Logger LOG = LoggerFactory.getLogger(ServiceManager.class);

    private static final long NANOS_A_MICROSECOND = 1_000;

    private final Optional<NotifySocket> socket;
    private final Optional<Duration> watchdog;
    private boolean ready;
    private boolean reloads;
    private boolean ends;
    private boolean fails;
    private String status = "";

    private ServiceManager(Optional<NotifySocket> socket, Optional<Duration> watchdog) {
        this.socket = socket;
        this.watchdog = watchdog;
    }

    public static ServiceManager of(Map<String, String> environment) {
        try {
            Optional<NotifySocket> socket = NotifySocket.of(environment);
            return new ServiceManager(socket, watchdog(environment));
        } catch (IllegalArgumentException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log("ignoring a setting of the service manager");
            return new ServiceManager(Optional.empty(), Optional.empty());
        }
    }

    /** How often it expects a keep-alive from this process; empty if never. */
    private static Optional<Duration> watchdog(Map<String, String> environment) {
        String micros = environment.getOrDefault("WATCHDOG_USEC", "");
        String pid = environment.getOrDefault("WATCHDOG_PID", "");
        boolean mine = pid.isEmpty() || pid.equals("" + ProcessHandle.current().pid());
        if (micros.isEmpty() || !mine) {
            return Optional.empty();
        }
        if (!micros.matches("[1-9][0-9]{0,15}")) {
            throw new IllegalArgumentException(
                    "WATCHDOG_USEC = " + micros + ": must be a number of microseconds");
        }
        return Optional.of(Duration.ofNanos(Long.parseLong(micros) * NANOS_A_MICROSECOND));
    }

    /** A turn of the loop has ended: with the first, the agent has begun its work. */
    public void turned(NodeSnapshot node, boolean ending) {
        if (ending) {
            return;
        }
        String now = described(node);
        boolean first = !ready && !reloads;
        if (!first && now.equals(status)) {
            return;
        }
        if (send((first ? "READY=1\n" : "") + "STATUS=" + now)) {
            ready = ready || first;
            status = now;
        }
    }

    private static String described(NodeSnapshot node) {
        return (node.settings().pause() ? "maintenance mode; " : "")
                + node.server().role()
                + ", "
                + node.server().state();
    }

    /** The configuration is being read again. */
    public void reloading() {
        reloads = true;
        send("RELOADING=1\nMONOTONIC_USEC=" + BootTime.monotonicNanos() / NANOS_A_MICROSECOND);
    }

    /** Tells systemd that the configuration was read, or refused. */
    public void reloaded() {
        reloads = false;
        if (ready) {
            send("READY=1");
        }
    }

    /**
     * Whether systemd is shutting the machine down. The future completes through {@code completer},
     * and never fails.
     */
    public Future<Boolean> machineStops(Executor completer) {
        if (socket.isEmpty()) {
            return Future.succeededFuture(false);
        }
        ProgramCall question =
                ProgramCall.of(List.of("systemctl", "is-system-running"))
                        .within(Duration.ofSeconds(2));
        return Background.virtual("system-state")
                .call(() -> Programs.run(question).stdout().strip().equals("stopping"), completer)
                .otherwise(false);
    }

    /** The agent ends. */
    public void stopping() {
        ends = true;
        send("STOPPING=1\nSTATUS=handing over and stopping");
    }

    /**
     * Gives a sign of life at half of the time that the manager waits, as long as {@code lively}
     * says so.
     */
    public void keepAlive(LoopClock clock, BooleanSupplier lively) {
        watchdog.ifPresent(limit -> keepAlive(clock, limit.dividedBy(2), lively));
    }

    private void keepAlive(LoopClock clock, Duration every, BooleanSupplier lively) {
        if (lively.getAsBoolean()) {
            send("WATCHDOG=1");
        } else if (!ends) {
            LOG.atWarn()
                    .log(
                            "the agent's loop is stuck, so the service manager gets no keep-alive and may restart the agent");
        }
        clock.schedule(every, () -> keepAlive(clock, every, lively));
    }

    private boolean send(String message) {
        if (socket.isEmpty()) {
            return false;
        }
        try {
            socket.get().send(message);
            fails = false;
            return true;
        } catch (SystemCallException e) {
            if (!fails) {
                LOG.atWarn()
                        .addKeyValue("socket", socket.get())
                        .addKeyValue("error", e.getMessage())
                        .log("can't notify the service manager; trying again at the next change");
            }
            fails = true;
            return false;
        }
    }
}
