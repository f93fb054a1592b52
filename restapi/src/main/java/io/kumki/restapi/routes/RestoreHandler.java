package io.kumki.restapi.routes;

import io.kumki.dcs.cluster.GroupRestores;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.json.RestoreJson;
import io.kumki.restapi.NodeControl;
import io.kumki.restapi.RestoreControl;
import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.Endpoint;
import io.kumki.restapi.http.Refusal;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.time.Instant;
import java.time.InstantSource;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The routes of the restore. They answer with the key {@code restore} of each group. */
record RestoreHandler(NodeControl control, InstantSource clock) {
    Future<Answer> get(Endpoint.Call call) {
        return KeyUpdate.orRefusal(
                restores().read().map(all -> Answer.json(200, Buffer.buffer(json(all.stored())))));
    }

    Future<Answer> check(Endpoint.Call call) {
        Optional<Instant> target = target(String.valueOf(call.body().get("to")));
        return update(all -> all.check(target, List.of(), clock.instant()));
    }

    Future<Answer> advance(Endpoint.Call call) {
        if (call.body().equals(Map.of("confirm", true))) {
            return update(GroupRestores::confirm);
        }
        long number = ProcedureHandler.number("start", String.valueOf(call.body().get("start")));
        return update(all -> all.start(number));
    }

    Future<Answer> cancel(Endpoint.Call call) {
        return update(GroupRestores::cancel);
    }

    Future<Answer> points(Endpoint.Call call) {
        return times(restores().points());
    }

    Future<Answer> createPoint(Endpoint.Call call) {
        return times(restores().createPoint().map(point -> List.of(point)));
    }

    private static Future<Answer> times(Future<List<Instant>> points) {
        return KeyUpdate.orRefusal(
                points.map(all -> Answer.json(200, all.stream().map(Instant::toString).toList())));
    }

    private static Optional<Instant> target(String text) {
        try {
            return text.equals("undo") ? Optional.empty() : Optional.of(Instant.parse(text));
        } catch (DateTimeParseException _) {
            throw Refusal.page(
                    400,
                    "\"to\" must be \"undo\" or a time such as 2026-12-18T10:32:40Z, not "
                            + Answer.shown(text));
        }
    }

    private Future<Answer> update(
            Function<GroupRestores, SortedMap<Integer, RestoreState>> change) {
        return new KeyUpdate<>(
                        () -> restores().read().map(change),
                        restores()::write,
                        RestoreHandler::json)
                .run();
    }

    private static String json(SortedMap<Integer, RestoreState> states) {
        return states.entrySet().stream()
                .map(group -> "\"" + group.getKey() + "\":" + RestoreJson.write(group.getValue()))
                .collect(Collectors.joining(",", "{", "}"));
    }

    private RestoreControl restores() {
        return control.procedures().orElseThrow().restores();
    }
}
