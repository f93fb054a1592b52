package io.kumki.config.source;

import io.kumki.config.InvalidConfigException;
import io.kumki.config.Problem;
import io.kumki.config.YamlReader;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.Yaml;

/** Reads the agent's YAML with {@link YamlReader}, and writes such trees. */
public final class YamlText {

    private YamlText() {}

    /**
     * The one document in {@code text}; null if it is empty.
     *
     * @param source the file or variable, for messages
     */
    public static @Nullable Object parse(String text, String source) throws InvalidConfigException {
        return parse(text, source, new ArrayList<>());
    }

    /**
     * @param mistakes receives each key that a mapping has twice. The last one counts
     */
    public static @Nullable Object parse(String text, String source, List<Problem> mistakes)
            throws InvalidConfigException {
        try {
            return YamlReader.parse(
                    text,
                    twice ->
                            mistakes.add(
                                    new Problem(
                                            twice.key(),
                                            "",
                                            "is given twice in "
                                                    + source
                                                    + ", in lines "
                                                    + twice.firstLine()
                                                    + " and "
                                                    + twice.secondLine()
                                                    + ": only the last one counts; keep one, with all that"
                                                    + " belongs to it")));
        } catch (YamlReader.InvalidYamlException e) {
            throw new InvalidConfigException(source, source, String.valueOf(e.getMessage()));
        }
    }

    /** How many keys and values a tree has. */
    static int size(@Nullable Object tree) {
        return switch (tree) {
            case Map<?, ?> map ->
                    1 + map.size() + map.values().stream().mapToInt(YamlText::size).sum();
            case Collection<?> items -> 1 + items.stream().mapToInt(YamlText::size).sum();
            case null, default -> 1;
        };
    }

    /** Block style, keys sorted. */
    public static String print(Map<String, ?> tree) {
        DumperOptions options = new DumperOptions();
        options.setDefaultFlowStyle(DumperOptions.FlowStyle.BLOCK);
        options.setSplitLines(false);
        return new Yaml(options).dump(YamlReader.sorted(tree));
    }
}
