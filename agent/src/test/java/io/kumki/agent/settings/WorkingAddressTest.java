package io.kumki.agent.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.PostgresConfig.Listen;
import io.kumki.config.HostPort;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WorkingAddressTest {

    @ParameterizedTest
    @CsvSource({
        // listen and connect_address before, both after the reload, and what is published
        "a:5432, a:5432, a:5433, a:5433, a:5432",
        "a:5432, a:5432, b:5432, b:5432, a:5432",
        "a:5432, a:5432, *:5432, b:5432, a:5432",
        "*:5432, nat:6000, *:5433, nat:6001, nat:6000",
        "0.0.0.0:5432, a:5432, *:5432, [fd00::1]:5432, a:5432",
        "a:5432, a:5432, a:5432, nat:6000, nat:6000",
        "*:5432, a:5432, b:5432, b:5432, b:5432",
        "[fd00::1]:5432, a:5432, [FD00:0::1]:5432, b:5432, b:5432"
    })
    void aNewAddressWaitsOnlyIfItNeedsTheRestart(
            String listen, String connect, String newListen, String newConnect, String meanwhile) {
        WorkingAddress address = new WorkingAddress(listen(listen, connect));
        start(address, listen);

        address.configure(listen(newListen, newConnect));
        assertThat(published(address)).isEqualTo(meanwhile);

        start(address, newListen);
        assertThat(published(address)).isEqualTo(newConnect);
    }

    @ParameterizedTest
    @CsvSource({
        // the running server's listen, the configured listen and connect_address, and the result
        "a:5432, a:5433, a:5433, a:5432",
        "a:5432, b:5432, b:5432, a:5432",
        "a:5432, *:5433, name:5433, name:5432",
        "*:5432, *:5433, nat:6000, nat:6000",
        "localhost:5432, b:5432, b:5432, b:5432"
    })
    void aLaterAgentDerivesTheAddressFromTheServer(
            String running, String listen, String connect, String expected) {
        WorkingAddress address = new WorkingAddress(listen(listen, connect));
        start(address, running);

        assertThat(published(address)).isEqualTo(expected);
    }

    @Test
    void thePreviousAgentsKeyCountsOnlyWhileTheRestartIsPending() {
        WorkingAddress pending = new WorkingAddress(listen("*:5433", "nat:6001"));
        WorkingAddress restarted = new WorkingAddress(listen("*:5433", "nat:6001"));
        start(pending, "*:5432");
        start(restarted, "*:5433");

        pending.inherit(new HostPort("nat", 6000));
        restarted.inherit(new HostPort("nat", 6000));

        assertThat(published(pending)).isEqualTo("nat:6000");
        assertThat(pending.inForce().port()).isEqualTo(5432);
        assertThat(published(restarted)).isEqualTo("nat:6001");
    }

    @Test
    void aStartThatFallsBackToTheOldListenKeepsTheOldAddress() {
        WorkingAddress address = new WorkingAddress(listen("*:5432", "nat:6000"));
        start(address, "*:5432");
        address.configure(listen("*:5433", "nat:6001"));

        start(address, "*:5432");

        assertThat(published(address)).isEqualTo("nat:6000");
    }

    private static void start(WorkingAddress address, String listen) {
        HostPort at = HostPort.parse(listen).orElseThrow();
        address.started(Optional.of(at.host()), at.port());
    }

    private static String published(WorkingAddress address) {
        Listen listen = address.inForce();
        return new HostPort(listen.connectHost(), listen.connectPort()).toString();
    }

    private static Listen listen(String listen, String connect) {
        HostPort at = HostPort.parse(listen).orElseThrow();
        HostPort to = HostPort.parse(connect).orElseThrow();
        return new Listen(at.host(), at.port(), to.host(), to.port(), Optional.empty(), "postgres");
    }
}
