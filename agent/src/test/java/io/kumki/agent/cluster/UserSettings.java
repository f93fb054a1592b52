package io.kumki.agent.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What users set and the agent must work with. Test classes take turns, so that each run covers all
 * of them without more tests; a failure names those of its cluster ({@link TestCluster#describe}).
 */
enum UserSettings {
    /** Only a superuser may set its parameters, and the tests' rewind role is none. */
    STATISTICS("shared_preload_libraries: pg_stat_statements", "CascadeIT CallbacksIT"),
    /** A hot standby refuses every query of such a session. */
    SERIALIZABLE("default_transaction_isolation: serializable", "CascadeIT CallbacksIT WatchdogIT"),
    READ_ONLY("default_transaction_read_only: 'on'", "TagsIT CallbacksIT DashboardIT"),
    LOGICAL("wal_level: logical", "TagsIT FailsafeIT"),
    /** German, where the machine has it; elsewhere as always. */
    LANGUAGE(german().map(locale -> "lc_messages: " + locale).orElse(""), "CascadeIT"),
    /** The data directory is a link to where the data lie. */
    LINKED_DATA("", "CascadeIT DashboardIT"),
    /** {@code pg_wal} is a link to a directory outside the data directory. */
    SEPARATE_WAL("", "CallbacksIT DashboardIT"),
    /** {@code pg_hba.conf} admits only the cluster's roles, and only to one database. */
    STRICT_HBA("", "CallbacksIT FailsafeIT");

    /** The tests' own sessions read on standbys and write on primaries whatever the users set. */
    static final String JDBC_OPTIONS =
            "&options=-c%20default_transaction_isolation=read%5C%20committed"
                    + "%20-c%20default_transaction_read_only=off";

    private final String parameter;
    private final String tests;

    /**
     * @param tests the classes whose clusters have it, separated by spaces
     */
    UserSettings(String parameter, String tests) {
        this.parameter = parameter;
        this.tests = tests;
    }

    /** Those of the test class that calls. */
    static Set<UserSettings> ofCallingTest() {
        Optional<String> test =
                StackWalker.getInstance()
                        .walk(frames ->
                                frames.map(StackWalker.StackFrame::getClassName)
                                        .map(name -> name.substring(name.lastIndexOf('.') + 1))
                                        .filter(name -> name.endsWith("IT"))
                                        .findFirst());
        return Arrays.stream(values())
                .filter(setting -> test.filter(setting::appliesTo).isPresent())
                .collect(Collectors.toCollection(() -> EnumSet.noneOf(UserSettings.class)));
    }

    private boolean appliesTo(String test) {
        return List.of(tests.split(" ", -1)).contains(test);
    }

    /** Adds the settings that aren't server parameters to a node's configuration. */
    static String applied(Set<UserSettings> settings, String yaml, Path nodeDirectory) {
        String result = yaml;
        if (settings.contains(SEPARATE_WAL)) {
            String option = "waldir: " + nodeDirectory.resolve("wal");
            result =
                    result.replace("- no-sync", "- no-sync\n    - " + option)
                            .replace(
                                    "  pg_hba:",
                                    "  basebackup: {checkpoint: fast, " + option + "}\n  pg_hba:");
        }
        if (settings.contains(STRICT_HBA)) {
            result = result.replace("host all all", "host postgres postgres,rewinder");
        }
        return result;
    }

    /** Lines for {@code postgresql.parameters}. */
    static String parameters(Set<UserSettings> settings) {
        return settings.stream()
                .map(setting -> setting.parameter)
                .filter(line -> !line.isEmpty())
                .collect(Collectors.joining("\n"));
    }

    private static Optional<String> german() {
        try {
            Process locales = new ProcessBuilder("locale", "-a").start();
            return new String(locales.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(name -> name.equals("de_DE.utf8"))
                    .findFirst();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
