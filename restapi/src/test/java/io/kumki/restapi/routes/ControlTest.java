package io.kumki.restapi.routes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.ScheduledRestart;
import io.kumki.dcs.cluster.WaitLimit;
import io.kumki.restapi.NodeControl;
import io.kumki.restapi.NodeControl.FailsafeAnswer;
import io.kumki.restapi.NodeControl.FailsafeCall;
import io.kumki.restapi.NodeControl.ReinitializeResult;
import io.kumki.restapi.NodeControl.RestartResult;
import io.kumki.restapi.Nodes;
import io.kumki.restapi.server.Api;
import io.kumki.restapi.server.Api.Reply;
import io.vertx.core.Future;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Configuration, restart, reinitialize, failsafe and the small commands. */
class ControlTest {

    private Api api;

    @BeforeEach
    void start() {
        api = Api.start();
    }

    @AfterEach
    void stop() {
        api.close();
    }

    @Test
    void aPatchIsMergedAndComparedWithTheRevisionRead() {
        Reply reply = api.call("PATCH", "/config", "{\"pause\": true, \"ttl\": null}");
        assertThat(reply.status()).isEqualTo(200);
        assertThat(reply.body()).isEqualTo("{\"pause\": true}");
        assertThat(api.node.asked)
                .containsExactly(Map.of("pause", true), OptionalLong.of(55), "wake");
    }

    @Test
    void whatMembersWillNotTakeAsWrittenIsStoredAndTold() {
        Reply reply = api.call("PATCH", "/config", "{\"ttl\": -5, \"pause\": \"\\\"ä\"}");
        assertThat(reply.status()).isEqualTo(200);
        assertThat(reply.header("warning"))
                .startsWith("299 - \"ttl: -5 (allowed: a whole number of seconds, at least 5)")
                .contains("pause: ??");
        assertThat(api.call("PATCH", "/config", "{\"ttl\": 30}").header("warning")).isEmpty();
    }

