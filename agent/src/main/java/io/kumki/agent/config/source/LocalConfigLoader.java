package io.kumki.agent.config.source;

import io.kumki.agent.config.InvalidConfigException;
import io.kumki.agent.config.Problem;
import io.kumki.agent.config.Section;
import io.kumki.dcs.config.YamlReader;
import io.kumki.dcs.environment.OwnVariables;
import io.kumki.dcs.json.ConfigPatch;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the local configuration: a YAML file or all of a directory, with the environment merged
 * over it; without a file the variable {@code PATRONI_CONFIGURATION} alone; else the environment
 * alone. In the container image {@link ImageDefaults} fill in missing keys.
 *
 * <p>Merging is by key: mapping into mapping, anything else replaces, a null removes. Each {@link
 * #load()} reads the files again, those that hold the value of a variable too.
 */
public final class LocalConfigLoader {

    private final Optional<Path> path;
    private final Map<String, String> variables;
    private final ImageDefaults image;
    private final Conventions conventions;
    private boolean hadFile;

    /** Applies further variables, such as those that other container images use. */
    @FunctionalInterface
    public interface Conventions {
        /**
         * @param fixed paths that {@code KUMKI_} or {@code PATRONI_} variables have set
         */
        LocalConfig apply(LocalConfig written, Set<String> fixed);
    }

    /**
     * @param path file or directory; one that doesn't exist is as if none was given
     * @param environment all variables of the process; unrelated ones are ignored
     */
    public LocalConfigLoader(Optional<Path> path, Map<String, String> environment) {
        this(path, environment, (written, _) -> written);
    }

    /** As above, and applies {@code conventions} at each load. */
    public LocalConfigLoader(
            Optional<Path> path, Map<String, String> environment, Conventions conventions) {
        this.conventions = conventions;
        this.path = path;
        this.variables = Map.copyOf(environment);
        this.image = new ImageDefaults(environment);
    }

    /**
     * @throws InvalidConfigException if a file can't be read or isn't a mapping, or nothing is
     *     configured at all; nothing else is checked here
     */
    public LocalConfig load() throws InvalidConfigException {
        EnvironmentConfig environment = EnvironmentConfig.of(variables);
        LocalConfig loaded = loadSources(environment);
        if (loaded.tree().isEmpty() && loaded.problems().isEmpty()) {
            Optional<String> absent = path.filter(file -> !Files.exists(file)).map(Path::toString);
            String source = absent.orElse(loaded.source());
            throw new InvalidConfigException(
                    source,
                    source,
                    (absent.isPresent() ? "does not exist. " : "Config is empty. ")
                            + "Name a YAML file or a directory of them as argument, or set"
                            + " KUMKI_* or PATRONI_* variables");
        }
        return image.under(conventions.apply(loaded, environment.origins().keySet()));
    }

    private LocalConfig loadSources(EnvironmentConfig environment) throws InvalidConfigException {
        List<String> warnings = new ArrayList<>();
        List<Problem> mistakes = new ArrayList<>();
        if (path.isPresent() && (hadFile || Files.exists(path.get()))) {
            SortedMap<String, String> origins = new TreeMap<>();
            Map<String, @Nullable Object> tree = files(path.get(), origins, mistakes);
            hadFile = true;
            if (environment.whole().isPresent() && variables.containsKey(OwnVariables.IMAGE)) {
                // the image always has a file
                String name = "KUMKI_CONFIGURATION";
                Map<String, @Nullable Object> whole =
                        mapping(environment.whole().get(), name, mistakes);
                tree = ConfigPatch.apply(tree, whole);
                trace("", whole, name, origins);
            }
            warnings.addAll(environment.warnings());
            origins.putAll(environment.origins());
            return new LocalConfig(
                    path.get().toString(),
                    ConfigPatch.apply(tree, environment.tree()),
                    origins,
                    environment.problems(),
                    mistakes,
                    warnings,
                    Optional.empty());
        }
        path.ifPresent(
                absent -> warnings.add(absent + " does not exist: only the environment is used"));
        if (environment.whole().isPresent()) {
            String name = EnvironmentConfig.WHOLE;
            Map<String, @Nullable Object> tree = mapping(environment.whole().get(), name, mistakes);
            return new LocalConfig(
                    name, tree, new TreeMap<>(), List.of(), mistakes, warnings, Optional.empty());
        }
        warnings.addAll(environment.warnings());
        return new LocalConfig(
                "environment",
                environment.tree(),
                environment.origins(),
                environment.problems(),
                mistakes,
                warnings,
                Optional.empty());
    }

    /**
     * @param origins receives the file of each value of a directory's files
     */
    private static Map<String, @Nullable Object> files(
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
            tree = ConfigPatch.apply(tree, content);
            if (YamlText.size(tree) > YamlReader.MAX_NODES) {
                throw new InvalidConfigException(
                        path.toString(), path.toString(), YamlReader.TOO_MANY_NODES);
            }
            trace("", content, file.toString(), origins);
        }
        return tree;
    }

    private static void trace(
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
                    .sorted(
                            Comparator.comparing(
                                    LocalConfigLoader::nameBytes, Arrays::compareUnsigned))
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
                    "is too large: an agent takes at most %,d bytes of configuration"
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
    private static Map<String, @Nullable Object> mapping(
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
