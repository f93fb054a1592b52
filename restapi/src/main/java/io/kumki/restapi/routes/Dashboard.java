package io.kumki.restapi.routes;

import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.LenientRequest;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.Router;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The dashboard at {@code /ui}: static files from the jar.
 *
 * <p>The page gets its data from the public API, so it costs nothing while it is closed. The
 * security headers forbid other origins, inline scripts, HTML built from text, and framing.
 */
public final class Dashboard {

    /** The path of the page. Its other files are below it. */
    private static final String ROOT = "/ui";

    private static final String SCRIPT = "text/javascript;charset=utf-8";

    private static final String POLICY =
            "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self';"
                    + " img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
                    + " require-trusted-types-for 'script'; trusted-types 'none'";

    /** Holds the files, which are read at the first request. */
    private static final class Loaded {
        static final Map<String, File> FILES = files();
    }

    private Dashboard() {}

    /** A file with the hash of its content. */
    private record File(String contentType, Buffer bytes, String etag) {

        Answer answer(@Nullable String known) {
            Map<String, String> headers = new LinkedHashMap<>();
            headers.put("ETag", etag);
            headers.put("Cache-Control", "no-cache"); // cache, but revalidate
            headers.put("Content-Security-Policy", POLICY);
            headers.put("X-Content-Type-Options", "nosniff");
            headers.put("X-Frame-Options", "DENY");
            headers.put("Referrer-Policy", "no-referrer");
            headers.put("Cross-Origin-Resource-Policy", "same-origin");
            headers.put("Cross-Origin-Opener-Policy", "same-origin");
            return holds(known)
                    ? new Answer.Document(304, contentType, Buffer.buffer(), headers)
                    : new Answer.Document(200, contentType, bytes, headers);
        }

        /** Whether {@code If-None-Match} names this content. Proxies may make the tag weak. */
        private boolean holds(@Nullable String known) {
            return known != null
                    && Arrays.stream(known.split(",", -1))
                            .map(String::strip)
                            .anyMatch(tag ->
                                    tag.equals("*") || tag.equals(etag) || tag.equals("W/" + etag));
        }
    }

    /**
     * Adds the dashboard's routes. {@code StaticHandler} isn't used because it unpacks files to
     * disk and validates caches by file date, which is the same in every reproducible build.
     */
    public static void addRoutes(Router router, BiConsumer<HttpServerRequest, Answer> send) {
        router.get(ROOT + "/*")
                .useNormalizedPath(false)
                .handler(context -> send.accept(context.request(), answer(context.request())));
    }

    private static Answer answer(HttpServerRequest request) {
        String path = LenientRequest.pathOf(request);
        if (path.equals(ROOT + "/")) {
            // relative, so that it also works behind a proxy that adds a path prefix
            return Answer.text(308, "", Map.of("Location", "../ui"));
        }
        File file = Loaded.FILES.get(path);
        return file == null
                ? Answer.text(404, "the dashboard is at " + ROOT)
                : file.answer(request.getHeader(HttpHeaders.IF_NONE_MATCH));
    }

    /** The paths of its files. */
    static Set<String> paths() {
        return Collections.unmodifiableSet(Loaded.FILES.keySet());
    }

    private static Map<String, File> files() {
        Map<String, File> files = new LinkedHashMap<>();
        files.put(ROOT, read("ui.html", "text/html;charset=utf-8"));
        files.put(ROOT + "/ui.css", read("ui.css", "text/css;charset=utf-8"));
        for (String script :
                List.of(
                        "ui.js",
                        "page.js",
                        "dialogs.js",
                        "actions.js",
                        "members.js",
                        "verdict.js")) {
            files.put(ROOT + "/" + script, read(script, SCRIPT));
        }
        return files;
    }

    private static File read(String name, String contentType) {
        byte[] bytes = Resources.read("ui/" + name);
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(bytes);
            String etag = '"' + HexFormat.of().formatHex(digest, 0, 16) + '"';
            return new File(contentType, Buffer.buffer(bytes), etag);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }
}