    /** It would end the agent of each member, again after each start. */
    @ParameterizedTest
    @ValueSource(strings = {"PATCH", "PUT"})
    void aConfigurationThatMembersCanNotHoldIsRefused(String method) {
        String many = "0,".repeat(50_000) + "0";
        Reply values = api.call(method, "/config", "{\"notes\": [" + many + "]}");
        assertThat(values.status()).isEqualTo(413);
        assertThat(values.body()).contains("40,000 values", "nothing was changed");
        Reply infinite = api.call(method, "/config", "{\"loop_wait\": 1e999}");
        assertThat(infinite.status()).isEqualTo(400);
        assertThat(infinite.body()).contains("Infinity", "nothing was changed");
        String longer = "ä".repeat(200_000); // six bytes each in etcd
        Reply bytes = api.call(method, "/config", "{\"notes\": \"" + longer + "\"}");
        assertThat(bytes.status()).isEqualTo(413);
        assertThat(bytes.body()).contains("1,048,576 bytes", "nothing was changed");
        assertThat(api.node.asked).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"PATCH /config", "PUT /config", "POST /switchover", "POST /restart"})
    void aBodyOfMoreThanFiftyLevelsIsRefused(String route) {
        String[] parts = route.split(" ", 2);
        for (int levels : new int[] {51, 850, 100_000}) {
            Reply reply = api.call(parts[0], parts[1], nested(levels));
            assertThat(reply.status()).isEqualTo(413);
            assertThat(reply.body()).contains("more than 50 levels", "nothing was changed");
        }
        assertThat(api.node.asked).isEmpty();
    }

    @Test
    void aConfigurationOfFiftyLevelsIsStored() {
        assertThat(api.call("PUT", "/config", nested(50)).body()).isEqualTo(nested(50));
    }

    private static String nested(int levels) {
        return "{\"a\": ".repeat(levels) + "1" + "}".repeat(levels);
    }

    /** Software that takes such a section for none would promote a standby site. */
    @ParameterizedTest
    @ValueSource(strings = {"PATCH", "PUT"})
    void aRemoteThatCanNotBeUsedIsRefused(String method) {
        Reply reply =
                api.call(method, "/config", "{\"standby_cluster\": {\"hosts\": \"10.0.0.1\"}}");
        assertThat(reply.status()).isEqualTo(400);
        assertThat(reply.body()).contains("hosts=10.0.0.1", "nothing was changed");
        assertThat(api.node.asked).isEmpty();
        assertThat(api.call(method, "/config", "{\"standby_cluster\": null}").status())
                .isEqualTo(200);
    }

    @Test
    void aRemoteIsComparedBeforeAnythingIsWritten() {
        String change = "{\"standby_cluster\": {\"host\": \"10.0.0.1\"}}";
        api.node.remoteCheck = new NodeControl.RemoteCheck.AsksFirst("5 bytes would be lost");
        Reply asks = api.call("PATCH", "/config", change);
        assertThat(asks.status()).isEqualTo(428);
        assertThat(asks.body()).isEqualTo("5 bytes would be lost; nothing was changed");
        api.node.remoteCheck = new NodeControl.RemoteCheck.Impossible("it doesn't answer");
        assertThat(api.call("PUT", "/config", change).status()).isEqualTo(412);
        assertThat(api.node.asked).isEmpty();
        api.node.remoteCheck = new NodeControl.RemoteCheck.Fine();
        assertThat(api.call("PATCH", "/config", change).status()).isEqualTo(200);
    }

    @Test
    void aPatchThatChangesNothingIsNotWritten() {
        Reply reply = api.call("PATCH", "/config", "{\"ttl\": \"30\"}");
        assertThat(reply.body()).isEqualTo("{\"ttl\": 30}");
        assertThat(api.node.asked).containsExactly("wake");
    }

    @Test
    void aPatchThatLosesARaceIsMergedWithTheOtherWrite() {
        api.node.fasterWrite =
                Optional.of(
                        Nodes.withConfig(
                                Nodes.cluster(),
                                new DynamicConfig(Map.of("synchronous_mode", true), 68)));
        Reply reply = api.call("PATCH", "/config", "{\"pause\": true}");
        assertThat(reply.status()).isEqualTo(200);
        assertThat(api.node.asked)
                .endsWith(
                        Map.of("synchronous_mode", true, "pause", true),
                        OptionalLong.of(68),
                        "wake");
    }

    @Test
    void aPatchThatLosesEveryRaceIsA409Page() {
        api.node.writeOutcome = new WriteOutcome.Rejected("revision changed");
        Reply reply = api.call("PATCH", "/config", "{\"ttl\": 20}");
        assertThat(reply.status()).isEqualTo(409);
        assertThat(reply.header("content-type")).isEqualTo("text/html;charset=utf-8");
    }

    @Test
    void aPatchWithoutAnswerSaysThatItMayHaveHappened() {
        api.node.writeOutcome = new WriteOutcome.Unknown("time-out");
        Reply reply = api.call("PATCH", "/config", "{\"ttl\": 20}");
        assertThat(reply.status()).isEqualTo(503);
        assertThat(reply.body()).contains("may have been changed");
    }

    @Test
    void aPatchOfNothingIsA503Page() {
        api.node.store = Optional.of(Nodes.withoutConfig(Nodes.cluster()));
        assertThat(api.call("PATCH", "/config", "{\"ttl\": 20}").status()).isEqualTo(503);
        assertThat(api.call("PUT", "/config", "{\"ttl\": 20}").status()).isEqualTo(200);
    }

    @Test
    void aPutReplacesWithoutComparison() {
        Reply reply = api.call("PUT", "/config", "{\"loop_wait\": 5, \"x\": null}");
        assertThat(reply.body()).isEqualTo("{\"loop_wait\": 5, \"x\": null}");
        Map<String, Object> written = new LinkedHashMap<>();
        written.put("loop_wait", 5);
        written.put("x", null);
        assertThat(api.node.asked).containsExactly(written, OptionalLong.empty());
    }

    @Test
    void aPutOfTheSameTextIsNotWritten() {
        assertThat(api.call("PUT", "/config", "{\"ttl\": \"30\"}").status()).isEqualTo(200);
        assertThat(api.node.asked).isEmpty();
    }

    @Test
    void aPutThatFailsIsA502Page() {
        api.node.writeOutcome = new WriteOutcome.Rejected("no right");
        assertThat(api.call("PUT", "/config", "{\"ttl\": 20}").status()).isEqualTo(502);
    }

    @Test
    void aStoredConfigurationThatIsTooLargeCanOnlyBeReplaced() {
        var tooLarge = new DynamicConfig.TooLarge("it has 10,001 slots", true, false);
        var previous = new DynamicConfig(Map.of("ttl", 30), 55, Optional.of(tooLarge));
        api.node.store = Optional.of(Nodes.withConfig(Nodes.cluster(), previous));
        Reply patch = api.call("PATCH", "/config", "{\"pause\": true}");
        assertThat(patch.status()).isEqualTo(503);
        assertThat(patch.body()).contains("10,001 slots", "edit-config");
        assertThat(api.call("PUT", "/config", "{\"ttl\": 30}").status()).isEqualTo(200);
        assertThat(api.node.asked).containsExactly(Map.of("ttl", 30), OptionalLong.empty());
    }

    @Test
    void aPatchThatEtcdRefusesBlamesNoOtherClient() {
        api.node.writeOutcome = new WriteOutcome.Rejected("etcd at e:1 refused: no space", true);
        Reply reply = api.call("PATCH", "/config", "{\"ttl\": 20}");
        assertThat(reply.status()).isEqualTo(502);
        assertThat(reply.body()).contains("no space").doesNotContain("another client");
    }

    @Test
    void aPutThatEtcdAppliesLateSucceeds() {
        api.node.writeOutcome = new WriteOutcome.Unknown("time-out");
        api.node.lateWrite = view -> Nodes.withConfig(view, Map.of("ttl", 20));
        assertThat(api.call("PUT", "/config", "{\"ttl\": 20}").status()).isEqualTo(200);
    }

    @Test
    void aPutWithoutAnswerSaysThatItMayHaveHappened() {
        api.node.nanosPerRead = 7_000_000_000L;
        api.node.writeOutcome = new WriteOutcome.Unknown("time-out");
        Reply reply = api.call("PUT", "/config", "{\"ttl\": 20}");
        assertThat(reply.status()).isEqualTo(503);
        assertThat(reply.body()).contains("may have been changed");
    }

    /** The name of a promised leader stands in reasons and logs. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"name\": \"n1\\nERROR forged\"}",
                "{\"name\": \"n\\u001b[2J\"}",
                "{\"name\": \"n1\", \"api_url\": \"http://a\\r\\n/\"}",
                "{\"name\": \"n1\", \"conn_url\": \"\\u202e\"}"
            })
    void aFailsafeCallWithControlCharactersIsRefused(String body) {
        api.node.snapshot = Nodes.with(Nodes.standby(), Map.of("failsafe_mode", true));
        assertThat(api.call("POST", "/failsafe", body).status()).isEqualTo(400);
        assertThat(api.node.asked).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "{", "[]", "5", "\"x\"", "null", "{}", "{\"a\": 1} x", "\u0000\u0001"})
    void aBodyThatIsNoObjectIsA400Page(String body) {
        Reply reply = api.call("PATCH", "/config", body);
        assertThat(reply.status()).isIn(400, 411);
        assertThat(reply.body()).contains("Error code: ");
        assertThat(api.node.asked).isEmpty();
    }

    @Test
    void aRequiredBodyNeedsALength() {
        assertThat(api.raw("PATCH /config HTTP/1.1\r\nHost: x\r\n\r\n"))
                .startsWith("HTTP/1.1 411 Length Required");
    }

    /** Java's client sends the body only after "100 Continue"; others wait a second for it. */
    @Test
    void aClientThatAsksBeforeItSendsTheBodyIsAnswered() {
        HttpRequest request =
                HttpRequest.newBuilder(api.uri("/config"))
                        .timeout(Duration.ofSeconds(40))
                        .expectContinue(true)
                        .method("PATCH", BodyPublishers.ofString("{\"pause\": true}"))
                        .build();
        assertThat(api.send(request).status()).isEqualTo(200);
    }

    @Test
    void chunkedBodiesCount() {
        assertThat(
                        api.raw(
                                """
                                POST /restart HTTP/1.1
                                Host: x
                                Connection: close
                                Transfer-Encoding: chunked

                                12
                                {"role":"replica"}
                                0

                                """
                                        .replace("\n", "\r\n")))
                .startsWith("HTTP/1.1 200 OK");
        assertThat(api.node.asked)
                .containsExactly(
                        new ScheduledRestart.Conditions(
                                Optional.of("replica"),
                                Optional.empty(),
                                OptionalInt.empty(),
                                false,
                                WaitLimit.DEFAULT));
    }

    static Stream<Arguments> restartResults() {
        return Stream.of(
                argumentSet("done", new RestartResult.Restarted(), 200, "restarted successfully"),
                argumentSet(
                        "filtered",
                        new RestartResult.ConditionsNotMet(),
                        503,
                        "restart conditions are not satisfied"),
                argumentSet(
                        "busy",
                        new RestartResult.Busy("reinitialize"),
                        503,
                        "reinitialize already in progress"),
                argumentSet(
                        "starting",
                        new RestartResult.StillStarting(),
                        503,
                        "postgres is still starting"),
                argumentSet("failed", new RestartResult.Failed("no"), 503, "restart failed"));
    }

    @ParameterizedTest
    @MethodSource("restartResults")
    void aRestartWaitsForItsEnd(RestartResult result, int status, String text) {
        api.node.restartResult = Future.succeededFuture(result);
        Reply reply = api.call("POST", "/restart", null);
        assertThat(reply.status()).isEqualTo(status);
        assertThat(reply.body()).isEqualTo(text);
        assertThat(reply.header("content-type")).isEqualTo("text/html");
    }

    @Test
    void anUnexpectedFailureOfARestartIs400() {
        api.node.restartResult = Future.failedFuture(new IllegalStateException("secret"));
        Reply reply = api.call("POST", "/restart", "{}");
        assertThat(reply.status()).isEqualTo(400);
        assertThat(reply.body()).isEqualTo("restart failed");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "{'role': 'master'}; 400; PostgreSQL role should be either primary, standby_leader,"
                        + " or replica",
                "{'postgres_version': 'x'}; 400; Invalid PostgreSQL version: x",
                "{'postgres_version': 15}; 400; Invalid PostgreSQL version: 15",
                "{'postgres_version': '15'}; 400; Invalid PostgreSQL version format: X.Y or X.Y.Z is"
                        + " accepted: 15",
                "{'postgres_version': '9.6'}; 400; Invalid PostgreSQL version format: X.Y or X.Y.Z"
                        + " is accepted: 9.6",
                "{'timeout': 0}; 400; Timeout should be a positive number of seconds",
                "{'timeout': '-5s'}; 400; Timeout should be a positive number of seconds",
                "{'timeout': 'soon'}; 400; Timeout should be a positive number of seconds",
                "{'restart_now': 1}; 400; Unknown filter for the scheduled restart: restart_now",
                "{'x': 1, 'role': 'no'}; 400; Unknown filter for the scheduled restart: x",
                "{'role': 'no', 'x': 1}; 400; PostgreSQL role should be either primary,"
                        + " standby_leader, or replica",
                "{'schedule': '2030-01-01T00:00'}; 400; Timezone information is mandatory for the"
                        + " scheduled restart",
                "{'schedule': '2020-01-01T00:00Z'}; 422; Cannot schedule restart in the past",
                "{'schedule': 'tomorrow'}; 422; Unable to parse scheduled timestamp. It should be in"
                        + " an unambiguous format, e.g. ISO 8601",
                "{'schedule': ''}; 422; Unable to parse scheduled timestamp. It should be in an"
                        + " unambiguous format, e.g. ISO 8601",
                "{'schedule': null}; 422; Unable to parse scheduled timestamp. It should be in an"
                        + " unambiguous format, e.g. ISO 8601",
                "{'schedule': 7}; 422; Unable to parse scheduled timestamp. It should be in an"
                        + " unambiguous format, e.g. ISO 8601",
            })
    void badRestartsAreRefused(String body, int status, String text) {
        Reply reply = api.call("POST", "/restart", body.replace('\'', '"'));
        assertThat(reply.status()).isEqualTo(status);
        assertThat(reply.body()).isEqualTo(text);
        assertThat(api.node.asked).isEmpty();
    }

    @Test
    void conditionsAreHandedOn() {
        api.call(
                "POST",
                "/restart",
                "{\"role\": \"primary\", \"postgres_version\": \"15.4\", \"timeout\": \"2min\","
                        + "\"restart_pending\": true}");
        api.call(
                "POST",
                "/restart",
                "{\"restart_pending\": false, \"postgres_version\": \"9.6.3\"}");
        assertThat(api.node.asked)
                .containsExactly(
                        new ScheduledRestart.Conditions(
                                Optional.of("primary"),
                                Optional.of("15.4"),
                                OptionalInt.of(120),
                                true,
                                WaitLimit.DEFAULT),
                        new ScheduledRestart.Conditions(
                                Optional.empty(),
                                Optional.of("9.6.3"),
                                OptionalInt.empty(),
                                false,
                                WaitLimit.DEFAULT));
    }

    @Test
    void aRestartCanBeScheduledOnceAndDeleted() {
        String body = "{\"schedule\": \"2030-01-01 00:00+02\"}";
        Reply scheduled = api.call("POST", "/restart", body);
        assertThat(scheduled.status()).isEqualTo(202);
        assertThat(scheduled.body()).isEqualTo("Restart scheduled");
        assertThat(api.node.asked)
                .containsExactly(
                        new ScheduledRestart(
                                "2030-01-01T00:00:00+02:00",
                                Optional.of("2026-07-01 10:00:00.123456+00:00"),
                                ScheduledRestart.Conditions.NONE));
        assertThat(api.call("DELETE", "/restart", null).body())
                .isEqualTo("scheduled restart deleted");
        api.node.restartScheduled = Future.succeededFuture(false);
        Reply second = api.call("POST", "/restart", body);
        assertThat(second.status()).isEqualTo(409);
        assertThat(second.body()).isEqualTo("Another restart is already scheduled");
        Reply none = api.call("DELETE", "/restart", null);
        assertThat(none.status()).isEqualTo(404);
        assertThat(none.body()).isEqualTo("no restarts are scheduled");
    }

    @Test
    void aPausedClusterTakesNoScheduledRestart() {
        api.node.store = Optional.of(Nodes.withConfig(Nodes.cluster(), Map.of("pause", true)));
        Reply reply = api.call("POST", "/restart", "{\"schedule\": \"2030-01-01T00:00Z\"}");
        assertThat(reply.status()).isEqualTo(500);
        assertThat(reply.body()).isEqualTo("Can't schedule restart in the paused state");
        assertThat(api.call("POST", "/restart", "{}").status()).isEqualTo(200);
    }

    static Stream<Arguments> reinitializeResults() {
        return Stream.of(
                argumentSet(
                        "started", new ReinitializeResult.Started(), 200, "reinitialize started"),
                argumentSet(
                        "no leader",
                        new ReinitializeResult.NoLeader(),
                        503,
                        "Cluster has no leader, can not reinitialize"),
                argumentSet(
                        "leader",
                        new ReinitializeResult.IsLeader(),
                        503,
                        "I am the leader, can not reinitialize"),
                argumentSet(
                        "busy",
                        new ReinitializeResult.Busy("restart"),
                        503,
                        "restart already in progress"));
    }

    @ParameterizedTest
    @MethodSource("reinitializeResults")
    void reinitializeIsAnsweredBeforeTheWork(ReinitializeResult result, int status, String text) {
        api.node.reinitializeResult = result;
        Reply reply =
                api.call("POST", "/reinitialize", "{\"force\": \"yes\", \"from_leader\": false}");
        assertThat(reply.status()).isEqualTo(status);
        assertThat(reply.body()).isEqualTo(text);
        assertThat(api.node.asked).containsExactly("reinitialize force=true fromLeader=false");
    }

    @Test
    void anUnreadableReinitializeDoesNotStart() {
        assertThat(api.call("POST", "/reinitialize", "{").status()).isEqualTo(400);
        assertThat(api.node.asked).isEmpty();
        api.call("POST", "/reinitialize", null);
        assertThat(api.node.asked).containsExactly("reinitialize force=false fromLeader=false");
    }

    @Test
    void smallCommands() {
        assertThat(api.call("POST", "/reload", null))
                .extracting(Reply::status, Reply::body)
                .containsExactly(202, "reload scheduled");
        assertThat(api.node.asked).containsExactly("reload");
        assertThat(api.call("POST", "/sigterm", "{}"))
                .extracting(Reply::status, Reply::body)
                .containsExactly(202, "shutdown scheduled");
        assertThat(api.call("POST", "/citus", "{\"type\": \"before_demote\"}").body())
                .isEqualTo("OK");
        assertThat(api.call("POST", "/mpp", "{\"type\": \"x\"}").body()).isEqualTo("OK");
        assertThat(api.call("POST", "/mpp", null).status()).isIn(400, 411);
    }

    @Test
    void failsafeIsRefusedWhileTheModeIsOff() {
        assertThat(api.call("POST", "/failsafe", "{").status()).isEqualTo(502);
    }

    @Test
    void failsafeIsAcceptedWithTheOwnPosition() {
        api.node.snapshot = Nodes.with(Nodes.standby(), Map.of("failsafe_mode", true));
        api.node.failsafeAnswer =
                new FailsafeAnswer.Accepted(Optional.of(new Lsn(4711)), Duration.ofSeconds(30));
        Reply reply =
                api.call(
                        "POST",
                        "/failsafe",
                        "{\"name\": \"n1\", \"conn_url\": \"c\", \"api_url\": \"a\", \"slots\": {\"n2\": 12}}");
        assertThat(reply.status()).isEqualTo(200);
        assertThat(reply.body()).isEqualTo("Accepted");
        assertThat(reply.header("lsn")).isEqualTo("4711");
        assertThat(api.node.asked)
                .containsExactly(
                        new FailsafeCall(
                                Nodes.N1,
                                "c",
                                "a",
                                Optional.of(new TreeMap<>(Map.of("n2", new Lsn(12))))));
        api.node.failsafeAnswer = new FailsafeAnswer.RunningAsLeader();
        Reply refused = api.call("POST", "/failsafe", "{\"name\": \"n1\"}");
        assertThat(refused.status()).isEqualTo(500);
        assertThat(refused.body()).isEqualTo("Running as a leader");
        assertThat(api.call("POST", "/failsafe", "{\"name\": \"a/b\"}").status()).isEqualTo(400);
        assertThat(
                        api.call("POST", "/failsafe", "{\"name\": \"n1\", \"slots\": {\"a\":-1}}")
                                .status())
                .isEqualTo(400);
    }
}
