package io.kumki.ctl.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.ctl.console.AbortedException;
import io.kumki.ctl.install.machine.InstalledFiles;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ArrivalTest {

    @Test
    void aRenewalFailsUnlessAServiceIsStillStarting() {

        assertThat(Arrival.renewalResult(Optional.of("the service etcd is starting"), true))
                .startsWith("Not in use yet");
        assertThatThrownBy(() ->
                        Arrival.renewalResult(
                                Optional.of("the agent shows another certificate"), false))
                .hasMessageContaining("another certificate");
    }

    @Test
    void anInterruptedWaitStaysPending(@TempDir Path root) throws Exception {
        InstalledFiles files = new InstalledFiles(root);
        InstalledFiles.Pending arrival = InstalledFiles.Pending.arrival;
        Runnable interrupted =
                () -> {
                    throw new AbortedException();
                };
        files.note(arrival);

        assertThatThrownBy(() -> files.finish(arrival, interrupted))
                .isInstanceOf(AbortedException.class);

        assertThat(files.finish(arrival, () -> {})).isTrue();
        assertThat(files.finish(arrival, interrupted)).isFalse();
    }
}
