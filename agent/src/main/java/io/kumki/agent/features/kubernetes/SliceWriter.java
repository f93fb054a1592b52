package io.kumki.agent.features.kubernetes;

import io.kumki.agent.time.LoopClock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one EndpointSlice up to date. It reads the slice, then asks what it should hold, and writes
 * that unless the slice has changed meanwhile. On the loop's context.
 *
 * <p>A new leader writes even if the addresses are right, so that all writes still under way fail.
 */
final class SliceWriter {

    private static final Logger LOG = LoggerFactory.getLogger(SliceWriter.class);
    private static final Duration RETRY = Duration.ofSeconds(1);

    private final SliceApi api;
    private final String name;
    private final LoopClock clock;
    private final BooleanSupplier serves;
    private final UnaryOperator<Set<String>> wanted;

    private Future<Void> running = Future.succeededFuture();
    private boolean again;

    /** Whether this member has written the slice since it began to serve, and since any failure. */
    private boolean claimed;

    private volatile boolean failing;

    /**
     * @param wanted gets the addresses that the slice holds
     */
    SliceWriter(
            SliceApi api,
            String name,
            LoopClock clock,
            BooleanSupplier serves,
            UnaryOperator<Set<String>> wanted) {
        this.api = api;
        this.name = name;
        this.clock = clock;
        this.serves = serves;
        this.wanted = wanted;
    }

    /** On any thread. */
    boolean failing() {
        return failing;
    }

    /** Completes when the slice is up to date. Failed calls are repeated until then. */
    Future<Void> update() {
        claimed &= serves.getAsBoolean();
        again = true;
        if (running.isComplete()) {
            Promise<Void> done = Promise.promise();
            running = done.future();
            attempt(done);
        }
        return running;
    }

    private void attempt(Promise<Void> done) {
        again = false;
        api.read(name)
                .compose(this::write)
                .onComplete(
                        applied -> {
                            if (failing) {
                                LOG.atInfo()
                                        .addKeyValue("slice", name)
                                        .log("the EndpointSlice can be updated again");
                            }
                            failing = false;
                            claimed &= applied;
                            if (again || !applied) {
                                attempt(done);
                            } else {
                                done.complete();
                            }
                        },
                        failure -> {
                            if (!failing) {
                                LOG.atWarn()
                                        .addKeyValue("slice", name)
                                        .addKeyValue("error", failure.toString())
                                        .log(
                                                "can't update the EndpointSlice, so its Service may lead to the wrong server; check the API server, and that this account may get and patch the slice");
                            }
                            failing = true;
                            claimed = false;
                            clock.schedule(RETRY, () -> attempt(done));
                        });
    }

    private Future<Boolean> write(SliceApi.Slice slice) {
        Set<String> addresses = wanted.apply(slice.addresses());
        boolean claims = !claimed && serves.getAsBoolean();
        if (!claims && addresses.equals(slice.addresses())) {
            return Future.succeededFuture(true);
        }
        claimed |= claims;
        return api.replace(slice, addresses)
                .onSuccess(applied -> {
                    if (applied) {
                        LOG.atInfo()
                                .addKeyValue("slice", name)
                                .addKeyValue("addresses", addresses)
                                .log("the EndpointSlice was updated");
                    }
                });
    }
}
