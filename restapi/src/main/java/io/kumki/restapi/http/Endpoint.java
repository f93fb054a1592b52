package io.kumki.restapi.http;

import io.vertx.core.Future;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The handler for one method and first path segment.
 *
 * @param before may refuse the request after the access check and before the body is read
 * @param handler may throw or fail with {@link Refusal}
 */
public record Endpoint(
        Protection protection,
        Body body,
        Load load,
        Supplier<Optional<Answer>> before,
        Function<Call, Future<Answer>> handler) {

    /**
     * What a handler gets; the body is empty if the request had none.
     *
     * @param accept the {@code Accept} header, or empty
     * @param lastEventId the {@code Last-Event-ID} header, or empty
     * @param client the user, if any, and the address, such as {@code admin from 10.0.0.7}
     * @param mayChange checks whether the client would pass as the sender of a change
     */
    public record Call(
            Query query,
            Map<String, @Nullable Object> body,
            String accept,
            String lastEventId,
            String client,
            Supplier<Future<Boolean>> mayChange) {}

    public enum Protection {
        OPEN,
        PROTECTED,
        /** Protected, but the leader must also pass while etcd is unreachable. */
        FAILSAFE
    }

    public enum Body {
        NONE,
        OPTIONAL,
        REQUIRED
    }

    /** Whether requests count toward the limit of requests in progress. */
    public enum Load {
        MEMORY,
        COUNTED
    }

    public static Endpoint open(Function<Call, Future<Answer>> handler) {
        return new Endpoint(Protection.OPEN, Body.NONE, Load.MEMORY, Optional::empty, handler);
    }

    public static Endpoint unsafe(Body body, Function<Call, Future<Answer>> handler) {
        return new Endpoint(Protection.PROTECTED, body, Load.COUNTED, Optional::empty, handler);
    }

    /** Never refused because of load. */
    public Endpoint uncounted() {
        return new Endpoint(protection, body, Load.MEMORY, before, handler);
    }

    public Endpoint counted() {
        return new Endpoint(protection, body, Load.COUNTED, before, handler);
    }
}
