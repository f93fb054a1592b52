package io.kumki.config;

import io.kumki.dcs.json.ConfigSize;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Date;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.composer.Composer;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.events.CollectionEndEvent;
import org.yaml.snakeyaml.events.CollectionStartEvent;
import org.yaml.snakeyaml.events.Event;
import org.yaml.snakeyaml.events.NodeEvent;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.parser.ParserImpl;
import org.yaml.snakeyaml.reader.StreamReader;
import org.yaml.snakeyaml.resolver.Resolver;

/**
 * Reads YAML 1.1 into a tree of maps with text keys, lists, text, numbers and booleans.
 *
 * <p>Existing files are YAML 1.1: an unquoted {@code off} is a boolean, {@code 0644} octal, {@code
 * 10:20} base 60. But what looks like a date is text: PostgreSQL is to get it as it was written,
 * with its own idea of the time zone. Only plain data is constructed, and text that would unfold
 * into a huge tree is refused.
 */
public final class YamlReader {

    /**
     * The limit for a file, and for all files of a directory. More would end an agent that reloads
     * them.
     */
    public static final int MAX_CHARACTERS = 1 << 20;

    /** Keys and values. */
    public static final int MAX_NODES = 40_000;

    /**
     * The limit for a dynamic configuration. Its YAML is longer than its JSON, because each value
     * has an indented line.
     */
    public static final int MAX_DYNAMIC_CHARACTERS = 2 * ConfigSize.MAX_BYTES;

    private static final int MAX_ALIASES = 50;

    public static final String TOO_MANY_NODES =
            "has more than %,d keys and values, which is the agent's limit".formatted(MAX_NODES);

    private record Limits(int characters, int nodes, String tooMany) {}

    private final Limits limits;
    private int nodes;
    private long characters;

    private YamlReader(Limits limits) {
        this.limits = limits;
    }

