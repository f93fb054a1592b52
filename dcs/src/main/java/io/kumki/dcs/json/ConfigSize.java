package io.kumki.dcs.json;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.kumki.dcs.cluster.ClusterSettings;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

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

    /** Each slot also takes memory for its state on the server and for its published position. */
    private static final int MAX_SLOTS = 10_000;

    private static final Set<String> SLOT_KEYS =
            Set.of("slots", "permanent_slots", "permanent_replication_slots");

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
                    : tooManySlots(json);
        } catch (IOException notJson) {
            return Optional.empty();
        }
    }

    private static Optional<String> tooManySlots(String json) throws IOException {
        int slots = 0;
        try (JsonParser parser = JsonText.parser(json)) {
            for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
                var section = parser.getParsingContext();
                if (token == JsonToken.FIELD_NAME
                        && section.getNestingDepth() == 2
                        && SLOT_KEYS.contains(
                                String.valueOf(section.getParent().getCurrentName()))) {
                    slots++;
                }
            }
        }
        return slots > MAX_SLOTS
                ? Optional.of(
                        "it has %,d slots; members take at most %,d".formatted(slots, MAX_SLOTS))
                : Optional.empty();
    }

    /** Reads only {@code pause} from a JSON text of any size. */
    public static boolean paused(String json) {
        try (JsonParser parser = JsonText.parser(json)) {
            parser.nextToken();
            for (String key = parser.nextFieldName(); key != null; key = parser.nextFieldName()) {
                parser.nextToken();
                if (key.equals("pause")) {
                    return ClusterSettings.of(Map.of(key, parser.getText())).pause();
                }
                parser.skipChildren();
            }
            return false;
        } catch (IOException notJson) {
            return false;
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
