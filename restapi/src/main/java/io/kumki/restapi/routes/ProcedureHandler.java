package io.kumki.restapi.routes;

import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRefusedException;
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
    /** The members write the key too. */
    private static final int WRITE_TRIES = 10;

    private final NodeControl control;
    private final InstantSource clock;

    ProcedureHandler(NodeControl control, InstantSource clock) {
        this.control = control;
        this.clock = clock;
    }

    Future<Answer> get(Endpoint.Call call) {
        return control.readCluster().map(view -> document(200, view.procedures()));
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
        return update(
                view -> ProcedureRequests.check(view, kind, arguments, clock.instant()),
                WRITE_TRIES);
    }

    Future<Answer> start(Endpoint.Call call) {
        long number = number("start", String.valueOf(call.body().get("start")));
        return update(view -> ProcedureRequests.start(view, number), WRITE_TRIES);
    }

    Future<Answer> cancel(Endpoint.Call call) {
        return update(ProcedureRequests::cancel, WRITE_TRIES);
    }

    Future<Answer> upgradeFiles(Endpoint.Call call) {
        return control.procedures()
                .orElseThrow()
                .upgradeFiles(number("offset", call.query().get("offset").orElse("0")))
                .map(part -> new Answer.Document(200, "application/octet-stream", part, Map.of()));
    }

    private static long number(String name, String text) {
        if (!text.matches("[0-9]{1,18}")) {
            throw Refusal.page(400, "\"" + name + "\" must be a number, not " + Answer.shown(text));
        }
        return Long.parseLong(text);
    }

    private Future<Answer> update(Function<ClusterView, ProcedureState> change, int tries) {
        return control.readCluster()
                .map(change)
                .compose(next -> write(next, change, tries))
                .recover(failure ->
                        failure instanceof ProcedureRefusedException
                                ? error(409, String.valueOf(failure.getMessage()))
                                : Future.failedFuture(failure));
    }

    private Future<Answer> write(
            ProcedureState next, Function<ClusterView, ProcedureState> change, int tries) {
        return control.procedures()
                .orElseThrow()
                .write(next)
                .compose(outcome ->
                        switch (outcome) {
                            case WriteOutcome.Applied _ ->
                                    Future.succeededFuture(document(202, next));
                            case WriteOutcome.Rejected(String reason) ->
                                    tries > 1
                                            ? update(change, tries - 1)
                                            : error(
                                                    409,
                                                    "etcd refused the change, so try again ("
                                                            + reason
                                                            + ")");
                            case WriteOutcome.Unknown _ ->
                                    error(
                                            504,
                                            "etcd didn't confirm the write. See GET /procedure before you try again");
                        });
    }

    private static Answer document(int status, ProcedureState state) {
        return Answer.json(status, Buffer.buffer(ProcedureJson.write(state)));
    }

    private static Future<Answer> error(int status, String text) {
        return Future.succeededFuture(Answer.json(status, Map.of("error", text)));
    }
}
