package io.kumki.agent.image;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MembershipTest {

    @TempDir Path data;
    @TempDir Path state;

    @ParameterizedTest
    @ValueSource(strings = {"patroni.dynamic.json", "postgresql.base.conf", "standby.signal"})
    void aMembersDataNeverStartsAlone(String trace) throws IOException {
        create("PG_VERSION", trace);
        assertThatThrownBy(new Membership(data, state)::startAsSingle)
                .hasMessageContaining("second primary");
    }

    @Test
    void aMemberWithoutDataDoesNotCreateADatabase() throws Exception {
        new Membership(data, state).startAsMember("shop");
        assertThatThrownBy(new Membership(data, state)::startAsSingle)
                .hasMessageContaining("delete the file");
    }

    /**
     * With a mount on the data directory alone, each container has a state directory of its own.
     */
    @Test
    void aSingleServerStartsUntilItJoinsACluster(@TempDir Path otherState) throws Exception {
        Membership single = new Membership(data, state);
        create("PG_VERSION");
        single.startAsSingle();
        create("patroni.dynamic.json");
        single.startAsSingle();

        new Membership(data, otherState).startAsMember("shop");

        assertThatThrownBy(single::startAsSingle).hasMessageContaining("create the file");
    }

    @Test
    void aForgottenScopeDoesNotMakeASecondCluster() throws Exception {
        Membership member = new Membership(data, state);
        member.startAsMember("shop");
        assertThatThrownBy(() -> member.startAsMember("postgres-cluster"))
                .hasMessageContaining("KUMKI_SCOPE=shop");
    }

    private void create(String... names) throws IOException {
        for (String name : names) {
            Files.writeString(data.resolve(name), "");
        }
    }
}
