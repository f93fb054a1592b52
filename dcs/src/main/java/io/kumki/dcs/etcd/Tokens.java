package io.kumki.dcs.etcd;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.AuthGrpc;
import io.etcd.jetcd.api.AuthenticateRequest;
import io.etcd.jetcd.api.AuthenticateResponse;
import io.grpc.Status;
import io.kumki.dcs.etcd.EtcdConfig.Credentials;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * etcd's authentication token. It is kept until etcd refuses it, and concurrent calls share one
 * request for it.
 *
 * <p>A changed user or password is tried at once. While etcd refuses it, the previous one is used.
 * So a password can be changed in etcd and here in either order. Used only on the store's context.
 */
final class Tokens {

    private static final Logger LOG = LoggerFactory.getLogger(Tokens.class);

    /** etcd hashes the password slowly on purpose. */
    private static final Duration SLOWEST_HASH = Duration.ofSeconds(1);

    private final Context context;
    private Optional<Credentials> credentials;
    private Optional<Credentials> former = Optional.empty();
    private boolean told;
    private @Nullable String token;
    private @Nullable Future<String> pending;
    private boolean off;

    Tokens(Optional<Credentials> credentials, Context context) {
        this.credentials = credentials;
        this.context = context;
    }

    /** With the same user and passwords, for a server that may belong to another etcd. */
    Tokens separate() {
        Tokens other = new Tokens(credentials, context);
        other.former = former;
        return other;
    }

    /** Applies a changed user or password. */
    void use(Optional<Credentials> changed) {
        if (!changed.equals(credentials)) {
            former = changed.isPresent() ? former.or(() -> credentials) : Optional.empty();
            credentials = changed;
            told = false;
            forget();
        }
    }

    /** Whether requests need a token: there is a user, and etcd's authentication isn't off. */
    boolean needed() {
        return credentials.isPresent() && !off;
    }

    /** The cached token. */
    Optional<String> current() {
        return Optional.ofNullable(token);
    }

    boolean hasCredentials() {
        return credentials.isPresent();
    }

    /** The token was refused, or one is demanded after all. */
    void forget() {
        token = null;
        off = false;
    }

    /** The token, requested from {@code endpoint} if none is cached. */
    Future<String> token(EtcdEndpoint endpoint, Duration tryTime) {
        if (token != null) {
            return Future.succeededFuture(token);
        }
        if (pending == null) {
            Credentials current = credentials.orElseThrow();
            pending =
                    authenticate(endpoint, current, tryTime)
                            .recover(refusal -> withFormer(endpoint, tryTime, refusal))
                            .andThen(_ -> pending = null);
        }
        return pending;
    }

    private Future<String> withFormer(EtcdEndpoint endpoint, Duration tryTime, Throwable refusal) {
        boolean refused =
                refusal instanceof EtcdCallException known
                        && known.failure().kind() == CallFailure.Kind.REFUSED;
        if (!refused || former.isEmpty()) {
            return Future.failedFuture(refusal);
        }
        if (!told) {
            told = true;
            LOG.atWarn()
                    .addKeyValue("error", refusal.getMessage())
                    .log(
                            "etcd refuses the changed user or password: until it accepts them, the"
                                    + " ones from before the reload are used");
        }
        return authenticate(endpoint, former.get(), tryTime);
    }

    private void accepted(Credentials user, String newToken) {
        token = newToken;
        if (former.isPresent() && credentials.filter(user::equals).isPresent()) {
            former = Optional.empty();
            LOG.atInfo().log("etcd accepted the changed user or password");
        }
    }

    private Future<String> authenticate(EtcdEndpoint endpoint, Credentials user, Duration tryTime) {
        Promise<String> promise = Promise.promise();
        AuthenticateRequest request =
                AuthenticateRequest.newBuilder()
                        .setNameBytes(ByteString.copyFromUtf8(user.username()))
                        .setPasswordBytes(ByteString.copyFromUtf8(user.password()))
                        .build();
        OneShot.send(
                endpoint.channel(),
                AuthGrpc.getAuthenticateMethod(),
                request,
                Optional.empty(),
                tryTime.plus(SLOWEST_HASH),
                new OneShot.Outcome<AuthenticateResponse>() {
                    @Override
                    public void answered(AuthenticateResponse answer) {
                        context.runOnContext(_ -> {
                            accepted(user, answer.getToken());
                            promise.complete(answer.getToken());
                        });
                    }

                    @Override
                    public void failed(Status status, boolean sent) {
                        context.runOnContext(_ -> refused(endpoint, status, sent, promise));
                    }
                });
        return promise.future();
    }

    private void refused(
            EtcdEndpoint endpoint, Status status, boolean sent, Promise<String> promise) {
        CallFailure failure = CallFailure.of(status, sent);
        if (failure.text().toLowerCase(Locale.ROOT).contains("authentication is not enabled")) {
            LOG.atWarn()
                    .addKeyValue("endpoint", endpoint)
                    .log("etcd's authentication is not enabled: user and password are not used");
            off = true;
            promise.complete("");
            return;
        }
        promise.fail(
                new EtcdCallException(
                        failure,
                        "etcd at " + endpoint + " refused to authenticate: " + failure.text()));
    }
}
