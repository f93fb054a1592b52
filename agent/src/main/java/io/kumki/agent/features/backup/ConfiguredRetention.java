package io.kumki.agent.features.backup;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Asks pgBackRest for the retention in its own configuration. Calls block. */
record ConfiguredRetention(PgBackRest tool) {

    private static final Pattern CURRENT =
            Pattern.compile("(?m)^current:(.*(?:\\n +repo\\d+:.*)*)");

    /**
     * The options cover the first repository only. Older versions don't show the retention of the
     * others.
     */
    List<String> expiryOptions() throws IOException {

        Retention own = of("backup").and(of("expire"));
        return own.with(tool.settings(), !own.isSet())
                .raisedFor(
                        CountedBackups.of(
                                tool.info(), tool.settings().hour(), tool.settings().full().days()))
                .options();
    }

    /** pgBackRest resolves its options for each command separately. */
    Retention of(String command) throws IOException {
        SortedMap<String, String> values = new TreeMap<>();
        for (String name : Retention.NAMES) {
            currentIn(tool.help(command, "repo-retention-" + name))
                    .ifPresent(value -> values.put(name, value));
        }
        return new Retention(values);
    }

    /** Older versions print the value of the first repository, newer ones a line for each. */
    static Optional<String> currentIn(String help) {
        Matcher found = CURRENT.matcher(help);
        if (!found.find()) {
            return Optional.empty();
        }
        return found.group(1)
                .lines()
                .map(line -> line.replace("repo1:", "").strip())
                .filter(value -> !value.isEmpty() && !value.startsWith("repo"))
                .findFirst();
    }
}
