package io.kumki.agent.lease;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LeaseFileTest {

    private static final String BOOT = "8bf54f4c-e8a0-4b0e-9a3e-5f4b8d5f7d11";

    @TempDir private Path directory;

    @Test
    void theNextAgentOfThisBootReadsThem() {
        new LeaseFile(directory, BOOT).write(List.of(7587890123456789012L, 7L));

        assertThat(new LeaseFile(directory, BOOT).read()).containsExactly(7587890123456789012L, 7L);
    }

    /** A runtime directory on a disk is copied with the machine. */
    @Test
    void anotherMachineOrBootHasNone() {
        new LeaseFile(directory, BOOT).write(List.of(7L));

        assertThat(new LeaseFile(directory, "another").read()).isEmpty();
    }

    @Test
    void whatCannotBeReadIsNone() throws IOException {
        LeaseFile file = new LeaseFile(directory, BOOT);
        assertThat(file.read()).isEmpty();
        for (String text : List.of("", BOOT, BOOT + "\nnonsense\n", "nonsense")) {
            Files.writeString(directory.resolve("leases"), text);
            assertThat(file.read()).isEmpty();
        }
    }
}
