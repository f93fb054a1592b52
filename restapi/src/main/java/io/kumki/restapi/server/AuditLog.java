package io.kumki.restapi.server;

import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.LogText;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.auth.User;
import io.vertx.ext.web.RoutingContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs one line for each request that asks for a change, once its result is known.
 *
 * <p>Each error status has its own limit of lines. So a flood can't fill the disk, and hides
 * neither an accepted request nor another kind of failure.
 *
 * <p>Used on the listener's event loop, except for {@link #close}.
 */
final class AuditLog {
    private static final Logger LOG = LoggerFactory.getLogger(AuditLog.class);
    private static final int ERRORS_PER_PERIOD = 10;
    private static final Duration PERIOD = Duration.ofMinutes(1);
    private static final int MAX_KEYS = 100;
    private static final int MAX_KEYS_OF_ERROR = 10;

    /** As in {@code postgresql.parameters.work_mem}. */
    private static final int MAX_DEPTH = 3;

    private static final int MAX_WORD = 100;

    /** All else could imitate another field or line. */
    private static final Pattern UNSAFE = Pattern.compile("[^\\p{L}\\p{N}_.:/@+-]");

    /** The commands' fields whose values are never secret. */
    private static final Set<String> PUBLIC_FIELDS =
            Set.of(
                    "action",
                    "candidate",
                    "database",
                    "file",
                    "group",
                    "kind",
                    "leader",
                    "member",
                    "role",
                    "schedule",
                    "scheduled_at",
                    "site",
                    "start",
                    "to",
                    "type");

    private final Vertx vertx;
    private final IdentityHashMap<RoutingContext, Request> open = new IdentityHashMap<>();

    /** How often each error has occurred in this period. */
    private final Map<String, Integer> errors = new TreeMap<>();

    /**
     * @param body null until the request reaches its handler
     */
    private record Request(
            String route,
            String client,
            String certificate,
            @Nullable Map<String, @Nullable Object> body) {
        /** Agents repeat these calls, and they change no setting and no role. */
        boolean isRoutine() {
            return body != null
                    && (route.equals("POST /failsafe")
                            || (route.equals("POST /pooler")
                                    && "await".equals(body.get("action"))));
        }
    }

    AuditLog(Vertx vertx) {
        this.vertx = vertx;
    }

    synchronized void received(RoutingContext context, String route) {
        HttpServerRequest http = context.request();
        Request request =
                new Request(
                        route,
                        http.connection().remoteAddress().hostAddress(),
                        RequestAccess.certificateSubject(http.sslSession()).orElse(""),
                        null);
        context.put(AuditLog.class.getName(), request);
        open.put(context, request);
        context.addEndHandler(_ -> ended(context));
    }

    /** From now on, the work continues without the client. */
    synchronized void started(RoutingContext context, Map<String, @Nullable Object> body) {
        // not from the open ones, because the client may have left during the access check
        Request request = context.get(AuditLog.class.getName());
        if (request != null) {
            open.put(
                    context,
                    new Request(request.route(), request.client(), request.certificate(), body));
        }
    }

    synchronized void answered(RoutingContext context, Answer answer) {
        Request request = open.remove(context);
        String result = Integer.toString(answer.status());
        if (request == null) {
            return;
        }
        if (answer.status() < 400) {
            if (!request.isRoutine()) {
                write(context, request, result, MAX_KEYS, "");
            }
        } else if (countError(result)) {
            write(
                    context,
                    request,
                    result,
                    MAX_KEYS_OF_ERROR,
                    answer instanceof Answer.Document document
                            ? document.headers().getOrDefault("Kumki-Reason", "")
                            : "");
        }
    }

    private synchronized void ended(RoutingContext context) {
        Request request = open.get(context);
        if (request != null && request.body() == null) {
            open.remove(context);
            if (countError("disconnected")) {
                write(context, request, "disconnected", 0, "");
            }
        }
    }

    /** Logs the requests that are still at work, because their results won't arrive. */
    synchronized void close() {
        open.forEach((context, request) -> {
            if (!request.isRoutine()) {
                write(context, request, "unknown", MAX_KEYS, "the REST API was closed");
            }
        });
        open.clear();
        endPeriod();
    }

    /** Returns whether the error gets a line. */
    private boolean countError(String result) {
        if (errors.isEmpty()) {
            vertx.setTimer(PERIOD.toMillis(), _ -> endPeriod());
        }
        return errors.merge(result, 1, Integer::sum) <= ERRORS_PER_PERIOD;
    }

    private synchronized void endPeriod() {
        errors.forEach((result, count) -> {
            if (count > ERRORS_PER_PERIOD) {
                LOG.atWarn()
                        .addKeyValue("result", result)
                        .addKeyValue("count", count - ERRORS_PER_PERIOD)
                        .log("further REST change requests failed, and weren't logged");
            }
        });
        errors.clear();
    }

    private static void write(
            RoutingContext context, Request request, String result, int maxKeys, String reason) {
        // a rejected name isn't logged, because it may be a misplaced password
        User user = context.user();
        List<String> keys = new ArrayList<>();
        if (request.body() != null) {
            describe(
                    request.body(),
                    "",
                    1,
                    request.route().endsWith("/config") ? Set.of() : PUBLIC_FIELDS,
                    keys);
        }
        String details =
                keys.size() <= maxKeys
                        ? String.join(" ", keys)
                        : String.join(" ", keys.subList(0, maxKeys))
                                + " and "
                                + (keys.size() - maxKeys)
                                + " more";
        LOG.atInfo()
                .addKeyValue("client", request.client())
                .addKeyValue("user", user == null ? "" : LogText.of(user.subject()))
                .addKeyValue("certificate", LogText.of(request.certificate()))
                .addKeyValue("action", request.route())
                .addKeyValue("result", result)
                .addKeyValue("details", details)
                .addKeyValue("reason", LogText.of(reason))
                .log("REST change request");
    }

    private static void describe(
            Map<?, ?> body, String prefix, int depth, Set<String> withValue, List<String> keys) {
        body.forEach((key, value) -> {
            String path = word(prefix + key);
            if (value instanceof Map<?, ?> inner && !inner.isEmpty() && depth < MAX_DEPTH) {
                describe(inner, path + ".", depth + 1, withValue, keys);
            } else if (value == null || value instanceof Boolean || withValue.contains(path)) {
                keys.add(path + ":" + word(String.valueOf(value)));
            } else {
                keys.add(path);
            }
        });
    }

    private static String word(String text) {
        return UNSAFE.matcher(text.substring(0, Math.min(text.length(), MAX_WORD))).replaceAll("?");
    }
}
