package io.kumki.restapi.routes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.restapi.BackupControl;
import io.kumki.restapi.BackupStatus;
import io.kumki.restapi.Nodes;
import io.kumki.restapi.RestConfig;
import io.kumki.restapi.Verification;
import io.kumki.restapi.VerificationControl;
import io.kumki.restapi.VerificationStatus;
import io.kumki.restapi.server.Api;
import io.vertx.core.Future;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each answer is also compared with the OpenAPI description. */
@Timeout(60)
class BackupRoutesTest {

    @ParameterizedTest
    @CsvSource({
        "GET,/backup",
        "POST,/backup",
        "GET,/backups",
        "POST,/checkbackup",
        "GET,/verifybackup",
        "POST,/verifybackup",
        "DELETE,/verifybackup"
    })
    void everyRouteNeedsThePassword(String method, String path) {
        try (Api api =
                Api.start(
                        RestConfig.of("127.0.0.1", 0)
                                .withAuthentication(
                                        Optional.of(new RestConfig.Credentials("user", "pass"))))) {
            assertThat(api.call(method, path, null).status()).isEqualTo(401);
            Api.Reply reply = api.call(method, path, null, "Authorization", "Basic dXNlcjpwYXNz");
            assertThat(reply.status()).isEqualTo(409);
            assertThat(reply.body()).contains("set backup.enabled");
        }
    }

    @Test
    void onlyTheProtectedRoutesQuoteErrors() {
        try (Api api = Api.start()) {
            api.node.backups = Optional.of(new BrokenRepository());
            api.node.backup = Optional.of(BrokenRepository.STATUS);

            assertThat(api.get("/patroni").body())
                    .contains("\"age_seconds\": 60", "\"percent\": 42", "\"failing\": true")
                    .doesNotContain("bucket");
            assertThat(api.get("/backup").body()).contains("no such bucket", "20261218-090000F");
            assertThat(api.get("/backups").status()).isEqualTo(502);
            assertThat(api.call("POST", "/checkbackup", null).body())
                    .isEqualTo(
                            "[{\"check\": \"repository\", \"ok\": false, \"text\": \"no such bucket\"}]");
        }
    }

    @Test
    void theTypeIsCheckedAndDefaultsToDifferential() {
        try (Api api = Api.start()) {
            api.node.backups = Optional.of(new BrokenRepository());

            assertThat(api.call("POST", "/backup", null).body()).contains("diff");
            assertThat(api.call("POST", "/backup", "{\"type\": \"full\"}").body()).contains("full");
            assertThat(api.call("POST", "/backup", "{\"type\": \"weekly\"}").status())
                    .isEqualTo(400);
        }
    }

    @Test
    void aVerificationsReasonIsOnlyInTheProtectedRoute() {
        try (Api api = Api.start()) {
            api.node.backups = Optional.of(new BrokenRepository());
            api.node.backup =
                    Optional.of(BrokenRepository.STATUS.with(new FailedVerification().status()));

            assertThat(api.get("/verifybackup").body()).contains("secret row");
            assertThat(api.get("/patroni").body()).doesNotContain("secret row");
            assertThat(api.get("/metrics").body())
                    .containsPattern("kumki_backup_verify_failing\\S* 1")
                    .containsPattern("kumki_backup_verify_restore_seconds\\S* 90");
            assertThat(api.call("POST", "/verifybackup", null).status()).isEqualTo(202);
            assertThat(api.call("DELETE", "/verifybackup", null).body()).contains("false");
        }
    }

    private static final class FailedVerification implements VerificationControl {
        @Override
        public VerificationStatus status() {
            Optional<Verification> last =
                    Optional.of(
                            new Verification(
                                    BrokenRepository.THEN,
                                    Verification.Outcome.FAILED,
                                    "secret row",
                                    Optional.of("20261218-090000F"),
                                    Optional.of(Duration.ofSeconds(90)),
                                    Optional.of(BrokenRepository.THEN)));
            return new VerificationStatus(
                    Optional.of(Duration.ofDays(1)), last, last, Optional.empty());
        }

        @Override
        public Future<VerificationControl.Report> report() {
            return Future.succeededFuture(
                    new VerificationControl.Report(
                            Optional.of(Nodes.N2), Optional.of("1"), status()));
        }

        @Override
        public Future<String> start() {
            return Future.succeededFuture("2");
        }

        @Override
        public Future<Boolean> cancel() {
            return Future.succeededFuture(false);
        }
    }

    private static final class BrokenRepository implements BackupControl {
        static final Instant THEN = Instant.parse("2026-12-18T09:00:00Z");
        static final BackupStatus STATUS =
                new BackupStatus(
                        THEN.plusSeconds(60),
                        Optional.of(THEN),
                        Optional.of(new BackupStatus.Running(THEN, OptionalInt.of(42))),
                        Optional.of("no such bucket"),
                        true,
                        Optional.empty(),
                        VerificationStatus.NONE);

        @Override
        public VerificationControl verifications() {
            return new FailedVerification();
        }

        @Override
        public Future<Overview> overview() {
            Stored backup =
                    new Stored("20261218-090000F", BackupType.FULL, THEN, THEN, 1, 9, 3, false);
            return Future.succeededFuture(
                    new Overview(
                            Optional.of(Nodes.N2),
                            STATUS,
                            Optional.of(
                                    new Request(
                                            "1",
                                            BackupType.FULL,
                                            Optional.of(backup),
                                            Optional.empty()))));
        }

        @Override
        public Future<List<Stored>> list() {
            return Future.failedFuture(new IOException("no such bucket"));
        }

        @Override
        public Future<String> run(BackupType type, Repository repository) {
            return Future.succeededFuture(type.toString());
        }

        @Override
        public Future<List<Finding>> check() {
            return Future.succeededFuture(
                    List.of(new Finding(Check.REPOSITORY, false, "no such bucket")));
        }
    }
}
