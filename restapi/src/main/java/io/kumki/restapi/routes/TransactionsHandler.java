package io.kumki.restapi.routes;

import io.kumki.dcs.cluster.LenientValues;
import io.kumki.restapi.NodeControl;
import io.kumki.restapi.Transactions;
import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.Endpoint;
import io.kumki.restapi.http.Refusal;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** {@code /transactions}: the sessions that a planned change would end, or has ended. */
final class TransactionsHandler {

    private final NodeControl control;

    TransactionsHandler(NodeControl control) {
        this.control = control;
    }

    Future<Answer> get(Endpoint.Call call) {
        Transactions transactions =
                control.transactions()
                        .orElseThrow(
                                () -> Refusal.page(501, "this member can't list transactions"));
        String within = call.query().get("within").orElse("1h");
        Duration time =
                LenientValues.seconds(within)
                        .filter(given -> !given.isNegative() && given.toDays() <= 365)
                        .orElseThrow(() ->
                                Refusal.page(
                                        400,
                                        "within is \""
                                                + Answer.shown(within)
                                                + "\", but must be a time of up to a year, such as 30 or 5min"));
        List<String> ended = describe(transactions.endedWithin(time));
        return transactions
                .open()
                .map(open -> Answer.json(200, Map.of("open", describe(open), "ended", ended)))
                .otherwise(failure ->
                        Answer.json(
                                200,
                                Map.of(
                                        "error",
                                        String.valueOf(failure.getMessage()),
                                        "ended",
                                        ended)));
    }

    /**
     * The answer to a planned change that took this long. Its header names the transactions that
     * were ended here.
     */
    static Answer done(NodeControl control, String text, Duration took) {
        List<String> ended =
                describe(
                        control.transactions().map(all -> all.endedWithin(took)).orElse(List.of()));
        return ended.isEmpty()
                ? Answer.text(200, text)
                : Answer.text(200, text, "ended transactions: " + String.join("; ", ended));
    }

    private static List<String> describe(List<Transactions.Session> sessions) {
        return sessions.stream().map(Transactions.Session::describe).toList();
    }
}
