package io.kumki.ctl.setup;

import io.kumki.config.Section;
import io.kumki.config.YamlReader;
import io.kumki.ctl.console.CtlException;
import io.kumki.dcs.cluster.LenientValues;
import io.kumki.dcs.cluster.Spelling;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A YAML mapping that is read strictly: an unknown key or a value of another type is an error. */
final class YamlFields {

    private final Section section;

    YamlFields(@Nullable Object value, List<String> keys) {
        if (!(value instanceof Map)) {
            throw new CtlException("expected a mapping with the keys " + String.join(", ", keys));
        }
        section = Section.of(value);
        for (String key : section.values().keySet()) {
            if (!keys.contains(key)) {
                throw new CtlException(
                        "the key "
                                + Syntax.shown(key)
                                + " is unknown. "
                                + Spelling.meant(key, keys)
                                        .map(meant -> "Did you mean " + meant + "?")
                                        .orElse("Use " + String.join(", ", keys)));
            }
        }
    }

    /** Reads a file's text. Every error names the file. */
    static <T> T read(String text, String file, List<String> keys, Function<YamlFields, T> reader) {
        return readTree(text, file, tree -> reader.apply(new YamlFields(tree, keys)));
    }

    /** Like {@link #read}, for a reader that checks the keys itself. */
    static <T> T readTree(String text, String file, Function<@Nullable Object, T> reader) {
        List<YamlReader.DuplicateKey> twice = new ArrayList<>();
        try {
            Object tree = YamlReader.parse(text, twice::add);
            if (!twice.isEmpty()) {
                throw new CtlException(
                        "line %d repeats the key %s. Keep only one"
                                .formatted(
                                        twice.getFirst().secondLine(),
                                        Syntax.shown(twice.getFirst().key())));
            }
            return reader.apply(tree);
        } catch (YamlReader.InvalidYamlException e) {
            throw new CtlException(file + " " + e.getMessage(), e);
        } catch (CtlException e) {
            throw new CtlException(file + ": " + e.getMessage(), e);
        }
    }

    /** The error doesn't show the value, which may be a password. */
    String text(String key) {
        if (required(key) instanceof String text) {
            return text;
        }
        throw new CtlException(key + " must be a text. Put it in quotes");
    }

    Optional<String> optionalText(String key) {
        return Optional.of(key).filter(this::has).map(this::text);
    }

    /** A text, or what YAML has read as a number. */
    String word(String key) {
        return required(key).toString();
    }

    Optional<String> textOrFalse(String key) {
        return LenientValues.bool(required(key)).orElse(true)
                ? Optional.of(text(key))
                : Optional.empty();
    }

    YamlFields mapping(String key, List<String> keys) {
        return new YamlFields(required(key), keys);
    }

    boolean has(String key) {
        return section.has(key);
    }

    boolean flag(String key) {
        return section.has(key)
                && LenientValues.bool(section.get(key))
                        .orElseThrow(() -> wrong(key, "true or false"));
    }

    int count(String key) {
        String text = required(key).toString();
        if (!text.matches("\\d{1,9}")) {
            throw wrong(key, "a whole number from 0");
        }
        return Integer.parseInt(text);
    }

    /** A single value counts as a list of one. */
    List<?> list(String key) {
        return switch (section.get(key)) {
            case null -> List.of();
            case List<?> list -> list;
            case Object single -> List.of(single);
        };
    }

    List<String> texts(String key) {
        if (!list(key).stream().allMatch(String.class::isInstance)) {
            throw wrong(key, "a list of texts");
        }
        return list(key).stream().map(String.class::cast).toList();
    }

    private Object required(String key) {
        Object value = section.get(key);
        if (value == null) {
            throw new CtlException("the key " + key + " is missing");
        }
        return value;
    }

    private CtlException wrong(String key, String allowed) {
        return new CtlException(
                key
                        + " is "
                        + Syntax.shown(String.valueOf(section.get(key)))
                        + ", but must be "
                        + allowed);
    }
}
