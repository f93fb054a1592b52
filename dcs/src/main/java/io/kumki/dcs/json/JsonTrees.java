package io.kumki.dcs.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads JSON objects as maps, with doubles for fractions. The agent avoids Jackson's {@code
 * ObjectMapper}, whose 400 classes cost memory and start time.
 */
public final class JsonTrees {
    private static final JsonFactory FACTORY = new JsonFactory();

    private JsonTrees() {}

    /** Reads a text that is exactly one object. */
    public static Map<String, @Nullable Object> object(String text) throws IOException {
        try (JsonParser parser = FACTORY.createParser(text)) {
            parser.nextToken();
            Map<String, @Nullable Object> object = object(parser);
            if (parser.nextToken() != null) {
                throw new JsonParseException(parser, "text after the object");
            }
            return object;
        }
    }

    /** Reads the object that begins at the current token. */
    public static Map<String, @Nullable Object> object(JsonParser parser) throws IOException {
        if (!parser.isExpectedStartObjectToken()) {
            throw new JsonParseException(parser, "expected an object");
        }
        return JsonText.object(parser, Double::valueOf);
    }

    /** Converts an array's objects one at a time, so that no large tree is built. */
    public static <T> List<T> rows(String text, Function<Map<String, @Nullable Object>, T> convert)
            throws IOException {
        try (JsonParser parser = FACTORY.createParser(text)) {
            if (parser.nextToken() != JsonToken.START_ARRAY) {
                throw new JsonParseException(parser, "expected an array");
            }
            List<T> rows = new ArrayList<>();
            while (parser.nextToken() != JsonToken.END_ARRAY) {
                rows.add(convert.apply(object(parser)));
            }
            return rows;
        }
    }
}
