package io.kumki.image;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The first step of README's commands on a slim Debian, which has no directories for manuals. */
@Tag("manual")
class SlimDebianIT {

    @Test
    void theInstallerLeavesAWorkingJdk() throws IOException {
        Docker.assumeEngine();

        String output =
                Programs.output(
                        Duration.ofMinutes(5),
                        Map.of(),
                        List.of(
                                "docker",
                                "run",
                                "--rm",
                                "--label=" + Docker.RUN_LABEL + "=" + Docker.RUN,
                                "--volume=" + Path.of("..").toRealPath() + ":/src:ro",
                                Docker.BASE,
                                "sh",
                                "-c",
                                "/src/tools/deps/install build && javac -version"));

        assertThat(output).contains("javac 25");
    }
}
