package io.kumki.restapi.routes;

import io.kumki.health.FactsJson;
import io.kumki.restapi.HealthControl;
import io.kumki.restapi.HealthControl.Freshness;
import io.kumki.restapi.NodeView;
import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.Endpoint;
import io.kumki.restapi.http.Refusal;
import io.vertx.core.Future;

/** {@code /verdict} and {@code /facts}. */
record VerdictHandler(NodeView view) {

    Future<Answer> verdict(Endpoint.Call call) {
        return health().examine().map(done -> Answer.json(200, done.document()));
    }

    Future<Answer> facts(Endpoint.Call call) {
        if (call.query().get("losses").isPresent()) {
            return health().losses().map(losses -> Answer.json(200, losses.toJson()));
        }
        Freshness freshness =
                call.query().get("fresh").isPresent() ? Freshness.NEW : Freshness.RECENT;
        return health().facts(freshness).map(facts -> Answer.json(200, FactsJson.write(facts)));
    }

    private HealthControl health() {
        return view.health()
                .orElseThrow(() -> Refusal.page(501, "this member can't check the cluster"));
    }
}
