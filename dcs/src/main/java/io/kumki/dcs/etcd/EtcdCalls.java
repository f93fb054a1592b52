package io.kumki.dcs.etcd;

import com.google.protobuf.MessageOrBuilder;
import io.etcd.jetcd.api.ResponseHeader;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kumki.common.tls.HandshakeFailure;
import io.kumki.dcs.cluster.ClusterSettings.Timing;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests to etcd until one endpoint answers or the budget is used up.
 *
 * <p>A call tries each endpoint, best first, each with its own deadline. Then it pauses and starts
 * another round. {@link CallFailure} classifies each failure. A request sent {@link Repeat#ONCE}
 * ends at the first attempt that may have been applied, so it is applied at most once.
 *
 * <p>All state belongs to one context; gRPC's threads only hand over to it.
 */
final class EtcdCalls {

    private static final Logger LOG = LoggerFactory.getLogger(EtcdCalls.class);

    /** If a fresh token is refused twice, the user lacks the permission. */
    private static final int MAX_AUTHENTICATIONS = 2;

    private static final int MAX_JITTER_MILLIS = 100;

    /** Whether a request may be sent again after a try that may have been applied. */
    enum Repeat {
        ONCE,
        FREELY
    }

    /** Which servers confirmed an answer. */
    enum Backing {
        /** A majority of etcd's members confirmed that the answer is as new as the cluster. */
        MAJORITY,
        /** The one server that answered; it may be cut off from the others. */
        ONE_SERVER
    }

    /** One method of etcd's API. */
    record Method<Q extends MessageOrBuilder, A extends MessageOrBuilder>(
            MethodDescriptor<Q, A> grpc, Function<A, ResponseHeader> header, Backing backing) {}

    /**
     * @param endpoint the endpoint that answered
     * @param sentAtNanos just before the request that was answered was sent
     * @param inDoubtBefore whether an earlier try may have been applied as well
     */
    record Answered<A>(A message, EtcdEndpoint endpoint, long sentAtNanos, boolean inDoubtBefore) {}

    private final Vertx vertx;
    private final Context context;
    private final EtcdEndpoints endpoints;
    private final Tokens tokens;
    private final LongSupplier nanoClock;
    private final Consumer<EtcdEndpoint> suspicion;
    private final Terms terms = new Terms();
    private Timing timing = Timing.DEFAULT;
    private Runnable roundLost = () -> {};
    private long hurryUntilNanos;
    private boolean outage;
    private boolean certificateLogged;
    private boolean closed;
    private volatile String lastError = "";

    /**
     * @param suspicion called with each endpoint that failed, so that its other users check it too
     */
    EtcdCalls(
            Vertx vertx,
            Context context,
            EtcdEndpoints endpoints,
            Tokens tokens,
            LongSupplier nanoClock,
            Consumer<EtcdEndpoint> suspicion) {
        this.vertx = vertx;
        this.context = context;
        this.endpoints = endpoints;
        this.tokens = tokens;
        this.nanoClock = nanoClock;
        this.suspicion = suspicion;
        this.hurryUntilNanos = nanoClock.getAsLong();
    }

    /** Shortens the attempts of reads for a while. Writes then use the endpoint that answered. */
    void hurry() {
        hurryUntilNanos = nanoClock.getAsLong() + CallTimes.HURRY.toNanos();
    }

    void configure(Timing newTiming) {
        timing = newTiming;
    }

    Timing timing() {
        return timing;
    }

    long deadlineNanos() {
        return nanoClock.getAsLong() + timing.retryTimeout().toNanos();
    }

    /** Called whenever a whole round got no answer: the list of endpoints may be out of date. */
    void onRoundLost(Runnable action) {
        roundLost = action;
    }

    String lastError() {
        return lastError;
    }

    void close() {
        closed = true;
    }

    /**
     * Sends a request; on the store's context. Fails with {@link EtcdCallException}.
     *
     * @param deadlineNanos monotonic instant by which the future is complete
     */
    <Q extends MessageOrBuilder, A extends MessageOrBuilder> Future<Answered<A>> call(
            Method<Q, A> method, Q request, Repeat repeat, long deadlineNanos) {
        Call<Q, A> call = new Call<>(method, request, repeat, deadlineNanos);
        call.nextEndpoint();
        return call.promise.future();
    }

    private final class Call<Q extends MessageOrBuilder, A extends MessageOrBuilder> {

        private final Method<Q, A> method;
        private final Q request;
        private final Repeat repeat;
        private final long startNanos = nanoClock.getAsLong();
        private final long deadlineNanos;
        private final Promise<Answered<A>> promise = Promise.promise();
        private Deque<EtcdEndpoint> round = new ArrayDeque<>(endpoints.inOrder());
        private int rounds;
        private int waits;
        private int authentications;
        private boolean inDoubt;
        private boolean tried;
        private CallFailure last = new CallFailure(CallFailure.Kind.NOT_APPLIED, "not tried");

        Call(Method<Q, A> method, Q request, Repeat repeat, long deadlineNanos) {
            this.method = method;
            this.request = request;
            this.repeat = repeat;
            this.deadlineNanos = deadlineNanos;
        }

        private Duration left() {
            return Duration.ofNanos(deadlineNanos - nanoClock.getAsLong());
        }

        void nextEndpoint() {
            if (closed || left().compareTo(CallTimes.MINIMUM) < 0) {
                giveUp();
                return;
            }
            EtcdEndpoint endpoint = round.poll();
            if (endpoint != null) {
                ask(endpoint);
                return;
            }
            long pause = endpoints.preferred().isEmpty() ? waitForAddress() : loseRound();
            if (pause >= left().toMillis()) {
                giveUp();
                return;
            }
            vertx.setTimer(
                    pause,
                    _ -> {
                        round = new ArrayDeque<>(endpoints.inOrder());
                        nextEndpoint();
                    });
        }

        /** No endpoint has an address yet. */
        private long waitForAddress() {
            endpoints.lookUpMissing();
            if (waits > 0) {
                roundLost.run();
                last = new CallFailure(CallFailure.Kind.NOT_APPLIED, "no address is known");
                lastError = last.text();
            }
            return CallTimes.waitForAddress(waits++).toMillis();
        }

        /** No endpoint gave a usable answer. */
        private long loseRound() {
            rounds = hurries() ? 1 : rounds + 1;
            endpoints.lookUpMissing();
            roundLost.run();
            return CallTimes.pauseBefore(rounds).toMillis()
                    + ThreadLocalRandom.current().nextInt(MAX_JITTER_MILLIS);
        }

        private void ask(EtcdEndpoint endpoint) {
            if (closed) {
                giveUp();
                return;
            }
            if (!tokens.needed()) {
                send(endpoint, Optional.empty());
                return;
            }
            Future<String> token;
            try {
                token = tokens.token(endpoint, tryTime(endpoint));
            } catch (RuntimeException e) {
                failed(endpoint, unusable(e));
                return;
            }
            token.onSuccess(text -> send(endpoint, Optional.of(text).filter(it -> !it.isEmpty())))
                    .onFailure(failure ->
                            failed(
                                    endpoint,
                                    failure instanceof EtcdCallException known
                                            ? notApplied(known.failure())
                                            : unusable(failure)));
        }

        /**
         * No channel could be created, for example without a TLS file. Another endpoint may work.
         */
        private CallFailure unusable(Throwable failure) {
            return new CallFailure(
                    CallFailure.Kind.NOT_APPLIED,
                    text(failure),
                    HandshakeFailure.isByCertificate(failure));
        }

        /** If authentication fails, the request itself hasn't been sent. */
        private CallFailure notApplied(CallFailure failure) {
            return failure.kind() == CallFailure.Kind.IN_DOUBT
                    ? new CallFailure(
                            CallFailure.Kind.NOT_APPLIED, failure.text(), failure.certificate())
                    : failure;
        }

        private boolean hurries() {
            return method.equals(EtcdApi.RANGE) && nanoClock.getAsLong() - hurryUntilNanos < 0;
        }

        private Duration tryTime(EtcdEndpoint endpoint) {
            if (hurries() && left().compareTo(CallTimes.HURRIED_TRY) > 0) {
                return CallTimes.HURRIED_TRY;
            }
            return endpoint.limit(
                    CallTimes.tryTime(
                            timing, rounds, endpoint.everAnswered(), round.size(), left()));
        }

        private void send(EtcdEndpoint endpoint, Optional<String> token) {
            if (closed || left().compareTo(CallTimes.MINIMUM) < 0) {
                giveUp();
                return;
            }
            Duration tryTime = tryTime(endpoint);
            long sentAtNanos = nanoClock.getAsLong();
            Channel channel;
            try {
                channel = endpoint.channel();
            } catch (RuntimeException e) {
                failed(endpoint, unusable(e));
                return;
            }
            OneShot.send(
                    channel,
                    method.grpc(),
                    request,
                    token,
                    tryTime,
                    new OneShot.Outcome<A>() {
                        @Override
                        public void answered(A answer) {
                            context.runOnContext(_ -> succeeded(endpoint, answer, sentAtNanos));
                        }

                        @Override
                        public void failed(Status status, boolean sent) {
                            CallFailure failure = CallFailure.of(status, sent);
                            context.runOnContext(_ -> Call.this.failed(endpoint, failure));
                        }
                    });
        }

        private void succeeded(EtcdEndpoint endpoint, A answer, long sentAtNanos) {
            ResponseHeader header = method.header().apply(answer);
            if (method.backing() == Backing.MAJORITY) {
                terms.confirmed(endpoint, header, sentAtNanos, nanoClock.getAsLong());
            } else if (terms.behind(header)) {
                failed(
                        endpoint,
                        new CallFailure(
                                CallFailure.Kind.IN_DOUBT,
                                "its raft term is behind the cluster's: it is cut off"));
                return;
            }
            endpoints.answered(endpoint);
            if (outage) {
                outage = false;
                certificateLogged = false;
                LOG.atInfo().addKeyValue("endpoint", endpoint).log("etcd answers again");
            }
            promise.complete(new Answered<>(answer, endpoint, sentAtNanos, inDoubt));
        }

        private void failed(EtcdEndpoint endpoint, CallFailure failure) {
            if (!tried || !failure.ranOutOfTime()) {
                last = failure;
                lastError = endpoint + ": " + failure.text();
            }
            tried = true;
            switch (failure.kind()) {
                case AUTHENTICATION -> authenticateAgain(endpoint, failure);
                case REFUSED -> refused(endpoint, failure);
                case NOT_APPLIED -> {
                    distrust(endpoint);
                    nextEndpoint();
                }
                case IN_DOUBT -> {
                    inDoubt = true;
                    distrust(endpoint);
                    if (repeat == Repeat.ONCE) {
                        giveUp();
                    } else {
                        nextEndpoint();
                    }
                }
            }
        }

        private void authenticateAgain(EtcdEndpoint endpoint, CallFailure failure) {
            if (!tokens.hasCredentials() || authentications == MAX_AUTHENTICATIONS) {
                refused(endpoint, new CallFailure(CallFailure.Kind.REFUSED, failure.text()));
                return;
            }
            authentications++;
            tokens.forget();
            ask(endpoint);
        }

        private void refused(EtcdEndpoint endpoint, CallFailure failure) {
            CallFailure told =
                    inDoubt ? new CallFailure(CallFailure.Kind.IN_DOUBT, failure.text()) : failure;
            promise.fail(
                    new EtcdCallException(
                            told, "etcd at " + endpoint + " refused: " + failure.text()));
        }

        private void distrust(EtcdEndpoint endpoint) {
            endpoints.failed(endpoint);
            suspicion.accept(endpoint);
        }

        private void giveUp() {
            CallFailure.Kind kind =
                    inDoubt ? CallFailure.Kind.IN_DOUBT : CallFailure.Kind.NOT_APPLIED;
            double seconds = (nanoClock.getAsLong() - startNanos) / 1e9;
            boolean certificate = last.certificate();
            String advice =
                    certificate
                            ? "see docs/tasks/tls.md"
                            : "check that etcd runs and that this host reaches it (\"etcdctl endpoint health\")";
            String message =
                    closed
                            ? "the connection to etcd has been closed"
                            : "etcd at %s gave no usable answer in %.1f s (last: %s); %s"
                                    .formatted(endpoints, seconds, lastError, advice);
            // an expired certificate often shows only after something else has ended the connection
            boolean news = !outage || (certificate && !certificateLogged);
            if (!closed && news && repeat == Repeat.FREELY) {
                outage = true;
                certificateLogged = certificate;
                LOG.atWarn()
                        .addKeyValue("endpoints", endpoints)
                        .addKeyValue("error", last.text())
                        .log("etcd gives no usable answer");
            }
            promise.tryFail(new EtcdCallException(new CallFailure(kind, last.text()), message));
        }
    }

    /** The message of a failure, without its type. */
    static String text(@Nullable Throwable failure) {
        return failure == null || failure.getMessage() == null
                ? String.valueOf(failure)
                : failure.getMessage();
    }
}
