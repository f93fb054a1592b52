package io.kumki.agent.postgres.rejoin.data;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.GeneratedConf;
import io.kumki.common.files.AtomicFiles;
import io.kumki.common.files.ForeignText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The configuration files' copies {@code NAME.backup} in the data directory. They travel with a
 * clone, so a configuration that is outside the data directory can be made from them on a fresh
 * machine. A member's existing files there are never replaced.
 */
public final class ConfigBackups {

    private static final Logger LOG = LoggerFactory.getLogger(ConfigBackups.class);

    private ConfigBackups() {}

    /** Puts copies in place of files that are missing; an absent pg_ident.conf becomes empty. */
    public static void restore(PostgresConfig config) throws IOException {
        Path configDir = config.files().configDir();
        Path dataDir = config.files().dataDir();
        Files.createDirectories(configDir);
        boolean own = hasOwn(config);
        for (String name : names(config)) {
            Path file = configDir.resolve(name);
            Path copy = dataDir.resolve(name + ".backup");
            boolean ident = name.equals("pg_ident.conf");
            // the member's own file becomes the base file
            boolean superseded = own && name.equals(base(config));
            if (Files.exists(file) || superseded || !Files.exists(copy) && !ident) {
                continue;
            }
            String content = Files.exists(copy) ? ForeignText.read(copy) : "";
            write(
                    file,
                    dataDir,
                    name.equals(base(config)) ? usable(content, configDir, dataDir) : content);
        }
    }

    /** Whether the member has a main file that no agent wrote. */
    private static boolean hasOwn(PostgresConfig config) throws IOException {
        Path main = config.files().configDir().resolve(config.files().configBaseName() + ".conf");
        return Files.isRegularFile(main) && !GeneratedConf.isGenerated(main);
    }

    /** Leaves out includes of files that only the source has, and the source's data directory. */
    private static String usable(String content, Path configDir, Path dataDir) {
        List<String> lines = new ArrayList<>(content.lines().toList());
        lines.replaceAll(line -> {
            Optional<Path> missing =
                    GeneratedConf.needed(line).map(configDir::resolve).filter(Files::notExists);
            missing.ifPresent(path ->
                    LOG.atWarn()
                            .addKeyValue("file", path)
                            .log(
                                    "the copied configuration includes a file that this member doesn't have; leaving it out"));
            boolean elsewhere =
                    line.matches("(?i)\\s*data_directory\\b.*")
                            && !line.contains("'" + dataDir + "'");
            return missing.isPresent() || elsewhere ? "# not on this member: " + line : line;
        });
        return String.join("\n", lines) + "\n";
    }

    /** Makes the copies; to be called when the server runs with its files. */
    public static void save(PostgresConfig config) throws IOException {
        Path dataDir = config.files().dataDir();
        for (String name : names(config)) {
            Path file = config.files().configDir().resolve(name);
            if (Files.isRegularFile(file)) {
                write(dataDir.resolve(name + ".backup"), dataDir, ForeignText.read(file));
            }
        }
    }

    /**
     * Updates the copy of {@code pg_hba.conf}. Call it when the running server has accepted that
     * file.
     */
    public static void updateAccessRules(PostgresConfig config) throws IOException {
        Path dataDir = config.files().dataDir();
        Path file = config.files().configDir().resolve("pg_hba.conf");
        Path copy = dataDir.resolve("pg_hba.conf.backup");
        if (names(config).contains("pg_hba.conf")
                && Files.exists(copy)
                && Files.mismatch(file, copy) >= 0) {
            write(copy, dataDir, ForeignText.read(file));
        }
    }

    private static void write(Path file, Path dataDir, String content) throws IOException {
        AtomicFiles.Access access =
                file.startsWith(dataDir)
                        ? AtomicFiles.Access.in(dataDir)
                        : AtomicFiles.Access.OWNER;
        AtomicFiles.replace(file, content, access);
    }

    private static String base(PostgresConfig config) {
        return config.files().configBaseName() + ".base.conf";
    }

    private static List<String> names(PostgresConfig config) {
        List<String> names = new ArrayList<>();
        names.add(config.files().configBaseName() + ".conf");
        if (config.files().customConf().isEmpty()) {
            names.add(base(config));
        }
        if (!config.parameters().containsKey("hba_file")) {
            names.add("pg_hba.conf");
        }
        if (!config.parameters().containsKey("ident_file")) {
            names.add("pg_ident.conf");
        }
        return names;
    }
}
