package io.kumki.image;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * README's demo in a slim container. It has no directories for manuals, and root can't inspect
 * other users' processes there.
 */
@Tag("manual")
class SlimDebianIT {

    private static final String DEMO =
            """
            cd /src
            cp -r --parents tools packaging target/kumki /root
            /root/tools/deps/install demo
            /root/tools/demo --check
            """;

    @Test
    void theDemoInstallsItsProgramsAndFailsOver() throws IOException {
        Docker.assumeEngine();

        String output =
                Programs.output(
                        Duration.ofMinutes(10),
                        Map.of(),
                        List.of(
                                "docker",
                                "run",
                                "--rm",
                                "--init",
                                "--label=" + Docker.RUN_LABEL + "=" + Docker.RUN,
                                "--volume=" + Path.of("..").toRealPath() + ":/src:ro",
                                Docker.BASE,
                                "sh",
                                "-ec",
                                DEMO));

        assertThat(output).contains("check passed");
    }
}
