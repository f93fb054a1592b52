package io.kumki.ctl.config;

import io.kumki.config.InvalidConfigException;
import io.kumki.config.Problem;
import io.kumki.config.environment.ImageFiles;
import io.kumki.config.environment.OwnVariables;
import io.kumki.config.source.ConfigSources;
import io.kumki.config.source.EnvironmentConfig;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.output.OperatorYaml;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the configuration: a YAML file, or all {@code *.yml} and {@code *.yaml} files of a
 * directory in the order of their names, overridden by environment variables. Without a file {@code
 * PATRONI_CONFIGURATION} is the whole configuration if it is set.
 */
public final class ConfigSource {

    private static final Logger LOG = LoggerFactory.getLogger(ConfigSource.class);

    private ConfigSource() {}

    /**
     * @param variables the whole environment; see {@link OwnVariables}
     * @param named the path the operator named; it must exist. Null: the default path, which may be
     *     missing
     * @throws CtlException naming the file, if it can't be read
     */
    public static Map<String, @Nullable Object> load(
            @Nullable String named, Map<String, String> variables) {
        Path path = named == null ? defaultPath(variables) : Path.of(named);
        EnvironmentConfig environment = EnvironmentConfig.forClient(variables);
        environment.warnings().forEach(warning -> LOG.atWarn().log(warning));
        // most likely a secret of the server that this user may not read and the client doesn't
        // need
        environment
                .problems()
                .forEach(problem ->
                        LOG.atWarn()
                                .addKeyValue("variable", problem.path())
                                .addKeyValue("value", problem.shown())
                                .log(problem.message()));

        boolean readable = Files.isReadable(path);
        if (named != null && !readable) {
            throw new CtlException(
                    "Provided config file "
                            + named
                            + " not existing or no read rights."
                            + " Check the -c/--config-file parameter");
        }
        if (readable) {
            Map<String, @Nullable Object> file =
                    variables.containsKey(OwnVariables.IMAGE)
                            ? inImage(read(path), variables, environment)
                            : read(path);
            return ConfigTree.merge(file, environment.tree());
        }
        return environment
                .whole()
                .map(text -> OperatorYaml.parseMapping(text, EnvironmentConfig.WHOLE))
                .orElse(environment.tree());
    }

    /**
     * In the container image the agent has more sources than its file, and the client follows it.
     */
    private static Map<String, @Nullable Object> inImage(
            Map<String, @Nullable Object> file,
            Map<String, String> variables,
            EnvironmentConfig own) {
        Path defaults = Path.of(ImageFiles.CLIENT_DEFAULTS);
        Map<String, @Nullable Object> tree =
                Files.isReadable(defaults) ? ConfigTree.merge(read(defaults), file) : file;
        String whole = own.whole().orElse("");
        if (!whole.isBlank()) {
            tree = ConfigTree.merge(tree, OperatorYaml.parseMapping(whole, "KUMKI_CONFIGURATION"));
        }
        for (String name : List.of("POSTGRES_USER", "POSTGRES_PASS", "POSTGRES_PASSWORD")) {
            String key = name.equals("POSTGRES_USER") ? "username" : "password";
            for (String value : OwnVariables.foreign(name, variables).values().values()) {
                tree = ConfigTree.set(tree, "postgresql.authentication.superuser." + key, value);
            }
        }
        return tree;
    }

    /** Reads the agent's own configuration, which usually only its user may read. */
    public static Map<String, @Nullable Object> loadNodeFile(
            Path file, Map<String, String> variables) {
        if (!Files.isReadable(file)) {
            throw new CtlException(
                    "this user can't read "
                            + file
                            + ". Run kumkictl as the agent's user (sudo -u postgres kumkictl ...), or name another file with -c");
        }
        return ConfigTree.merge(read(file), EnvironmentConfig.forClient(variables).tree());
    }

    private static Path defaultPath(Map<String, String> environment) {
        String base = environment.getOrDefault("XDG_CONFIG_HOME", "");
        Path directory =
                base.isEmpty()
                        ? Path.of(environment.getOrDefault("HOME", "/"), ".config")
                        : Path.of(base);
        return directory.resolve("patroni").resolve("patronictl.yaml");
    }

    private static Map<String, @Nullable Object> read(Path path) {
        List<Problem> mistakes = new ArrayList<>();
        try {
            Map<String, @Nullable Object> tree =
                    ConfigSources.files(path, new TreeMap<>(), mistakes);
            mistakes.forEach(mistake -> LOG.atWarn().log(mistake.sentence()));
            return tree;
        } catch (InvalidConfigException e) {
            throw new CtlException(
                    e.problems().stream()
                            .map(problem -> problem.path() + " " + problem.message())
                            .collect(Collectors.joining("\n")),
                    e);
        }
    }
}
