package io.kumki.config.source;

import io.kumki.config.InvalidConfigException;
import io.kumki.config.Problem;
import io.kumki.config.Section;
import io.kumki.config.YamlReader;
import io.kumki.dcs.json.ConfigPatch;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads a YAML file, or merges those of a directory in the order of their names. */
public final class ConfigSources {

    private static final String SITE = "site";

    private ConfigSources() {}

    /**
     * @param origins receives the file of each value of a directory's files
     */
    public static Map<String, @Nullable Object> files(
            Path path, SortedMap<String, String> origins, List<Problem> mistakes)
            throws InvalidConfigException {
        if (Files.isRegularFile(path)) {
            return mapping(read(path), path.toString(), mistakes);
        }
        if (!Files.isDirectory(path)) {
            throw new InvalidConfigException(
                    path.toString(),
                    path.toString(),
                    Files.exists(path)
                            ? "config path " + path + " is neither directory nor file"
                            : "the file is gone; it was there before");
        }
        Map<String, @Nullable Object> tree = new LinkedHashMap<>();
        long characters = 0;
        for (Path file : yamlFiles(path)) {
            String text = read(file);
            characters += text.length();
            refuseTooLarge(path, characters);
            Map<String, @Nullable Object> content = mapping(text, file.toString(), mistakes);
            boolean emptySite =
                    content.containsKey(SITE)
                            && content.get(SITE) == null
                            && tree.get(SITE) == null;
            tree = ConfigPatch.apply(tree, content);
            if (emptySite) {
                tree.put(SITE, null); // it removes nothing, so the validation reports it
            }
            if (YamlText.size(tree) > YamlReader.MAX_NODES) {
                throw new InvalidConfigException(
                        path.toString(), path.toString(), YamlReader.TOO_MANY_NODES);
            }
            trace("", content, file.toString(), origins);
        }
        return tree;
    }

    /** Records the source of each value. */
    public static void trace(
            String prefix, Map<?, ?> content, String file, SortedMap<String, String> origins) {
        content.forEach((key, value) -> {
            if (value instanceof Map<?, ?> inner && !inner.isEmpty()) {
                trace(prefix + key + ".", inner, file, origins);
            } else {
                origins.put(prefix + key, file);
            }
        });
    }

    private static List<Path> yamlFiles(Path directory) throws InvalidConfigException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.filter(Files::isRegularFile)
                    .filter(file ->
                            file.toString().endsWith(".yml") || file.toString().endsWith(".yaml"))
                    .sorted(Comparator.comparing(ConfigSources::nameBytes, Arrays::compareUnsigned))
                    .toList();
        } catch (IOException e) {
            throw unreadable(directory, e);
        }
    }

    private static byte[] nameBytes(Path file) {
        return String.valueOf(file.getFileName()).getBytes(StandardCharsets.UTF_8);
    }

    private static String read(Path file) throws InvalidConfigException {
        try {
            refuseTooLarge(file, Files.size(file));
            return Files.readString(file);
        } catch (CharacterCodingException e) {
            throw new InvalidConfigException(
                    file.toString(), file.toString(), "is not UTF-8 text: save it as UTF-8");
        } catch (IOException e) {
            throw unreadable(file, e);
        }
    }

    private static void refuseTooLarge(Path path, long bytes) throws InvalidConfigException {
        if (bytes > YamlReader.MAX_CHARACTERS) {
            throw new InvalidConfigException(
                    path.toString(),
                    path.toString(),
                    "is too large: Kumki takes at most %,d bytes of configuration"
                            .formatted(YamlReader.MAX_CHARACTERS));
        }
    }

    private static InvalidConfigException unreadable(Path path, IOException e) {
        return new InvalidConfigException(
                path.toString(),
                path.toString(),
                "can't be read: " + e + "; check that it exists and that this user may read it");
    }

    /** A text without any content is an empty mapping. */
    public static Map<String, @Nullable Object> mapping(
            String text, String source, List<Problem> mistakes) throws InvalidConfigException {
        Object value = YamlText.parse(text, source, mistakes);
        if (value != null && !(value instanceof Map<?, ?>)) {
            throw new InvalidConfigException(
                    source,
                    source,
                    "does not contain a dict: its top level must be \"key: value\" lines, such as"
                            + " \"scope: main\"");
        }
        return new LinkedHashMap<>(Section.of(value).values());
    }
}
