package io.kumki.agent.node;

import io.kumki.agent.time.LoopClock;
import io.kumki.agent.time.Within;
import io.kumki.ha.history.Following;
import io.kumki.ha.model.LifecycleMemory;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.ha.model.TargetCheck;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Observes the local server within a time limit and reports to {@link Knowledge}. */
final class ServerLook {

    private static final Logger LOG = LoggerFactory.getLogger(ServerLook.class);

    /** The queries themselves have a limit of two seconds. */
    private static final Duration OBSERVE_LIMIT = Duration.ofMillis(2_500);

    private final LoopParts parts;
    private final LoopClock clock;
    private final Knowledge knowledge;
    private final OperationRunner operations;
    private final Runnable afterLook;
    private long begun;
    private long newest;

    ServerLook(
            LoopParts parts, Knowledge knowledge, OperationRunner operations, Runnable afterLook) {
        this.parts = parts;
        this.clock = parts.clock();
        this.knowledge = knowledge;
        this.operations = operations;
        this.afterLook = afterLook;
    }

    /** Never fails: a server that can't be observed is a server without an answer. */
    Future<LocalServer> observe() {
        long number = ++begun;
        return Within.limit(
                        parts.server().observe(),
                        OBSERVE_LIMIT,
                        clock,
                        () -> new IllegalStateException("the server can't be observed"))
                .otherwise(failure -> {
                    LOG.atWarn()
                            .addKeyValue("member", knowledge.now().me())
                            .addKeyValue("error", String.valueOf(failure.getMessage()))
                            .log("the local server could not be observed");
                    LocalServer server = knowledge.server();
                    // an earlier defect of the directory may be gone, so it must not stop a server
                    return new LocalServer(
                                    server.control().isPresent()
                                            ? server.data()
                                            : new LocalServer.DataDirectory.NotObserved(),
                                    server.postmaster(),
                                    Optional.empty(),
                                    server.pendingRestart())
                            .withRefuses(parts.server().isOverloaded())
                            .withHealth(server.health())
                            .withClientsHeldOff(server.clientsHeldOff());
                })
                .onSuccess(server -> observed(number, server));
    }

    /** An overtaken observation is dropped, because its server would seem to have lost WAL. */
    private void observed(long number, LocalServer server) {
        if (number < newest) {
            return;
        }
        newest = number;
        knowledge.serverObserved(server);
        if (server.running()
                && server.answer().isPresent()
                && operations.ongoing().isEmpty()
                && knowledge.now().memory().lifecycle().bootstrap()
                        instanceof LifecycleMemory.BootstrapStage.None) {
            operations.adopted(server.primary());
        }
        afterLook.run();
    }

    /** Checks that a running standby follows the right server. */
    Future<Void> compareTarget() {
        if (!knowledge.server().standby() || operations.ongoing().isPresent()) {
            knowledge.targetNotCompared();
            return Future.succeededFuture();
        }
        StandbyTarget target = Following.target(knowledge.now());
        return Within.limit(
                        parts.server().follows(target),
                        OBSERVE_LIMIT,
                        clock,
                        () -> new IllegalStateException("the settings can't be read"))
                .map(follows -> follows ? TargetCheck.FOLLOWS : TargetCheck.DIFFERS)
                .otherwise(TargetCheck.UNCHECKED)
                .map(result -> {
                    knowledge.targetCompared(target, result);
                    return null;
                });
    }
}
