package io.kumki.agent.cluster;

import java.nio.file.Path;
import java.util.List;
import java.util.Objects;

/**
 * The programs under test, as users get them: with their launchers, options and class archives.
 * {@code tools/test/run-tests} builds them and names a copy that every user can read. There is no
 * default, because an old build would be tested without notice.
 */
final class Distribution {

    private Distribution() {}

    /** The agent's command, without arguments. */
    static List<String> kumki(String... javaOptions) {
        return launcher(home(), "kumki", javaOptions);
    }

    /** The command of {@code kumkictl}, without arguments. */
    static List<String> kumkictl() {
        return launcher(home(), "kumkictl");
    }

    /** A program of any distribution, such as an earlier release. */
    static List<String> launcher(Path home, String program, String... javaOptions) {
        return List.of(
                "env",
                "JAVA_HOME=" + System.getProperty("java.home"),
                "KUMKI_JAVA_OPTS="
                        + String.join(" ", javaOptions)
                        + " "
                        + System.getProperty("kumki.it.java-options", ""),
                home.resolve("bin").resolve(program).toString());
    }

    static Path home() {
        return Path.of(
                Objects.requireNonNull(
                        System.getProperty("kumki.it.distribution"),
                        "run this test with: make test-all ONLY=integration TEST=NAME. For Maven, run make build, and add"
                                + " -Dkumki.it.distribution=$PWD/target/kumki"));
    }
}
