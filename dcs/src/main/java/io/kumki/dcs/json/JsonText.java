package io.kumki.dcs.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * JSON text to and from plain trees: {@code LinkedHashMap<String, Object>}, {@code ArrayList},
 * String, Boolean, null, and numbers that keep their value (Integer, Long, BigInteger, Double,
 * BigDecimal).
 *
 * <p>Written without blanks, non-ASCII characters as {@code \\uXXXX}: the form that all members of
 * a mixed cluster write, so that equal content is equal text.
 */
public final class JsonText {

    private static final JsonFactory FACTORY =
            JsonFactory.builder()
                    .enable(JsonWriteFeature.ESCAPE_NON_ASCII)
                    .disable(JsonWriteFeature.WRITE_HEX_UPPER_CASE)
                    .disable(StreamReadFeature.AUTO_CLOSE_SOURCE)
                    .build();

    private JsonText() {}

    /**
     * Parses one JSON value. If an object has a name twice, the last value is used.
     *
     * @throws IllegalArgumentException if the text isn't JSON, or something follows the value
     */
    public static @Nullable Object parse(String text) {
        try (JsonParser parser = FACTORY.createParser(text)) {
            JsonToken token = parser.nextToken();
            if (token == null) {
                throw new IllegalArgumentException("not JSON: empty text");
            }
            Object value = value(parser, token, JsonText::fraction);
            if (parser.nextToken() != null) {
                throw new IllegalArgumentException("not JSON: text after the value");
            }
            return value;
        } catch (IOException e) {
            throw new IllegalArgumentException("not JSON: " + firstLine(e.getMessage()), e);
        }
    }

    /**
     * Writes a tree compactly.
     *
     * @throws IllegalArgumentException if it holds something JSON has no form for
     */
    public static String write(@Nullable Object tree) {
        return text(tree, null);
    }

    /**
     * Like {@link #write(Object)}, with a blank after each comma and colon, as patronictl prints
     * it.
     */
    public static String writeSpaced(@Nullable Object tree) {
        Separators separators =
                Separators.createDefaultInstance()
                        .withObjectFieldValueSpacing(Separators.Spacing.AFTER)
                        .withObjectEntrySpacing(Separators.Spacing.AFTER)
                        .withArrayValueSpacing(Separators.Spacing.AFTER)
                        .withObjectEmptySeparator("")
                        .withArrayEmptySeparator("");
        return text(
                tree,
                new DefaultPrettyPrinter(separators)
                        .withObjectIndenter(DefaultPrettyPrinter.NopIndenter.instance)
                        .withArrayIndenter(DefaultPrettyPrinter.NopIndenter.instance));
    }

    private static String text(@Nullable Object tree, @Nullable DefaultPrettyPrinter layout) {
        StringWriter text = new StringWriter();
        try (JsonGenerator generator = FACTORY.createGenerator(text)) {
            generator.setPrettyPrinter(layout);
            write(generator, tree);
        } catch (IOException e) {
            throw new UncheckedIOException(e); // a StringWriter doesn't fail
        }
        return text.toString();
    }

    /** A streaming parser, which builds no tree. */
    static JsonParser parser(String text) throws IOException {
        return FACTORY.createParser(text);
    }

    private static @Nullable Object value(
            JsonParser parser, JsonToken token, Function<String, Number> fractions)
            throws IOException {
        return switch (token) {
            case START_OBJECT -> object(parser, fractions);
            case START_ARRAY -> array(parser, fractions);
            case VALUE_STRING -> parser.getText();
            case VALUE_NUMBER_INT -> parser.getNumberValue();
            case VALUE_NUMBER_FLOAT -> fractions.apply(parser.getText());
            case VALUE_TRUE -> true;
            case VALUE_FALSE -> false;
            case VALUE_NULL -> null;
            default -> throw new IllegalArgumentException("not JSON: unexpected " + token);
        };
    }

    static Map<String, @Nullable Object> object(
            JsonParser parser, Function<String, Number> fractions) throws IOException {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
            object.put(name, value(parser, parser.nextToken(), fractions));
        }
        return object;
    }

    private static List<@Nullable Object> array(
            JsonParser parser, Function<String, Number> fractions) throws IOException {
        List<@Nullable Object> array = new ArrayList<>();
        for (JsonToken token = parser.nextToken();
                token != JsonToken.END_ARRAY;
                token = parser.nextToken()) {
            array.add(value(parser, token, fractions));
        }
        return array;
    }

    /** A double if that loses no precision, else the exact decimal number. */
    private static Number fraction(String text) {
        BigDecimal exact = new BigDecimal(text);
        double near = exact.doubleValue();
        return Double.isFinite(near) && exact.compareTo(new BigDecimal(Double.toString(near))) == 0
                ? near
                : exact;
    }

    private static void write(JsonGenerator generator, @Nullable Object tree) throws IOException {
        switch (tree) {
            case null -> generator.writeNull();
            case Map<?, ?> map -> {
                generator.writeStartObject();
                for (Map.Entry<?, ?> entry : map.entrySet()) {
                    generator.writeFieldName(String.valueOf(entry.getKey()));
                    write(generator, entry.getValue());
                }
                generator.writeEndObject();
            }
            case Iterable<?> list -> {
                generator.writeStartArray();
                for (Object element : list) {
                    write(generator, element);
                }
                generator.writeEndArray();
            }
            case String text -> generator.writeString(text);
            case Boolean flag -> generator.writeBoolean(flag);
            case Number number -> writeNumber(generator, number);
            default ->
                    throw new IllegalArgumentException(
                            "JSON has no form for a " + tree.getClass().getName());
        }
    }

    private static void writeNumber(JsonGenerator generator, Number number) throws IOException {
        if (number instanceof Double near && !Double.isFinite(near)) {
            throw new IllegalArgumentException("JSON has no form for " + number);
        }
        generator.writeNumber(number.toString());
    }

    private static String firstLine(@Nullable String message) {
        return message == null ? "" : message.lines().findFirst().orElse("");
    }
}
