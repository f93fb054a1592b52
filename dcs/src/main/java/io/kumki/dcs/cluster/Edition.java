package io.kumki.dcs.cluster;

import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The defaults with which a cluster was created, named after the release that introduced them (ADR
 * 31). {@link ChangedDefault} lists what each edition changes.
 */
public enum Edition {
    V0_4("0.4"),
    V0_5("0.5"),
    V0_6("0.6");

    /** What a script gets that names no edition. This never changes. */
    public static final Edition UNNAMED = V0_6;

    public static final Edition NEWEST = List.of(values()).getLast();

    private static final Pattern IN_BUNDLE = Pattern.compile("(?m)^edition: 2 # (\\S+)$");

    private final String text;

    Edition(String text) {
        this.text = text;
    }

    /** Also takes the number that YAML makes of a name without quotes. */
    public static Optional<Edition> parse(@Nullable Object value) {
        return Stream.of(values())
                .filter(edition -> edition.text.equals(String.valueOf(value)))
                .findFirst();
    }

    public static List<String> names() {
        return Stream.of(values()).map(Edition::toString).toList();
    }

    public boolean has(ChangedDefault change) {
        return compareTo(change.since()) >= 0;
    }

    /**
     * The line for a bundle's {@code cluster.yml}. Machines with Kumki 0.4 accept no such line, and
     * those with 0.5 or 0.6 only the number 2. So a comment has the name.
     */
    public String bundleLine() {
        return switch (this) {
            case V0_4 -> "";
            case V0_5, V0_6 -> "edition: 2 # " + text;
        };
    }

    /** Finds the {@link #bundleLine}. Empty if an earlier release wrote the number alone. */
    public static Optional<Edition> inBundle(String description) {
        if (description.lines().noneMatch(line -> line.startsWith("edition:"))) {
            return Optional.of(V0_4);
        }
        Matcher line = IN_BUNDLE.matcher(description);
        return line.find() ? parse(line.group(1)) : Optional.empty();
    }

    @Override
    public String toString() {
        return text;
    }
}
