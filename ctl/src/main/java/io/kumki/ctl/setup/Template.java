package io.kumki.ctl.setup;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The text of a generated file, with places such as <code>{{name}}</code>. The texts are resources
 * of this package.
 */
public final class Template {

    private static final Pattern PLACE = Pattern.compile("\\{\\{(\\w+)}}");

    private final String name;
    private final Map<String, String> values = new TreeMap<>();

    public Template(String name) {
        this.name = name;
    }

    public Template with(String place, Object value) {
        values.put(place, value.toString().stripTrailing());
        return this;
    }

    public Template with(String place, Template part) {
        return with(place, textOf(part));
    }

    /** The text of a part of this file. Its open places get the values that this file has now. */
    public String textOf(Template part) {
        values.forEach(part.values::putIfAbsent);
        return part.text();
    }

    /** Fills all places in one pass, so that a value is never read as a place. */
    public String text() {
        try (InputStream in =
                Objects.requireNonNull(Template.class.getResourceAsStream(name), name)) {
            return PLACE.matcher(new String(in.readAllBytes(), StandardCharsets.UTF_8))
                    .replaceAll(place ->
                            Matcher.quoteReplacement(
                                    Objects.requireNonNull(
                                            values.get(place.group(1)), place.group())));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A literal for both YAML and SQL. */
    public static String quoted(String text) {
        return "'" + text.replace("'", "''") + "'";
    }

    /** A line break and a YAML entry, or nothing without a value. */
    public static String line(String key, Optional<String> value) {
        return value.map(text -> "\n" + key + ": " + quoted(text)).orElse("");
    }

    /** A YAML list in one line. */
    public static String list(List<?> items) {
        return items.stream()
                .map(item -> quoted(item.toString()))
                .collect(Collectors.joining(", ", "[", "]"));
    }
}
