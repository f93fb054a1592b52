package io.kumki.dcs.json;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import io.kumki.dcs.cluster.ClusterSettings;
import java.io.IOException;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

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

    /** Mappings and lists inside each other, in a file, a request's body or a new setting. */
    public static final int MAX_DEPTH = 50;

    /**
     * The same for a configuration that is already stored, because Patroni and earlier releases
     * accept more. It is the parser's own limit, and the agent's stacks are sized for it.
     */
    private static final int MAX_STORED_DEPTH = StreamReadConstraints.DEFAULT_MAX_DEPTH;

    /** Each slot also takes memory for its state on the server and for its published position. */
    private static final int MAX_SLOTS = 10_000;

    private static final Set<String> SLOT_KEYS =
            Set.of("slots", "permanent_slots", "permanent_replication_slots");

    private ConfigSize() {}

    /** Describes the exceeded limit; empty if the configuration fits. */
    public static Optional<String> problem(Map<String, ?> values) {
        return problem(ConfigJson.write(values));
    }

    /** Checks a JSON text. Syntax errors are left to the parser to report. */
    public static Optional<String> problem(String json) {
        if (json.length() > MAX_BYTES) {
            return Optional.of(
                    "it has %,d bytes as JSON; members take at most %,d bytes"
                            .formatted(json.length(), MAX_BYTES));
        }
        try (JsonParser parser = JsonText.parser(json)) {
            Optional<String> excess = excess(parser, MAX_STORED_DEPTH);
            return excess.isPresent() ? Optional.of("it " + excess.get()) : tooManySlots(json);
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

    /**
     * Reads up to the first exceeded limit without keeping any value.
     *
     * @return the rest of a sentence about the text, such as "has more than 40,000 values"
     */
    public static Optional<String> excess(JsonParser parser, int maxDepth) throws IOException {
        int values = 0;
        try {
            for (JsonToken token = parser.nextToken();
                    token != null && parser.getParsingContext().getNestingDepth() <= maxDepth;
                    token = parser.nextToken()) {
                if ((token.isScalarValue() || token.isStructStart()) && ++values > MAX_VALUES) {
                    return Optional.of("has more than %,d values".formatted(MAX_VALUES));
                }
            }
        } catch (StreamConstraintsException e) {
            if (parser.getParsingContext().getNestingDepth() <= maxDepth) {
                throw e;
            }
        }
        return parser.getParsingContext().getNestingDepth() > maxDepth
                ? Optional.of(tooDeep(maxDepth))
                : Optional.empty();
    }

    /** The rest of a sentence about a text or a tree. */
    public static String tooDeep(int limit) {
        return "is nested more than %,d levels deep".formatted(limit);
    }

    /** The levels of mappings and lists in a tree; 0 for any other value. */
    public static int depth(@Nullable Object tree) {
        if (tree instanceof Map<?, ?> map) {
            return depth(map.values());
        }
        if (!(tree instanceof Collection<?> items)) {
            return 0;
        }
        int deepest = 0;
        for (Object item : items) {
            deepest = Math.max(deepest, depth(item));
        }
        return 1 + deepest;
    }
}
