package io.kumki.ctl.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ctl.CommandLineUnderTest;
import io.kumki.ctl.CommandLineUnderTest.Result;
import io.kumki.ctl.FakeApi;
import io.kumki.ctl.FakeStore;
import io.kumki.ctl.Views;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.json.Recipient;
import java.io.IOException;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A command for one member never acts on another. */
class WrongMemberTest {

    private final FakeStore store = new FakeStore();
    private final FakeApi api = new FakeApi().answers("POST /reload", 202, "");
    private final CommandLineUnderTest kumkictl = new CommandLineUnderTest((_, _, _, _) -> store);

    WrongMemberTest() throws IOException {}

    @BeforeEach
    void aClusterOfTwo() {
        store.set(Views.batman().api(api.url()).build());
    }

    @AfterEach
    void stop() {
        api.close();
    }

    private Result reload() {
        return kumkictl.run("reload", "batman", "postgresql1", "--force");
    }

    @Test
    void a_request_names_its_member_and_its_cluster() {
        assertThat(reload().exitCode()).isZero();
        assertThat(api.asked())
                .extracting(FakeApi.Asked::recipient)
                .containsExactly(
                        Recipient.of(Optional.of("batman"), new MemberName("postgresql1")));
    }

    @ParameterizedTest
    @CsvSource({"batman, postgresql0", "robin, postgresql1"})
    void an_agent_that_shows_another_name_gets_no_change(String scope, String name) {
        api.answers(
                "GET /health",
                200,
                "{\"patroni\": {\"scope\": \"%s\", \"name\": \"%s\"}}".formatted(scope, name));

        Result result = reload();

        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(result.out()).contains("belongs to member " + name + " of cluster " + scope);
        assertThat(api.changes()).isEmpty();
    }

    @Test
    void a_member_that_shares_its_rest_address_gets_no_request() {
        String url = api.url() + "/patroni";
        store.set(Views.batman().api("postgresql0", url).api("postgresql1", url).build());

        Result result = reload();

        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(result.err())
                .contains("postgresql0 and postgresql1 have the same restapi.connect_address");
        assertThat(api.requests()).isEmpty();
    }

    @Test
    void a_shared_server_address_is_given_only_for_the_leader() {
        store.set(Views.batman().standby("clone", 5432).build());

        assertThat(kumkictl.run("dsn", "batman", "-m", "clone").err())
                .contains("clone and postgresql0 have the same postgresql.connect_address");
        assertThat(kumkictl.run("dsn", "batman").out()).isEqualTo("host=127.0.0.1 port=5432\n");
    }
}
