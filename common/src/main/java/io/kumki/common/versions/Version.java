package io.kumki.common.versions;

import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A program's version. A short one includes its later releases, so 1.26.1 isn't newer than 1.26.
 *
 * @param numbers at least one, the most important first
 */
public record Version(List<Integer> numbers) {
    private static final Pattern NUMBERS = Pattern.compile("\\d{1,9}(\\.\\d{1,9}){0,3}");

    public Version {
        numbers = List.copyOf(numbers);
    }

    public static Version of(int... numbers) {
        return new Version(IntStream.of(numbers).boxed().toList());
    }

    /** The first version in a text such as {@code postgres (PostgreSQL) 19rc1}. */
    public static Optional<Version> in(String text) {
        Matcher found = NUMBERS.matcher(text);
        return found.find()
                ? Optional.of(
                        new Version(
                                Stream.of(found.group().split("\\.", -1))
                                        .map(Integer::valueOf)
                                        .toList()))
                : Optional.empty();
    }

    public boolean isNewerThan(Version other) {
        for (int i = 0; i < Math.min(numbers.size(), other.numbers.size()); i++) {
            int order = numbers.get(i).compareTo(other.numbers.get(i));
            if (order != 0) {
                return order > 0;
            }
        }
        return false;
    }

    @Override
    public String toString() {
        return numbers.stream().map(String::valueOf).collect(Collectors.joining("."));
    }
}
