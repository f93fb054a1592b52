package io.kumki.config.schema;

import io.kumki.config.HostPort;
import io.kumki.config.Section;
import io.kumki.dcs.cluster.LenientValues;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What a value has to look like.
 *
 * @param expected what is allowed, for people: {@code "an integer from 0 to 4096"}
 * @param usable whether a node can run with it; more is accepted than the strict check accepts
 * @param strict what {@code --validate-config} says about a value; empty: nothing
 */
public record Form(
        String expected,
        Predicate<@Nullable Object> usable,
        Function<@Nullable Object, Optional<String>> strict) {

    static final String WRONG_VALUE = "didn't pass validation: Wrong value";

    public static final Form TEXT =
            typed(
                    "a text (in quotes if it looks like a number)",
                    "a string",
                    String.class::isInstance);

    /**
     * Becomes part of a key's path, of slot names and of connection strings. {@code docker
     * --env-file} keeps a blank at the end of a line, Windows adds a carriage return: with it the
     * member would make a cluster of its own beside the one of that name.
     */
    static final Form NAME =
            new Form(
                    "a text that isn't empty (in quotes if it looks like a number), without slash,"
                            + " control characters, and blanks at its ends; if a cluster runs under"
                            + " this name, stop all its members before you correct it",
                    Form::isName,
                    value ->
                            value instanceof String
                                    ? unless(isName(value), WRONG_VALUE)
                                    : Optional.of("is not a string"));

    /** An existing cluster or member may have any such name; see {@code MisleadingPath}. */
    static final Form EXISTING_NAME =
            new Form(
                    NAME.expected(),
                    value ->
                            value instanceof String text
                                    && !text.isBlank()
                                    && text.indexOf('/') < 0,
                    NAME.strict());

    static final Form MAPPING =
            typed("a mapping (key: value lines)", "a dictionary", Map.class::isInstance);
    static final Form BOOLEAN =
            new Form(
                    "on or off",
                    value -> LenientValues.bool(value).isPresent(),
                    value -> unless(value instanceof Boolean, "is not a boolean"));
    static final Form TRUTH =
            new Form(
                    "true or false",
                    value -> !(value instanceof Map) && !(value instanceof List),
                    value -> unless(value instanceof Boolean, "is not a boolean"));
    static final Form SCALAR =
            new Form(
                    "a single value",
                    value -> !(value instanceof Map) && !(value instanceof List),
                    _ -> Optional.empty());
    static final Form TIME =
            typed(
                    "a time with its zone, such as 2026-12-18 10:32:40+01",
                    "a time with its zone",
                    value -> LenientValues.time(value).isPresent());
    static final Form ANY = unchecked("anything");
    static final Form PATH =
            new Form(
                    "a path",
                    value -> value instanceof String text && text.indexOf('\0') < 0,
                    value -> unless(value instanceof String, "is not a string"));

    /** An empty one would be the working directory. */
    static final Form OWN_DIRECTORY =
            new Form(
                    "the path of a directory of the server's own, not empty",
                    value -> PATH.usable().test(value) && !String.valueOf(value).isBlank(),
                    PATH.strict());

    public static final Form TEXTS =
            new Form(
                    "a list of texts (- line)",
                    Form::isScalarList,
                    value ->
                            !(value instanceof List<?> list)
                                    ? Optional.of("is not a list")
                                    : unless(!list.isEmpty(), "is an empty list"));
    static final Form TEXTS_OR_MAPPINGS =
            new Form(
                    "a list (- line) or a mapping",
                    value -> value instanceof List || value instanceof Map,
                    value ->
                            !(value instanceof List<?> list)
                                    ? Optional.of("is not a list")
                                    : unless(!list.isEmpty(), "is an empty list"));
    static final Form ADDRESS =
            new Form(
                    "an address HOST:PORT with a port from 1 to 65535, IPv6 in brackets",
                    value -> value instanceof String text && HostPort.parse(text).isPresent(),
                    value -> unless(value instanceof String, "is not a string"));
    static final Form SERVER_ADDRESSES =
            new Form(
                    "addresses HOST[,HOST…][:PORT] with a port from 1 to 65535",
                    value -> value instanceof String text && isServerAddresses(text),
                    value -> unless(value instanceof String, "is not a string"));
    static final Form SERVER_ADDRESS =
            new Form(
                    "an address HOST[:PORT] with a port from 1 to 65535",
                    value -> value instanceof String text && HostPort.parse(text, 5432).isPresent(),
                    value -> unless(value instanceof String, "is not a string"));

    private static Form typed(String expected, String strictly, Predicate<@Nullable Object> type) {
        return new Form(expected, type, value -> unless(type.test(value), "is not " + strictly));
    }

    static Optional<String> unless(boolean fine, String message) {
        return fine ? Optional.empty() : Optional.of(message);
    }

    /** The validators accept anything; the code that uses the value judges it. */
    static Form unchecked(String expected) {
        return new Form(expected, _ -> true, _ -> Optional.empty());
    }

    /** A dynamic setting's number, which members raise to {@code least}. */
    static Form atLeast(long least) {
        return number(least, Long.MAX_VALUE).runsWithAnyNumber();
    }

    /** Any integer; a boolean passes the strict check, as it always did. */
    static Form integer() {
        return new Form(
                "an integer",
                value -> LenientValues.integer(value).isPresent(),
                value ->
                        unless(
                                value instanceof Integer
                                        || value instanceof Long
                                        || value instanceof Boolean,
                                "is not an integer"));
    }

    /** A YAML integer within a range; the node runs with numeric text too. */
    static Form yamlInteger(long least, long most) {
        return new Form(
                range("an integer", least, most),
                value ->
                        within(LenientValues.integer(value).stream().boxed().toList(), least, most),
                value ->
                        !(value instanceof Integer || value instanceof Long)
                                ? Optional.of("is not an integer")
                                : unless(
                                        within(List.of(((Number) value).longValue()), least, most),
                                        WRONG_VALUE));
    }

    /** A number, perhaps as text, within a range. */
    static Form number(long least, long most) {
        Predicate<@Nullable Object> fits =
                value ->
                        within(LenientValues.integer(value).stream().boxed().toList(), least, most);
        return new Form(
                range("an integer", least, most),
                fits,
                value -> unless(fits.test(value), WRONG_VALUE));
    }

    /** Seconds, perhaps with a unit. */
    static Form seconds(long least) {
        Predicate<@Nullable Object> fits =
                value ->
                        LenientValues.seconds(value)
                                .map(length -> length.toSeconds() >= least)
                                .orElse(false);
        return new Form(
                "seconds, at least " + least, fits, value -> unless(fits.test(value), WRONG_VALUE));
    }

    /** One of some words; the node takes them in any case. */
    static Form choice(boolean strictCase, String... words) {
        List<String> allowed = Arrays.asList(words);
        Predicate<@Nullable Object> anyCase =
                value -> value instanceof String text && contains(allowed, text);
        return new Form(
                "one of " + String.join(", ", words),
                anyCase,
                value ->
                        !(value instanceof String)
                                ? Optional.of("is not a string")
                                : unless(
                                        strictCase ? allowed.contains(value) : anyCase.test(value),
                                        WRONG_VALUE));
    }

    /** The strict check stays, but a node runs with anything, with a warning where it is read. */
    Form runsWithAnything() {
        return new Form(expected, SCALAR.usable, strict);
    }

    /**
     * The strict check stays, but a node runs with a number out of range: members take the nearest.
     */
    Form runsWithAnyNumber() {
        return new Form(
                expected,
                value ->
                        LenientValues.integer(value).isPresent()
                                || LenientValues.seconds(value).isPresent(),
                strict);
    }

    /** Only {@code --validate-config} checks it. */
    Form onlyStrictly(String description) {
        return new Form(description, ANY.usable, strict);
    }

    private static boolean isName(@Nullable Object value) {
        return value instanceof String text
                && !text.isBlank()
                && text.indexOf('/') < 0
                && looksAsWritten(text);
    }

    /** No-break spaces and byte-order marks count as blanks. */
    public static boolean looksAsWritten(String text) {
        return !text.matches("(?s)[\\p{Z}\\p{Cf}].*|.*[\\p{Z}\\p{Cf}]")
                && text.chars().noneMatch(Character::isISOControl);
    }

    private static boolean contains(List<String> words, String text) {
        return words.stream().anyMatch(word -> word.equalsIgnoreCase(text));
    }

    private static boolean within(List<Long> numbers, long least, long most) {
        return numbers.size() == 1 && numbers.getFirst() >= least && numbers.getFirst() <= most;
    }

    private static String range(String what, long least, long most) {
        return most == Long.MAX_VALUE
                ? what + " of at least " + least
                : String.format(Locale.ROOT, "%s from %d to %d", what, least, most);
    }

    private static boolean isScalarList(@Nullable Object value) {
        return value instanceof List<?> list
                && list.stream().allMatch(item -> Section.scalar(item) != null);
    }

    private static boolean isServerAddresses(String text) {
        HostPort.Split split = HostPort.split(text.strip());
        int port = split.port().orElse(5432);
        return port > 0
                && port < 65_536
                && Arrays.stream(split.host().split(",", -1))
                        .allMatch(host -> HostPort.bare(host.strip()).matches("[^\\s\\[\\]/@]+"));
    }
}