    /** Ends the reading from inside the library. Its message is like the next class's. */
    private static final class LimitException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        LimitException(String message) {
            super(message);
        }
    }

    /** A key that one mapping has twice. The last one counts. */
    public record DuplicateKey(String key, int firstLine, int secondLine) {}

    /** Its message continues a sentence that begins with the name of the file. */
    public static final class InvalidYamlException extends Exception {
        private static final long serialVersionUID = 1L;

        private InvalidYamlException(String message) {
            super(message);
        }
    }

    /**
     * Reads a dynamic configuration, whose limit doesn't count keys. Each value has at most one
     * key. The caller checks the exact limit with {@link ConfigSize}.
     */
    public static @Nullable Object parseDynamic(String text, Consumer<DuplicateKey> duplicates)
            throws InvalidYamlException {
        String tooMany =
                "is too large: members take at most %,d values".formatted(ConfigSize.MAX_VALUES);
        return parse(
                text,
                duplicates,
                new Limits(MAX_DYNAMIC_CHARACTERS, 2 * ConfigSize.MAX_VALUES, tooMany));
    }

    /** The one document in {@code text}; null if it is empty. */
    public static @Nullable Object parse(String text, Consumer<DuplicateKey> duplicates)
            throws InvalidYamlException {
        return parse(text, duplicates, new Limits(MAX_CHARACTERS, MAX_NODES, TOO_MANY_NODES));
    }

    private static @Nullable Object parse(
            String text, Consumer<DuplicateKey> duplicates, Limits limits)
            throws InvalidYamlException {
        if (text.length() > limits.characters()) {
            throw new InvalidYamlException(
                    "is too large: it may have at most %,d characters"
                            .formatted(limits.characters()));
        }
        LoaderOptions options = new LoaderOptions();
        options.setMaxAliasesForCollections(MAX_ALIASES);
        try {
            var constructor = new WatchfulConstructor(options, duplicates);
            constructor.setComposer(
                    new Composer(
                            new LimitedParser(text, options, limits), new DatesAsText(), options));
            return new YamlReader(limits).plain(constructor.getSingleData(Object.class), 0);
        } catch (LimitException e) {
            throw new InvalidYamlException(String.valueOf(e.getMessage()));
        } catch (MarkedYAMLException e) {
            String where =
                    e.getProblemMark() == null
                            ? ""
                            : " at line "
                                    + (e.getProblemMark().getLine() + 1)
                                    + ", column "
                                    + (e.getProblemMark().getColumn() + 1);
            throw new InvalidYamlException(
                    "is not valid YAML" + where + ": " + e.getProblem() + noBreakSpace(text));
        } catch (RuntimeException e) {
            // SnakeYAML lets the exceptions of its conversions through, such as for "!!int x"
            throw new InvalidYamlException(
                    "is not valid YAML: " + String.valueOf(e.getMessage()).strip());
        }
    }

    /** Stops at the first node beyond a limit, so the rest of the text costs nothing. */
    private static final class LimitedParser extends ParserImpl {
        private final Limits limits;
        private int nodes;
        private int depth;

        LimitedParser(String text, LoaderOptions options, Limits limits) {
            super(new StreamReader(text), options);
            this.limits = limits;
        }

        @Override
        public Event getEvent() {
            Event event = super.getEvent();
            if (event instanceof NodeEvent && ++nodes > limits.nodes()) {
                throw new LimitException(limits.tooMany());
            }
            if (event instanceof CollectionEndEvent) {
                depth--;
            } else if (event instanceof CollectionStartEvent && ++depth > ConfigSize.MAX_DEPTH) {
                throw new LimitException(
                        "%s in line %d: use fewer mappings and lists inside each other"
                                .formatted(
                                        ConfigSize.tooDeep(ConfigSize.MAX_DEPTH),
                                        event.getStartMark().getLine() + 1));
            }
            return event;
        }
    }

    private static final class DatesAsText extends Resolver {
        @Override
        public void addImplicitResolver(Tag tag, Pattern form, String first, int limit) {
            if (!tag.equals(Tag.TIMESTAMP)) {
                super.addImplicitResolver(tag, form, first, limit);
            }
        }
    }

    /** Notes keys that are given twice: the library takes the last one and says nothing. */
    private static final class WatchfulConstructor extends SafeConstructor {
        private final Consumer<DuplicateKey> duplicates;
        private final Set<MappingNode> seen = Collections.newSetFromMap(new IdentityHashMap<>());

        WatchfulConstructor(LoaderOptions options, Consumer<DuplicateKey> duplicates) {
            super(options);
            this.duplicates = duplicates;
            setAllowDuplicateKeys(true);
            setWarnOnDuplicateKeys(false);
        }

        /** Called for each mapping, before others are merged into it. */
        @Override
        protected void flattenMapping(MappingNode mapping, boolean forceStringKeys) {
            if (seen.add(mapping)) {
                Map<String, Integer> lines = new HashMap<>();
                mapping.getValue()
                        .forEach(entry -> {
                            if (entry.getKeyNode() instanceof ScalarNode key
                                    && !key.getTag().equals(Tag.MERGE)) {
                                note(key, lines);
                            }
                        });
            }
            super.flattenMapping(mapping, forceStringKeys);
        }

        private void note(ScalarNode key, Map<String, Integer> lines) {
            int line = key.getStartMark().getLine() + 1;
            Integer before = lines.put(key.getValue(), line);
            if (before != null) {
                duplicates.accept(new DuplicateKey(key.getValue(), before, line));
            }
        }
    }

    /** A copy of a tree with all keys sorted. */
    public static @Nullable Object sorted(@Nullable Object node) {
        return switch (node) {
            case Map<?, ?> map -> {
                Map<String, @Nullable Object> copy = new TreeMap<>();
                map.forEach((key, value) -> copy.put(String.valueOf(key), sorted(value)));
                yield copy;
            }
            case List<?> list -> {
                List<@Nullable Object> copy = new ArrayList<>();
                list.forEach(item -> copy.add(sorted(item)));
                yield copy;
            }
            case null, default -> node;
        };
    }

    private @Nullable Object plain(@Nullable Object node, int depth) {
        characters += node instanceof String text ? text.length() : 0;
        if (depth > ConfigSize.MAX_DEPTH
                || ++nodes > limits.nodes()
                || characters > MAX_DYNAMIC_CHARACTERS) {
            throw new LimitException(
                    "unfolds to more than %d levels, %,d values or %,d characters: use fewer aliases, and none inside its own anchor"
                            .formatted(
                                    ConfigSize.MAX_DEPTH, limits.nodes(), MAX_DYNAMIC_CHARACTERS));
        }
        return switch (node) {
            case Map<?, ?> map -> {
                Map<String, @Nullable Object> copy = new LinkedHashMap<>();
                for (Map.Entry<?, ?> entry : map.entrySet()) {
                    // a key can be an alias too, so it counts as well
                    copy.put(
                            String.valueOf(plain(entry.getKey(), depth + 1)),
                            plain(entry.getValue(), depth + 1));
                }
                yield copy;
            }
            case Collection<?> items -> {
                List<@Nullable Object> copy = new ArrayList<>();
                for (Object item : items) {
                    copy.add(plain(item, depth + 1));
                }
                yield copy;
            }
            case Date date ->
                    DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(
                            date.toInstant().atOffset(ZoneOffset.UTC));
            case byte[] _ -> throw new IllegalArgumentException("binary values have no use here");
            case Double number when !Double.isFinite(number) -> number.toString();
            case null, default -> node;
        };
    }

    /** Text from a web page or a word processor often has one, and YAML blames a later line. */
    private static String noBreakSpace(String text) {
        int at = text.indexOf('\u00a0');
        if (at < 0) {
            return "";
        }
        long line = text.substring(0, at + 1).lines().count();
        return "; line " + line + " has a no-break space (U+00A0), replace it with a plain space";
    }
}
