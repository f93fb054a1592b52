package io.kumki.agent.postgres.isolated;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.GeneratedConf;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.common.files.ForeignText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The configuration that the member's real server would start with, as the text of one file. It has
 * the operator's own file, then the parameters, and then {@code ALTER SYSTEM}. Calls block.
 *
 * @param directory has the files that will be in the data directory at that start
 */
record MemberConfiguration(ServerSetup installation, Path directory) {

    String text() throws IOException {
        SortedMap<String, String> parameters = installation.parameters();
        parameters.keySet().removeAll(List.of("listen_addresses", "port", "cluster_name"));
        return ownFile()
                + GeneratedConf.lines(parameters)
                + include(directory.resolve("postgresql.auto.conf"));
    }

    private String ownFile() throws IOException {
        PostgresConfig.Files files = installation.config().files();
        String base = files.configBaseName() + ".base.conf";
        Optional<Path> own =
                Stream.concat(files.customConf().stream(), Stream.of(base))
                        .map(this::locate)
                        .filter(Files::isReadable)
                        .findFirst();
        // data from another tool still has its original file
        Path original = locate(files.configBaseName() + ".conf");
        if (own.isEmpty() && Files.exists(original) && !GeneratedConf.isGenerated(original)) {
            own = Optional.of(original);
        }
        if (directory.equals(files.dataDir())) {
            return own.map(MemberConfiguration::include).orElse("");
        }
        // a new machine gets its base file from this copy
        Path file = own.orElse(directory.resolve(base + ".backup"));
        Path home = own.map(path -> path.resolveSibling(".")).orElse(files.configDir());
        return Files.exists(file) ? withPresentPaths(file, home) : "";
    }

    /**
     * A file's text, with includes that work before the data is in its place.
     *
     * @param home where its relative includes begin
     */
    private String withPresentPaths(Path file, Path home) throws IOException {
        return ForeignText.read(file)
                .lines()
                .map(line -> withPresentPath(line, home))
                .collect(Collectors.joining("\n", "", "\n"));
    }

    private String withPresentPath(String line, Path home) {
        SortedMap<String, String> setting = new TreeMap<>();
        GeneratedConf.parse(line, setting);
        if (setting.isEmpty() || !setting.firstKey().matches("include(_dir|_if_exists)?")) {
            return line;
        }
        Path file =
                locate(home.resolve(setting.firstEntry().getValue()).toAbsolutePath().toString());
        return Files.exists(file)
                ? GeneratedConf.lines(Map.of(setting.firstKey(), file.toString()))
                : "";
    }

    /** Where the file is at present that the configuration knows by this name. */
    private Path locate(String name) {
        PostgresConfig.Files files = installation.config().files();
        Path data = files.dataDir().toAbsolutePath().normalize();
        Path file = files.configDir().resolve(name).toAbsolutePath().normalize();
        return file.startsWith(data)
                ? directory.toAbsolutePath().resolve(data.relativize(file))
                : file;
    }

    private static String include(Path file) {
        return GeneratedConf.lines(Map.of("include_if_exists", file.toAbsolutePath().toString()));
    }
}
