package io.kumki.restapi.http;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** The result of a handler, before it is written as an HTTP response. */
public sealed interface Answer {

    String JSON = "application/json";

    /** Clients limit the size of all headers, often to 8 KB. */
    int MAX_REASON_CHARS = 2000;

    int status();

    /** Only a status: {@code HEAD}, {@code OPTIONS}, {@code /liveness}, {@code /readiness}. */
    record Bare(int status) implements Answer {
        public static final Bare OK = new Bare(200);
        public static final Bare UNAVAILABLE = new Bare(503);
    }

    /**
     * A body that is sent with the configured extra headers.
     *
     * @param headers special headers of this answer
     */
    record Document(int status, String contentType, Buffer body, Map<String, String> headers)
            implements Answer {}

    /**
     * An endless body. Its connection is exempt from the idle timeout.
     *
     * @param body called after the headers are set, to write the chunked response
     */
    record Stream(String contentType, Map<String, String> headers, Consumer<HttpServerRequest> body)
            implements Answer {
        @Override
        public int status() {
            return 200;
        }
    }

    /**
     * An error page, after which the connection is closed.
     *
     * @param reason replaces the standard phrase of the status code
     */
    record Page(int status, Optional<String> reason, String explanation) implements Answer {}

    static Answer json(int status, Object value) {
        return json(status, Json.write(value));
    }

    static Answer json(int status, Buffer body) {
        return new Document(status, JSON, body, Map.of());
    }

    static Answer text(int status, String text) {
        return text(status, text, Map.of());
    }

    static Answer text(int status, String text, Map<String, String> headers) {
        return new Document(status, "text/html", Buffer.buffer(text), headers);
    }

    /** Existing tools compare the text word for word, so the reason goes into a header. */
    static Answer text(int status, String text, String reason) {
        String printable = reason.replaceAll("[^ -~]", "?");
        return text(
                status,
                text,
                Map.of(
                        "Kumki-Reason",
                        printable.substring(0, Math.min(printable.length(), MAX_REASON_CHARS))));
    }

    /** Escapes a client's input for an HTML response. */
    static String shown(String given) {
        return given.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
    }

    static Answer page(int status, String explanation) {
        return new Page(status, Optional.empty(), explanation);
    }

    /** For a request that matches neither an endpoint nor a health check. */
    static Answer unsupportedMethod(String method) {
        String shown = method.matches("[A-Za-z]{1,20}") ? method : "?";
        return new Page(
                501,
                Optional.of("Unsupported method ('" + shown + "')"),
                "Server does not support this operation");
    }
}
