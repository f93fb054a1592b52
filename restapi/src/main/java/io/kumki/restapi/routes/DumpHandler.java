package io.kumki.restapi.routes;

import io.kumki.restapi.DumpControl;
import io.kumki.restapi.DumpStatus;
import io.kumki.restapi.NodeView;
import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.Endpoint;
import io.kumki.restapi.http.Refusal;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/** The dump routes. All are protected, because they name databases. */
record DumpHandler(NodeView view) {
    /** PostgreSQL would shorten a longer name, perhaps to that of another database. */
    private static final int MAX_NAME_BYTES = 63;

    Future<Answer> request(Endpoint.Call call) {
        return answer(
                200,
                dumps ->
                        dumps.request()
                                .map(last -> {
                                    Map<String, Object> document = new LinkedHashMap<>();
                                    last.ifPresent(request -> {
                                        document.put("id", request.id());
                                        request.result()
                                                .ifPresent(
                                                        result -> document.put("result", result));
                                        request.error()
                                                .ifPresent(error -> document.put("error", error));
                                    });
                                    return document;
                                }));
    }

    Future<Answer> list(Endpoint.Call call) {
        return answer(
                200,
                dumps ->
                        dumps.list()
                                .map(all -> {
                                    Map<String, Object> document = new LinkedHashMap<>();
                                    document.put(
                                            "files",
                                            all.stream().map(DumpHandler::document).toList());
                                    dumps.status()
                                            .flatMap(DumpStatus::error)
                                            .ifPresent(error -> document.put("error", error));
                                    return document;
                                }));
    }

    Future<Answer> run(Endpoint.Call call) {
        Optional<String> database =
                call.body().containsKey("database")
                        ? Optional.of(database(call))
                        : Optional.empty();
        return answer(202, dumps -> dumps.run(database).map(id -> Map.of("id", id)));
    }

    Future<Answer> load(Endpoint.Call call) {
        if (!(call.body().get("file") instanceof String file)
                || !file.matches("[^./\\x00][^/\\x00]*")) {
            throw Refusal.text(
                    400, "\"file\" must be the name of a file in dumps.directory, without a path");
        }
        String database = database(call);
        if (!(call.body().getOrDefault("skip_errors", false) instanceof Boolean skip)) {
            throw Refusal.text(400, "\"skip_errors\" must be true or false");
        }
        DumpControl.OnError onError = skip ? DumpControl.OnError.SKIP : DumpControl.OnError.STOP;
        return answer(
                202, dumps -> dumps.load(file, database, onError).map(id -> Map.of("id", id)));
    }

    private static String database(Endpoint.Call call) {
        if (call.body().get("database") instanceof String name
                && name.matches("[^\\x00\\r\\n]+")
                && name.getBytes(StandardCharsets.UTF_8).length <= MAX_NAME_BYTES) {
            return name;
        }
        throw Refusal.text(400, "\"database\" must be a name of 1 to 63 bytes, on one line");
    }

    private static Map<String, Object> document(DumpControl.Stored dump) {
        return new TreeMap<>(
                Map.of(
                        "file",
                        dump.file(),
                        "database",
                        dump.database(),
                        "time",
                        dump.time().toString(),
                        "bytes",
                        dump.bytes()));
    }

    private Future<Answer> answer(int status, Function<DumpControl, Future<Object>> command) {
        return BackupHandler.answer(
                status,
                view.dumps().map(command).orElseGet(() -> Future.failedFuture(DumpControl.off())));
    }
}
