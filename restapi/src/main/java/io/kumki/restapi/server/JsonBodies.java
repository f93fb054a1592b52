package io.kumki.restapi.server;

import io.kumki.dcs.json.ConfigSize;
import io.kumki.restapi.http.Endpoint;
import io.kumki.restapi.http.Json;
import io.kumki.restapi.http.Refusal;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.BodyHandler;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads request bodies: JSON objects of limited size that arrive within a limited time.
 *
 * <p>Used on the listener's event loop.
 */
final class JsonBodies {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private static final BodyHandler READER =
            BodyHandler.create(false).setBodyLimit(ConfigSize.MAX_BYTES);

    /**
     * Bodies up to this size aren't counted, so large ones can't block a switchover. With one on
     * each of {@link Connections#LIMIT} connections, they take 8 MB.
     */
    static final int SMALL_BYTES = 8 << 10;

    /** The requests with a large body that haven't been answered yet. */
    private int large;

    /**
     * A route handler that reads the whole body before the next handler runs.
     *
     * @param limit the most large bodies that may be in memory at once
     */
    void read(RoutingContext context, int limit) {
        HttpServerRequest request = context.request();
        if (mayBeLarge(request)) {
            if (large >= limit) {
                throw new Refusal(RequestLimiter.busy(limit));
            }
            large++;
            context.addEndHandler(_ -> large--);
        }
        // "curl -d" labels JSON as a form, and the form decoder would refuse a long value or a "%"
        request.headers().remove(HttpHeaders.CONTENT_TYPE);
        // the server has already sent "100 Continue"
        request.headers().remove(HttpHeaders.EXPECT);
        // TimeoutHandler would also limit the work after the body, such as a switchover
        long timer = context.vertx().setTimer(TIMEOUT.toMillis(), _ -> timedOut(context));
        context.addEndHandler(_ -> context.vertx().cancelTimer(timer));
        READER.handle(context);
    }

    /** Netty has already refused a length that isn't a number. */
    private static boolean mayBeLarge(HttpServerRequest request) {
        String length = request.getHeader(HttpHeaders.CONTENT_LENGTH);
        return request.headers().contains(HttpHeaders.TRANSFER_ENCODING)
                || (length != null && Long.parseLong(length) > SMALL_BYTES);
    }

    private static void timedOut(RoutingContext context) {
        if (!context.request().isEnded()) {
            context.fail(
                    Refusal.text(
                            408,
                            "the request body didn't arrive within " + TIMEOUT.toSeconds() + " s"));
        }
    }

    /**
     * Parses the body after {@link #read}.
     *
     * @throws Refusal if the body isn't what the endpoint requires
     */
    static Map<String, @Nullable Object> parse(RoutingContext context, Endpoint.Body need) {
        Buffer body = Objects.requireNonNullElseGet(context.body().buffer(), Buffer::buffer);
        if (body.length() == 0 && need != Endpoint.Body.REQUIRED) {
            return Map.of();
        }
        if (!context.request().headers().contains(HttpHeaders.CONTENT_LENGTH)
                && !context.request().headers().contains(HttpHeaders.TRANSFER_ENCODING)) {
            throw Refusal.page(411, "this request needs a Content-Length header");
        }
        Json.excess(body)
                .ifPresent(excess -> {
                    throw Refusal.text(
                            413,
                            "the request body "
                                    + excess
                                    + ", so nothing was changed; make it smaller");
                });
        Optional<Map<String, @Nullable Object>> object = Json.object(body);
        if (object.isEmpty()) {
            throw Refusal.page(400, "the request body must be a JSON object");
        }
        if (object.get().isEmpty() && need == Endpoint.Body.REQUIRED) {
            throw Refusal.page(400, "the request body must be a JSON object with some content");
        }
        return object.get();
    }

    /** Drops the rest of the body, so that the client can finish sending and read the answer. */
    static void discard(HttpServerRequest request) {
        if (!request.isEnded()) {
            request.handler(_ -> {}).resume();
        }
    }
}
