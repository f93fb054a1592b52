package io.kumki.agent.cluster;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** A German locale in a temporary directory, so that the tests don't need one on the machine. */
final class GermanLocale {
    static final String NAME = "de_DE.UTF-8";

    private GermanLocale() {}

    /** Compiles the locale unless it exists, and returns the variables that select it. */
    static Map<String, String> in(Path directory) {
        Path locale = directory.resolve(NAME);
        if (!Files.exists(locale)) {
            Tools.Result made =
                    Tools.run(
                            Duration.ofMinutes(2),
                            List.of("localedef", "-i", "de_DE", "-f", "UTF-8", locale.toString()));
            if (made.exitCode() != 0) {
                throw new IllegalStateException(
                        "localedef failed; install the package locales: " + made.output());
            }
        }
        return Map.of("LOCPATH", directory.toString(), "LC_ALL", NAME, "LANGUAGE", "");
    }

    /** Minimal systems install packages without their translations. */
    static boolean translatesPostgres() {
        return Files.exists(Path.of("/usr/share/locale/de/LC_MESSAGES/postgres-15.mo"));
    }
}
