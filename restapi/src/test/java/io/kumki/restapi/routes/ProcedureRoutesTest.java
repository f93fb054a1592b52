package io.kumki.restapi.routes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ProcedureState;
import io.kumki.dcs.json.ProcedureJson;
import io.kumki.restapi.server.Api;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A procedure through the REST API: check, start, cancel. */
@Timeout(60)
class ProcedureRoutesTest {
    private static final String UPGRADE = "{\"kind\": \"upgrade\", \"to\": 18, \"reserve\": \"\"}";
    private static final String START = "{\"start\": " + Api.NOW.toEpochMilli() + "}";

    @Test
    void itStartsOnlyAfterAllMembersHaveCheckedIt() {
        try (Api api = Api.start()) {
            assertThat(api.call("POST", "/procedure", UPGRADE).body())
                    .contains("CHECKING", "There is no reserve");
            assertThat(api.call("PATCH", "/procedure", START).body()).contains("no answer from");
            report(api, false);
            assertThat(api.call("PATCH", "/procedure", START).body()).contains("not all members");
            report(api, true);
            assertThat(api.call("PATCH", "/procedure", START).status()).isEqualTo(202);
            assertThat(api.get("/cluster").body()).contains("The major upgrade is in progress");
            assertThat(api.call("POST", "/procedure", UPGRADE).body())
                    .contains("only one procedure");
            assertThat(api.call("DELETE", "/procedure", null).status()).isEqualTo(202);
            ProcedureState stored = api.node.store.orElseThrow().procedures();
            assertThat(stored.run().orElseThrow().phase()).isEqualTo(ProcedureRun.Phase.FAILED);
            assertThat(ProcedureJson.read(api.get("/procedure").body(), 0).value())
                    .isEqualTo(stored);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    {"kind": "upgrades"}                           | 400 | upgrade-undo
                    {"kind": "upgrade", "to": "18.1"}              | 409 | must be a major version
                    {"kind": "upgrade", "to": 18, "reserv": "n2"}  | 409 | no argument
                    {"kind": "upgrade", "to": 18, "reserve": "n1"} | 409 | be the reserve
                    {"kind": "upgrade-undo"}                       | 409 | no unconfirmed upgrade
                    """)
    void aWrongRequestWritesNothing(String body, int status, String text) {
        try (Api api = Api.start()) {
            Api.Reply reply = api.call("POST", "/procedure", body);
            assertThat(reply.body()).contains(text);
            assertThat(reply.status()).isEqualTo(status);
            assertThat(api.get("/procedure").body()).isEqualTo("{}");
        }
    }

    @Test
    void aRestoreIsCheckedFirstToo() {
        try (Api api = Api.start()) {
            assertThat(api.call("POST", "/restore", "{\"to\": \"yesterday\"}").status())
                    .isEqualTo(400);
            assertThat(api.call("POST", "/restore", "{\"to\": \"undo\"}").body())
                    .contains("no restore that can be undone");
            assertThat(
                            api.call("POST", "/restore", "{\"to\": \"2026-06-01T02:00:00+02:00\"}")
                                    .status())
                    .isEqualTo(202);
            assertThat(api.get("/restore").body()).contains("CHECKING", "2026-06-01T00:00:00Z");
            assertThat(api.call("PATCH", "/restore", START).body()).contains("no answer from");
            assertThat(api.call("PATCH", "/restore", "{\"confirm\": true}").body())
                    .contains("no finished restore");
            assertThat(api.call("DELETE", "/restore", null).body()).contains("nothing to cancel");
            assertThat(api.get("/restorepoints").body()).contains("1970-01-01T00:00:00Z");
            assertThat(api.call("POST", "/restorepoints", null).status()).isEqualTo(409);
        }
    }

    private static void report(Api api, boolean ok) {
        ClusterView view = api.node.store.orElseThrow();
        ProcedureRun run = view.procedures().run().orElseThrow();
        for (MemberName name : view.members().keySet()) {
            run = run.withReport(name, ok, "");
        }
        api.node.store = Optional.of(view.withProcedures(view.procedures().with(run)));
    }
}
