package io.kumki.restapi.routes;

import io.kumki.restapi.BackupControl;
import io.kumki.restapi.BackupControl.BackupType;
import io.kumki.restapi.BackupControl.Refused;
import io.kumki.restapi.NodeControl;
import io.kumki.restapi.VerificationControl;
import io.kumki.restapi.VerificationStatus;
import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.Endpoint;
import io.kumki.restapi.http.Refusal;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/** The backup routes. All are protected, because errors may quote the repository's settings. */
final class BackupHandler {

    private final NodeControl control;

    BackupHandler(NodeControl control) {
        this.control = control;
    }

    Future<Answer> overview(Endpoint.Call call) {
        return answer(200, backups -> backups.overview().map(BackupHandler::document));
    }

    Future<Answer> list(Endpoint.Call call) {
        return answer(
                200,
                backups ->
                        backups.list()
                                .map(all -> all.stream().map(BackupHandler::document).toList()));
    }

    Future<Answer> run(Endpoint.Call call) {
        String text = String.valueOf(call.body().getOrDefault("type", BackupType.DIFF));
        BackupType type =
                BackupType.parse(text)
                        .orElseThrow(() ->
                                Refusal.page(
                                        400,
                                        "\"type\" must be full, diff or incr, not "
                                                + Answer.shown(text)));
        Object renews = call.body().getOrDefault("new_repository", false);
        if (!(renews instanceof Boolean)) {
            throw Refusal.page(
                    400,
                    "\"new_repository\" must be true or false, not "
                            + Answer.shown(String.valueOf(renews)));
        }
        BackupControl.Repository repository =
                renews.equals(true)
                        ? BackupControl.Repository.MAY_BE_NEW
                        : BackupControl.Repository.AS_BEFORE;
        return answer(202, backups -> backups.run(type, repository).map(id -> Map.of("id", id)));
    }

    Future<Answer> check(Endpoint.Call call) {
        return answer(
                200,
                backups ->
                        backups.check()
                                .map(all -> all.stream().map(BackupHandler::document).toList()));
    }

    Future<Answer> verification(Endpoint.Call call) {
        return answer(
                200, backups -> backups.verifications().report().map(BackupHandler::document));
    }

    Future<Answer> verify(Endpoint.Call call) {
        return answer(202, backups -> backups.verifications().start().map(id -> Map.of("id", id)));
    }

    Future<Answer> cancelVerification(Endpoint.Call call) {
        return answer(
                200,
                backups -> backups.verifications().cancel().map(ran -> Map.of("cancelled", ran)));
    }

    private Future<Answer> answer(int status, Function<BackupControl, Future<Object>> command) {
        return answer(
                status,
                control.backups()
                        .map(command)
                        .orElseGet(() -> Future.failedFuture(Refused.backupsAreOff())));
    }

    static Future<Answer> answer(int status, Future<Object> result) {
        return result.map(document -> Answer.json(status, document))
                .recover(failure ->
                        switch (failure) {
                            case Refused _ -> error(409, failure);
                            case IOException _ -> error(502, failure);
                            default -> Future.failedFuture(failure);
                        });
    }

    private static Future<Answer> error(int status, Throwable failure) {
        return Future.succeededFuture(
                Answer.json(status, Map.of("error", String.valueOf(failure.getMessage()))));
    }

    private static Map<String, Object> document(VerificationControl.Report report) {
        Map<String, Object> document = new LinkedHashMap<>();
        VerificationStatus status = report.status();
        report.preferred().ifPresent(name -> document.put("preferred", name.value()));
        report.id().ifPresent(id -> document.put("id", id));
        status.interval().ifPresent(time -> document.put("interval_seconds", time.toSeconds()));
        status.step().ifPresent(step -> document.put("step", step));
        status.last().ifPresent(last -> document.put("last", last.toProtectedDocument()));
        status.lastVerdict()
                .ifPresent(last -> document.put("last_verdict", last.toProtectedDocument()));
        return document;
    }

    private static Map<String, Object> document(BackupControl.Overview overview) {
        Map<String, Object> document = new LinkedHashMap<>();
        overview.takenBy().ifPresent(name -> document.put("taken_by", name.value()));
        document.put("status", overview.status().toDocument());
        overview.status().error().ifPresent(error -> document.put("error", error));
        overview.request().ifPresent(request -> document.put("request", document(request)));
        return document;
    }

    private static Map<String, Object> document(BackupControl.Request request) {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("id", request.id());
        request.backup().ifPresent(backup -> document.put("backup", document(backup)));
        request.error().ifPresent(error -> document.put("error", error));
        return document;
    }

    private static Map<String, Object> document(BackupControl.Stored backup) {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("label", backup.label());
        document.put("type", backup.type().toString());
        document.put("started", backup.started().toString());
        document.put("ended", backup.ended().toString());
        document.put("database_bytes", backup.databaseBytes());
        document.put("stored_bytes", backup.storedBytes());
        document.put("checksum_errors", backup.damaged());
        return document;
    }

    private static Map<String, Object> document(BackupControl.Finding finding) {
        return new TreeMap<>(
                Map.of(
                        "check",
                        finding.check().name().toLowerCase(Locale.ROOT),
                        "ok",
                        finding.ok(),
                        "text",
                        finding.text()));
    }
}
