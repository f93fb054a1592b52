package io.kumki.restapi.routes;

import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRequests;
import io.kumki.dcs.cluster.ProcedureState;
import io.kumki.dcs.json.ProcedureJson;
import io.kumki.restapi.NodeControl;
import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.Endpoint;
import io.kumki.restapi.http.Refusal;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.time.InstantSource;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/** The routes of the procedures. Each answers with the content of the key {@code procedure}. */
final class ProcedureHandler {

    private final NodeControl control;
    private final InstantSource clock;

    ProcedureHandler(NodeControl control, InstantSource clock) {
        this.control = control;
        this.clock = clock;
    }

    Future<Answer> get(Endpoint.Call call) {
        return control.readCluster()
                .map(view ->
                        Answer.json(200, Buffer.buffer(ProcedureJson.write(view.procedures()))));
    }

    Future<Answer> check(Endpoint.Call call) {
        Map<String, String> arguments = new TreeMap<>();
        call.body().forEach((name, value) -> arguments.put(name, String.valueOf(value)));
        String text = String.valueOf(arguments.remove("kind"));
        ProcedureKind kind =
                ProcedureKind.parse(text)
                        .orElseThrow(() ->
                                Refusal.page(
                                        400,
                                        "\"kind\" must be one of "
                                                + Stream.of(ProcedureKind.values())
                                                        .map(ProcedureKind::wireName)
                                                        .toList()
                                                + ", not "
                                                + Answer.shown(text)));
        return update(view -> ProcedureRequests.check(view, kind, arguments, clock.instant()));
    }

    Future<Answer> start(Endpoint.Call call) {
        long number = number("start", String.valueOf(call.body().get("start")));
        return update(view -> ProcedureRequests.start(view, number));
    }

    Future<Answer> cancel(Endpoint.Call call) {
        return update(ProcedureRequests::cancel);
    }

    Future<Answer> upgradeFiles(Endpoint.Call call) {
        return control.procedures()
                .orElseThrow()
                .upgradeFiles(number("offset", call.query().get("offset").orElse("0")))
                .map(part -> new Answer.Document(200, "application/octet-stream", part, Map.of()));
    }

    static long number(String name, String text) {
        if (!text.matches("[0-9]{1,18}")) {
            throw Refusal.page(400, "\"" + name + "\" must be a number, not " + Answer.shown(text));
        }
        return Long.parseLong(text);
    }

    private Future<Answer> update(Function<ClusterView, ProcedureState> change) {
        return new KeyUpdate<>(
                        () -> control.readCluster().map(change),
                        control.procedures().orElseThrow()::write,
                        ProcedureJson::write)
                .run();
    }
}
