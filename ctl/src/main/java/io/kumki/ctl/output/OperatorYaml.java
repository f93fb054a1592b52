package io.kumki.ctl.output;

import io.kumki.config.YamlReader;
import io.kumki.ctl.console.CtlException;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.DumperOptions.FlowStyle;
import org.yaml.snakeyaml.DumperOptions.ScalarStyle;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.representer.Representer;

/**
 * YAML 1.1 as configuration files and scripts have it: keys sorted, lines up to 200 characters,
 * texts of several lines quoted.
 */
public final class OperatorYaml {

    private static final Logger LOG = LoggerFactory.getLogger(OperatorYaml.class);
    private static final int WIDTH = 200;

    private OperatorYaml() {}

    /** The value in block style; ends with a line feed. */
    public static String block(@Nullable Object value) {
        return dump(value, FlowStyle.BLOCK);
    }

    /** The value in one line, without line feed: <code>{clonefrom: true}</code>. */
    public static String flow(@Nullable Object value) {
        return dump(value, FlowStyle.FLOW).strip();
    }

    /**
     * Reads a YAML 1.1 document into nested maps with text keys, lists and scalars; what looks like
     * a date stays text as it was written.
     *
     * @param what names the document in an error
     * @throws CtlException if it isn't YAML
     */
    public static @Nullable Object parse(String text, String what) {
        try {
            return YamlReader.sorted(
                    YamlReader.parseDynamic(
                            text,
                            twice ->
                                    LOG.warn(
                                            "{} has the key {} twice. The one in line {} counts",
                                            what,
                                            twice.key(),
                                            twice.secondLine())));
        } catch (YamlReader.InvalidYamlException e) {
            throw new CtlException(what + " " + e.getMessage(), e);
        }
    }

    /** As {@link #parse}, for a document that must hold a mapping; an empty one is empty. */
    public static Map<String, @Nullable Object> parseMapping(String text, String what) {
        Object value = parse(text, what);
        if (value == null) {
            return new TreeMap<>();
        }
        if (!(value instanceof Map<?, ?> map)) {
            throw new CtlException(what + " does not contain a mapping of keys to values");
        }
        Map<String, @Nullable Object> mapping = new TreeMap<>();
        map.forEach((key, item) -> mapping.put(String.valueOf(key), item));
        return mapping;
    }

    private static String dump(@Nullable Object value, FlowStyle style) {
        DumperOptions options = new DumperOptions();
        options.setDefaultFlowStyle(style);
        options.setWidth(WIDTH);
        options.setAllowUnicode(true);
        return new Yaml(new QuotingRepresenter(options), options).dump(YamlReader.sorted(value));
    }

    /** Leaves the quoting of texts of several lines to the emitter, instead of a literal block. */
    private static final class QuotingRepresenter extends Representer {
        QuotingRepresenter(DumperOptions options) {
            super(options);
            representers.put(
                    String.class,
                    data -> representScalar(Tag.STR, data.toString(), ScalarStyle.PLAIN));
        }
    }
}
