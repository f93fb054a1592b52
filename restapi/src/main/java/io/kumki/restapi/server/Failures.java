package io.kumki.restapi.server;

import io.kumki.dcs.StoreUnavailableException;
import io.kumki.dcs.json.ConfigSize;
import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.LogText;
import io.kumki.restapi.http.Refusal;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.HttpException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/** Chooses the answer to a request that failed. */
final class Failures {

    private static final Logger LOG = LoggerFactory.getLogger(Failures.class);

    static final Answer UNREADABLE = Answer.page(400, "the request can't be read");

    private Failures() {}

    /** For a request whose request line or headers can't be parsed. */
    static Answer ofHead(HttpServerRequest request) {
        return switch (request.decoderResult().cause()) {
            case TooLongHttpLineException _ -> Answer.page(414, "the request line is too long");
            case TooLongHttpHeaderException _ ->
                    Answer.page(431, "the request's headers are too long");
            case null, default -> UNREADABLE;
        };
    }

    /** For a request that failed in a route handler. */
    static Answer ofRoute(RoutingContext context) {
        Throwable failure = context.failure();
        if ((failure instanceof HttpException ? failure.getCause() : failure)
                instanceof Refusal refusal) {
            return refusal.answer();
        }
        if (failure instanceof StoreUnavailableException) {
            // the loop has logged the outage once, and a client that polls must not fill the log
            about(LOG.atDebug(), context)
                    .addKeyValue("error", LogText.of(failure.getMessage()))
                    .log("a request failed because etcd doesn't answer");
            return Answer.text(
                    503,
                    "the store (etcd) gives no answer; try again, see the log of this node and"
                            + " \"etcdctl endpoint health\"");
        }
        if (context.statusCode() == 413) {
            return Answer.text(
                    413, "the request body is larger than " + ConfigSize.MAX_BYTES + " bytes");
        }
        if (context.statusCode() < 500) { // BodyHandler: the client left, or sent a broken chunk
            return Answer.page(400, "the request body is incomplete");
        }
        about(LOG.atError(), context).setCause(failure).log("a REST request failed");
        return Answer.text(500, "internal error; see the log of this node");
    }

    private static LoggingEventBuilder about(LoggingEventBuilder event, RoutingContext context) {
        return event.addKeyValue("method", LogText.of(context.request().method().name()))
                .addKeyValue("uri", LogText.of(context.request().uri()));
    }
}
