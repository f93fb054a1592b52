package io.kumki.agent.features.image;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.postgres.bootstrap.Bootstrapper;
import io.kumki.agent.postgres.rejoin.data.UnfinishedMarker;
import io.kumki.agent.postgres.rejoin.data.WorkPlace;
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

    @Test
    void anInterruptedFirstStartIsRefusedIfItsMarkerIsLost() throws Exception {
        Membership single = new Membership(data, state);
        UnfinishedMarker.beginBootstrap(data, WorkPlace.of(data));
        create("PG_VERSION", "postgresql.base.conf", Bootstrapper.INCOMPLETE);
        single.startAsSingle();
        UnfinishedMarker.end(data);

        assertThatThrownBy(single::startAsSingle).hasMessageContaining("was interrupted");
        assertThatThrownBy(() -> single.startAsMember("shop"))
                .hasMessageContaining("was interrupted");

        Files.delete(data.resolve(Bootstrapper.INCOMPLETE));
        single.startAsSingle();
    }

    @Test
    void aStandbyFromABackupOfTheFirstStartIsNotRefused() throws Exception {
        Membership member = new Membership(data, state);
        create("PG_VERSION", "standby.signal", Bootstrapper.INCOMPLETE);

        member.startAsMember("shop");
        member.forgetFirstStart();

        assertThat(data.resolve(Bootstrapper.INCOMPLETE)).doesNotExist();
    }

    private void create(String... names) throws IOException {
        for (String name : names) {
            Files.writeString(data.resolve(name), "");
        }
    }
}
