package io.kumki.restapi.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kumki.restapi.NodeControl;
import io.kumki.restapi.Nodes;
import io.kumki.restapi.RestConfig;
import io.vertx.core.Promise;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class AuditLogTest {
    private static final String LOGIN = "Basic dXNlcjpwYXNz";
    private static final RestConfig CONFIG =
            RestConfig.of("127.0.0.1", 0)
                    .withAuthentication(Optional.of(new RestConfig.Credentials("user", "pass")));

    @AutoClose private final AuditLines lines = new AuditLines();
    @AutoClose private final Api api = Api.start(CONFIG);

    @Test
    void aChangeNamesItsKeysButNoValues() {
        send(
                "PATCH",
                "/config/secret?secret",
                """
                {"pause": true, "file": "secret", "postgresql": {"parameters": {"archive_command": "secret"}}}\
                """);

        assertThat(lines.all)
                .singleElement()
                .asString()
                .contains(
                        "client=127.0.0.1",
                        "user=user",
                        "action=PATCH /config",
                        "result=200",
                        "pause:true",
                        "postgresql.parameters.archive_command")
                .doesNotContain("secret");
    }

    @Test
    void aClientsTextForgesNoLineAndNoField() {
        send(
                "POST",
                "/switchover",
                "{\"candidate\": \"n2\\n, result=200\", \"\\u2028)" + "x".repeat(5000) + "\": 1}");

        assertThat(lines.all)
                .singleElement()
                .asString()
                .contains("result=400", "candidate:n2???result?200")
                .matches("[ -~]{1,300}");
    }

    @Test
    void eachRefusalGetsOneLine() {
        api.call("POST", "/reload", null);
        api.call("POST", "/reload", null, "Origin", "http://other.example");
        send("PUT", "/config", "secret");
        send("PUT", "/config", "x".repeat(2 << 20));
        api.node.store = Optional.empty();
        send("PUT", "/config", "{\"ttl\": 40}");

        assertThat(lines.all)
                .map(line -> line.replaceAll(".*result=(\\d+).*", "$1"))
                .containsExactly("401", "403", "400", "413", "503");
    }

    @Test
    void aFloodIsCountedAndHidesNothingElse() {
        for (int i = 0; i < 25; i++) {
            api.call("POST", "/reload", null);
            send("POST", "/reload", "");
        }
        send("PUT", "/config", "{}");
        api.server.close().await();

        assertThat(lines.all).filteredOn(line -> line.contains("result=202")).hasSize(25);
        assertThat(lines.all)
                .hasSize(25 + 10 + 2)
                .anyMatch(line -> line.contains("result=400"))
                .last()
                .asString()
                .contains("result=401", "count=15");
    }

    @Test
    void workThatOutlastsItsClientIsLoggedWithItsResult() throws IOException {
        Promise<NodeControl.RestartResult> result = Promise.promise();
        api.node.restartResult = result.future();
        try (Socket _ = restartWithLength(2)) {
            await().until(() -> !api.node.asked.isEmpty());
        }
        await().until(() -> api.meter.connections() == 0);
        result.complete(new NodeControl.RestartResult.Restarted());

        await().untilAsserted(() ->
                assertThat(lines.all)
                        .singleElement()
                        .asString()
                        .contains("POST /restart", "result=200"));
    }

    @Test
    void workThatOutlastsTheApiIsLogged() throws IOException {
        api.node.restartResult = Promise.<NodeControl.RestartResult>promise().future();
        try (Socket _ = restartWithLength(2)) {
            await().until(() -> !api.node.asked.isEmpty());
            api.server.close().await();
        }

        assertThat(lines.all).singleElement().asString().contains("result=unknown");
    }

    @Test
    void anAbandonedRequestIsLogged() throws IOException {
        restartWithLength(100).close();

        await().untilAsserted(() ->
                assertThat(lines.all)
                        .singleElement()
                        .asString()
                        .containsPattern("result=(400|disconnected)"));
    }

    @Test
    void readsAndTheLeadersFailsafeCallsAreNotLogged() {
        api.node.snapshot = Nodes.with(Nodes.standby(), Map.of("failsafe_mode", true));
        api.node.failsafeAnswer =
                new NodeControl.FailsafeAnswer.Accepted(Optional.empty(), Duration.ofSeconds(30));
        api.get("/config");
        api.get("/facts");
        send("POST", "/failsafe", "{\"name\": \"n1\"}");

        assertThat(lines.all).isEmpty();
    }

    private void send(String method, String path, String body) {
        api.call(method, path, body, "Authorization", LOGIN);
    }

    private Socket restartWithLength(int length) throws IOException {
        Socket socket = new Socket(InetAddress.ofLiteral("127.0.0.1"), api.server.port());
        socket.getOutputStream()
                .write(
                        "POST /restart HTTP/1.1\r\nAuthorization: %s\r\nContent-Length: %d\r\n\r\n{}"
                                .formatted(LOGIN, length)
                                .getBytes(StandardCharsets.US_ASCII));
        return socket;
    }
}
