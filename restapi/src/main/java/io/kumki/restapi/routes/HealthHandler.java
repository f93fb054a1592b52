package io.kumki.restapi.routes;

import static io.kumki.restapi.http.LenientRequest.pathOf;
import static io.kumki.restapi.http.LenientRequest.queryOf;

import io.kumki.restapi.CitusStatus;
import io.kumki.restapi.NodeSnapshot;
import io.kumki.restapi.NodeView;
import io.kumki.restapi.documents.CitusDocument;
import io.kumki.restapi.documents.StatusBody;
import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.Query;
import io.kumki.restapi.probes.DrainCheck;
import io.kumki.restapi.probes.Probes;
import io.kumki.restapi.probes.ReadYourWrites;
import io.vertx.core.Future;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import java.util.Optional;

/** Answers the health checks of load balancers from the latest snapshot. Used on one event loop. */
public final class HealthHandler {

    private final NodeView view;
    private final StatusBody body;
    private final ReplayWaiters waiters;
    private String lastQueryText = "";
    private Query lastQuery = Query.NONE;

    public HealthHandler(NodeView view, StatusBody body, ReplayWaiters waiters) {
        this.view = view;
        this.body = body;
        this.waiters = waiters;
    }

    /** Completes at once, unless the request asks to wait until a WAL position is replayed. */
    public Future<Answer> check(HttpServerRequest request) {
        Answer now = current(request);
        Optional<ReadYourWrites> position =
                ReadYourWrites.asked(queryOf(request)) && Probes.forReading(pathOf(request))
                        ? ReadYourWrites.parse(queryOf(request))
                        : Optional.empty();
        if (position.isEmpty() || now.status() != 200) {
            return Future.succeededFuture(now);
        }
        return waiters.await(position.get(), request.response())
                .map(reached -> reached ? current(request) : answer(request, Probes.of(view), 503));
    }

    /** Answers a {@code GET} of one of {@link Probes#CHECKS} without parameters. */
    public Answer get(String path, long nowNanos) {
        Probes probes =
                new Probes(
                        view.snapshot(), nowNanos, view.citus(), view.backup(), view.dumpStatus());
        return Answer.json(probes.healthy(path, Query.NONE) ? 200 : 503, body.of(probes));
    }

    private Answer current(HttpServerRequest request) {
        Probes probes = Probes.of(view);
        if (probes.citus().isPresent() && pathOf(request).equals("/citus")) {
            return citus(request, probes.citus().get(), probes.node());
        }
        Query query = parsed(queryOf(request));
        if (DrainCheck.asked(pathOf(request), query)) {
            return answer(request, probes, DrainCheck.status(probes, query, view.balancers()));
        }
        return answer(request, probes, probes.healthy(pathOf(request), query) ? 200 : 503);
    }

    /** Load balancers repeat the same query, so the last one is kept. */
    private Query parsed(String text) {
        if (!text.equals(lastQueryText)) {
            lastQuery = Query.parse(text);
            lastQueryText = text;
        }
        return lastQuery;
    }

    private static Answer citus(HttpServerRequest request, CitusStatus citus, NodeSnapshot node) {
        int status = CitusDocument.healthy(citus) ? 200 : 503;
        return request.method().equals(HttpMethod.GET)
                ? Answer.json(status, CitusDocument.of(citus, node.settings()))
                : new Answer.Bare(status);
    }

    private Answer answer(HttpServerRequest request, Probes probes, int status) {
        return request.method().equals(HttpMethod.GET)
                ? Answer.json(status, body.of(probes))
                : new Answer.Bare(status);
    }
}
