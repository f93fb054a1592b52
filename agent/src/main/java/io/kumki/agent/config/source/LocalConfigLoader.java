package io.kumki.agent.config.source;

import io.kumki.config.InvalidConfigException;
import io.kumki.config.Problem;
import io.kumki.config.environment.OwnVariables;
import io.kumki.config.source.ConfigSources;
import io.kumki.config.source.EnvironmentConfig;
import io.kumki.dcs.json.ConfigPatch;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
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

    /** The file or directory, if one was given. */
    public Optional<Path> path() {
        return path;
    }

    private LocalConfig loadSources(EnvironmentConfig environment) throws InvalidConfigException {
        List<String> warnings = new ArrayList<>();
        List<Problem> mistakes = new ArrayList<>();
        if (path.isPresent() && (hadFile || Files.exists(path.get()))) {
            SortedMap<String, String> origins = new TreeMap<>();
            Map<String, @Nullable Object> tree = ConfigSources.files(path.get(), origins, mistakes);
            hadFile = true;
            if (environment.whole().isPresent() && variables.containsKey(OwnVariables.IMAGE)) {
                // the image always has a file
                String name = "KUMKI_CONFIGURATION";
                Map<String, @Nullable Object> whole =
                        ConfigSources.mapping(environment.whole().get(), name, mistakes);
                tree = ConfigPatch.apply(tree, whole);
                ConfigSources.trace("", whole, name, origins);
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
            Map<String, @Nullable Object> tree =
                    ConfigSources.mapping(environment.whole().get(), name, mistakes);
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
}
