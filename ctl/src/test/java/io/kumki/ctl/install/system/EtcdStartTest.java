package io.kumki.ctl.install.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.ctl.install.system.EtcdStart.Server;
import io.kumki.ctl.setup.Layout;
import io.kumki.ctl.setup.Machine;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class EtcdStartTest {

    private static final Layout FIRST =
            Layout.founding(
                    List.of(machine(1), machine(2), machine(3)),
                    Optional.empty(),
                    List.of(),
                    List.of());
    private static final Layout REPLACED = FIRST.replacing("pg-3", machine(4));
    private static final List<String> AFTERWARDS = EtcdStart.founding(REPLACED).servers();
    private static final List<Server> FOUNDERS = List.of(started(1), started(2), started(3));

    @Test
    void theLastFounderChangesNothing() {
        assertThat(plan(FIRST, 3, List.of(started(1), started(2), unstarted(3, "pg-3")), "12"))
                .isEqualTo(EtcdStart.founding(FIRST));
    }

    @Test
    void aReplacementRemovesTheDeadServer() {
        assertThat(plan(REPLACED, 4, FOUNDERS, "12"))
                .isEqualTo(new EtcdStart(AFTERWARDS, true, Optional.of(started(3)), true));
    }

    @Test
    void anInterruptedReplacementContinues() {
        assertThat(plan(REPLACED, 4, List.of(started(1), started(2)), "12"))
                .isEqualTo(new EtcdStart(AFTERWARDS, true, Optional.empty(), true));
        assertThat(plan(REPLACED, 4, List.of(started(1), started(2), unstarted(4, "")), "12"))
                .isEqualTo(new EtcdStart(AFTERWARDS, true, Optional.empty(), false));
    }

    @Test
    void aMachineThatLostItsDiskReplacesItsOwnServer() {
        assertThat(plan(FIRST, 3, FOUNDERS, "12").removes()).contains(started(3));
    }

    @Test
    void aRunningServerIsNeverRemoved() {
        assertThatThrownBy(() -> plan(REPLACED, 4, FOUNDERS, "123"))
                .hasMessageContaining("pg-3 still runs");
    }

    @Test
    void theOtherServersMustBeHealthy() {
        assertThatThrownBy(() -> plan(REPLACED, 4, FOUNDERS, "1"))
                .hasMessageContaining("all others are healthy");
    }

    @Test
    void anOutdatedBundleDoesNotRemoveItsSuccessor() {
        assertThatThrownBy(() -> plan(FIRST, 3, List.of(started(1), started(2), started(4)), "12"))
                .hasMessageContaining("newest bundle");
    }

    @Test
    void aWitnessTakesOverOnlyAServerThatHasStopped() {
        Layout layout = FIRST.addingWitness(machine(4));

        assertThat(plan(layout, 4, FOUNDERS, "12"))
                .isEqualTo(new EtcdStart(AFTERWARDS, true, Optional.of(started(3)), true));
        assertThatThrownBy(() -> plan(layout, 4, FOUNDERS, "123"))
                .hasMessageEndingWith("disable --now etcd");
    }

    @Test
    void onlyTheSecondServerBeginsAsALearner() {
        Layout layout =
                Layout.founding(
                                List.of(machine(1), machine(2)),
                                Optional.empty(),
                                List.of(),
                                List.of())
                        .addingWitness(machine(4));

        assertThat(plan(layout, 4, List.of(started(1)), "1").learns()).isTrue();
        assertThat(plan(layout, 2, List.of(started(1), started(4)), "14").learns()).isFalse();
        assertThatThrownBy(() -> plan(layout, 4, List.of(started(1), started(4)), "1"))
                .hasMessageContaining("all others are healthy");
    }

    private static EtcdStart plan(Layout layout, int self, List<Server> listed, String healthyIds) {
        return EtcdStart.beside(
                listed,
                layout,
                layout.machine("pg-" + self),
                server -> healthyIds.contains(server.id()));
    }

    private static Machine machine(int number) {
        return Machine.parse("pg-" + number + "=10.0.0." + number);
    }

    private static Server started(int number) {
        return new Server(
                "" + number,
                "pg-" + number,
                machine(number).peerUrl(),
                Optional.of(machine(number).etcdUrl()));
    }

    private static Server unstarted(int number, String name) {
        return new Server("" + number, name, machine(number).peerUrl(), Optional.empty());
    }
}
