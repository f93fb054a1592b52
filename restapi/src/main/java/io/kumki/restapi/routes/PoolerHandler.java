package io.kumki.restapi.routes;

import io.kumki.restapi.NodeView;
import io.kumki.restapi.PoolerControl;
import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.Endpoint;
import io.kumki.restapi.http.Refusal;
import io.vertx.core.Future;
import java.util.Map;

/** The members' calls for a hold of their poolers. */
final class PoolerHandler {

    private final NodeView view;

    PoolerHandler(NodeView view) {
        this.view = view;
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
                    pooler.awaitServing()
                            .map(serving -> Answer.json(200, Map.of("serving", serving)));
            default ->
                    throw Refusal.page(
                            400, "\"action\" must be hold or await, not " + Answer.shown(action));
        };
    }
}
