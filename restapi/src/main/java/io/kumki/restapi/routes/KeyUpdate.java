package io.kumki.restapi.routes;

import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ProcedureRefusedException;
import io.kumki.restapi.http.Answer;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * An operator's change of a key that the members write too.
 *
 * @param next reads the key, and gives its next content
 */
record KeyUpdate<T>(
        Supplier<Future<T>> next,
        Function<T, Future<WriteOutcome>> write,
        Function<T, String> json) {
    private static final int TRIES = 10;

    Future<Answer> run() {
        return orRefusal(attempt(TRIES));
    }

    private Future<Answer> attempt(int tries) {
        return next.get()
                .compose(content ->
                        write.apply(content)
                                .compose(outcome ->
                                        switch (outcome) {
                                            case WriteOutcome.Applied _ ->
                                                    Future.succeededFuture(
                                                            Answer.json(
                                                                    202,
                                                                    Buffer.buffer(
                                                                            json.apply(content))));
                                            case WriteOutcome.Rejected(String reason, _) ->
                                                    tries > 1
                                                            ? attempt(tries - 1)
                                                            : error(
                                                                    409,
                                                                    "etcd refused the change, so try again ("
                                                                            + reason
                                                                            + ")");
                                            case WriteOutcome.Unknown _ ->
                                                    error(
                                                            504,
                                                            "etcd didn't confirm the write. Read the state before you try again");
                                        }));
    }

    static Future<Answer> orRefusal(Future<Answer> answer) {
        return answer.recover(failure ->
                failure instanceof ProcedureRefusedException
                        ? error(409, String.valueOf(failure.getMessage()))
                        : Future.failedFuture(failure));
    }

    private static Future<Answer> error(int status, String text) {
        return Future.succeededFuture(Answer.json(status, Map.of("error", text)));
    }
}
