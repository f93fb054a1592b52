package io.kumki.restapi.http;

import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.internal.http.HttpServerRequestInternal;
import io.vertx.core.internal.http.HttpServerRequestWrapper;
import java.util.Objects;

/**
 * Lets the router accept requests that Patroni accepts and that hand-written health checks send:
 * HTTP/1.1 without a valid {@code Host}, {@code OPTIONS *}, and paths with no or several leading
 * slashes. The router has no option for these.
 */
public final class LenientRequest extends HttpServerRequestWrapper {

    private final String path;

    public LenientRequest(HttpServerRequest request) {
        super((HttpServerRequestInternal) request);
        this.path = withOneLeadingSlash(pathOf(request));
    }

    public static String pathOf(HttpServerRequest request) {
        return Objects.requireNonNullElse(request.path(), "");
    }

    public static String queryOf(HttpServerRequest request) {
        return Objects.requireNonNullElse(request.query(), "");
    }

    private static String withOneLeadingSlash(String path) {
        int slashes = 0;
        while (path.startsWith("/", slashes)) {
            slashes++;
        }
        return slashes == 1 ? path : "/" + path.substring(slashes);
    }

    @Override
    public String path() {
        return path;
    }

    @Override
    public boolean isValidAuthority() {
        return true;
    }
}
