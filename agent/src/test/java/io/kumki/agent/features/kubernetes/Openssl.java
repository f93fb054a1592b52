package io.kumki.agent.features.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;

/** Runs openssl in a directory. */
record Openssl(Path directory) {

    /** Returns the output, and fails unless the exit code is 0. */
    String run(String words) throws IOException, InterruptedException {
        Process openssl =
                new ProcessBuilder(("openssl " + words).split(" ", -1))
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .start();
        String output = new String(openssl.getInputStream().readAllBytes(), UTF_8);
        assertThat(openssl.waitFor()).as("%s: %s", words, output).isZero();
        return output;
    }
}
