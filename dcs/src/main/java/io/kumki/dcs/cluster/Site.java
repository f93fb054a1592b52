package io.kumki.dcs.cluster;

import java.text.Normalizer;
import java.util.Collection;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The name of a zone or data centre, whose machines can fail together. It is always text, and it is
 * compared exactly.
 *
 * @param value as {@link #ALLOWED} says
 */
public record Site(String value) implements Comparable<Site> {

    private static final int LONGEST = 128;

    /** No-break spaces and byte-order marks count as blanks. */
    private static final Pattern BLANK_AT_END =
            Pattern.compile("\\A[\\p{Z}\\p{Cf}]|[\\p{Z}\\p{Cf}]\\z");

    /** For messages about a wrong name. */
    public static final String ALLOWED =
            "a text of 1 to "
                    + LONGEST
                    + " characters, without control characters or blanks at its ends";

    public Site {
        if (!isName(value)) {
            throw new IllegalArgumentException("site \"" + value + "\" must be " + ALLOWED);
        }
    }

    /** Empty unless the text is a valid name. */
    public static Optional<Site> parse(String text) {
        return isName(text) ? Optional.of(new Site(text)) : Optional.empty();
    }

    /** The sentence that follows a wrong name, without its full stop. */
    public static String listed(Collection<Site> sites) {
        return sites.isEmpty()
                ? "No member has a site"
                : sites.stream()
                        .distinct()
                        .sorted()
                        .map(site -> "\"" + site + "\"")
                        .collect(Collectors.joining(", ", "The sites are ", ""));
    }

    /**
     * Equal for names that differ only in case, separators or the Unicode form of an accent, such
     * as dc1 and DC-1. A separator between digits counts, because 1-11 isn't 11-1.
     */
    public String essence() {
        return Normalizer.normalize(value, Normalizer.Form.NFKC)
                .toLowerCase(Locale.ROOT)
                .replaceAll("[-_. ]+", "-")
                .replaceAll("(?<![0-9])-|-(?![0-9])", "");
    }

    private static boolean isName(String text) {
        return !text.isEmpty()
                && text.length() <= LONGEST
                && !BLANK_AT_END.matcher(text).find()
                && text.chars().noneMatch(Character::isISOControl);
    }

    @Override
    public int compareTo(Site other) {
        return value.compareTo(other.value);
    }

    @Override
    public String toString() {
        return value;
    }
}
