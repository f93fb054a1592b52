package io.kumki.restapi.routes;

import io.kumki.restapi.NodeView;
import io.kumki.restapi.PoolerControl;
import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.Endpoint;
import io.kumki.restapi.http.Refusal;
import io.vertx.core.Future;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The calls that hold a pooler, or renew its connections. */
final class PoolerHandler {

    private final NodeView view;

    PoolerHandler(NodeView view) {
        this.view = view;
    }

    private static Map<String, Object> serving(Optional<Integer> timeline) {
        Map<String, Object> document = new TreeMap<>(Map.of("serving", timeline.isPresent()));
        timeline.ifPresent(number -> document.put("timeline", number));
        return document;
    }

    Future<Answer> post(Endpoint.Call call) {
        PoolerControl pooler =
                view.pooler()
                        .orElseThrow(
                                () -> Refusal.page(501, "this member has no support for a pooler"));
        String action = String.valueOf(call.body().get("action"));
        return switch (action) {
            case "hold" ->
                    pooler.hold().map(open -> Answer.json(200, Map.of("open_transactions", open)));
            case "await" ->
                    pooler.awaitServing().map(timeline -> Answer.json(200, serving(timeline)));
            case "reconnect" ->
                    pooler.reconnect()
                            .map(result ->
                                    Answer.json(
                                            200,
                                            Map.of(
                                                    "reconnect",
                                                    result.name().toLowerCase(Locale.ROOT))));
            default ->
                    throw Refusal.page(
                            400,
                            "\"action\" must be hold, await or reconnect, not "
                                    + Answer.shown(action));
        };
    }
}
