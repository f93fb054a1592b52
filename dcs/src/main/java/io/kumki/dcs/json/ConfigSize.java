package io.kumki.dcs.json;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;

/**
 * How large a dynamic configuration may be. Each member keeps it in memory several times over, as
 * text and as a tree, and an agent's memory is small. The limits fit the heap that {@code
 * lib/jvm-options} gives the agent.
 */
public final class ConfigSize {

    /** The limit for the JSON text. */
    public static final int MAX_BYTES = 1 << 20;

    /** Texts, numbers, mappings and lists; the names of keys aren't counted. */
    public static final int MAX_VALUES = 40_000;

    private static final String ALLOWED =
            "members take at most %,d bytes as JSON and %,d values"
                    .formatted(MAX_BYTES, MAX_VALUES);

    private ConfigSize() {}

    /** Describes the exceeded limit; empty if the configuration fits. */
    public static Optional<String> problem(Map<String, ?> values) {
        return problem(ConfigJson.write(values));
    }

    /** Checks a JSON text. Syntax errors are left to the parser to report. */
    public static Optional<String> problem(String json) {
        if (json.length() > MAX_BYTES) {
            return Optional.of("it has %,d bytes; %s".formatted(json.length(), ALLOWED));
        }
        try (JsonParser parser = JsonText.parser(json)) {
            return hasTooManyValues(parser)
                    ? Optional.of("it has more than %,d values; %s".formatted(MAX_VALUES, ALLOWED))
                    : Optional.empty();
        } catch (IOException notJson) {
            return Optional.empty();
        }
    }

    /** Counts up to the limit without keeping any value. */
    public static boolean hasTooManyValues(JsonParser parser) throws IOException {
        int values = 0;
        for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
            if ((token.isScalarValue() || token.isStructStart()) && ++values > MAX_VALUES) {
                return true;
            }
        }
        return false;
    }
}
