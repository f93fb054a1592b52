package io.kumki.agent.postgres;

import static io.kumki.agent.postgres.ServerFixture.expectDone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.process.ShutdownListener;
import io.kumki.agent.postgres.process.StopMode;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.ha.model.LocalServer.Postmaster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two containers share the process table, and each has its own volume at the same path. */
class SamePathIT {

    @Test
    void theServerOfAnotherContainerIsLeftAlone(@TempDir Path home) throws Exception {
        assumeTrue(inContainer("true").waitFor() == 0, "needs user namespaces");
        try (ServerFixture ours = new ServerFixture(home, "ours").bootstrapped();
                ServerFixture theirs = new ServerFixture(home, "theirs")) {
            expectDone(ours.server.stop(StopMode.FAST, Optional.empty(), ShutdownListener.NONE));
            ours.copyTo(theirs);
            Process other =
                    inContainer(
                            "sh",
                            "-c",
                            "mount --bind \"$1\" \"$2\" && exec \"$3\" -D \"$2\" -p \"$4\"",
                            "sh",
                            theirs.dataDir().toString(),
                            ours.dataDir().toString(),
                            new PgPrograms(ours.config::files).path("postgres"),
                            Integer.toString(theirs.port));
            try (ServerFixture newAgent = ours.anotherAgent()) {
                ours.observeUntil(_ ->
                        PostmasterPid.read(theirs.dataDir())
                                .filter(PostmasterPid::accepting)
                                .isPresent());

                assertThat(newAgent.observe().postmaster()).isEqualTo(Postmaster.STOPPED);
                expectDone(
                        newAgent.server.stop(
                                StopMode.IMMEDIATE, Optional.empty(), ShutdownListener.NONE));

                assertThat(other.isAlive()).isTrue();
            } finally {
                other.destroy();
                other.waitFor();
            }
        }
    }

    private static Process inContainer(String... command) throws IOException {
        List<String> all =
                new ArrayList<>(List.of("unshare", "--mount", "--map-current-user", "--keep-caps"));
        all.addAll(List.of(command));
        return new ProcessBuilder(all)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
    }
}
