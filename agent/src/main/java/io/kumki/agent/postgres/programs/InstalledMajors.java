package io.kumki.agent.postgres.programs;

import io.kumki.agent.config.PostgresConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds the programs of a major version beside the configured ones, because an upgrade can't edit
 * {@code bin_dir}. Blocks.
 */
final class InstalledMajors {
    private static final Pattern LAST_MAJOR = Pattern.compile("(.*)(?<!\\d)[1-9]\\d(?!\\d)(.*)");
    private static final Pattern VERSION = Pattern.compile("\\) (\\d+)");

    /** By the path and modification time of a program. */
    private static final Map<String, Integer> KNOWN = new ConcurrentHashMap<>();

    private InstalledMajors() {}

    /**
     * The directory of that version's programs. It is the configured one if that has them, or if no
     * other does.
     */
    static Optional<Path> directory(PostgresConfig.Files files, int major) {
        Optional<Path> configured = files.binDir();
        Optional<Path> sibling =
                configured
                        .map(path -> LAST_MAJOR.matcher(path.toString()))
                        .filter(Matcher::matches)
                        .map(name -> Path.of(name.group(1) + major + name.group(2)));
        if (major == 0 || sibling.isPresent() && sibling.equals(configured)) {
            return configured;
        }
        String server = files.binNames().getOrDefault("postgres", "postgres");
        Optional<Path> found =
                Stream.concat(
                                sibling.stream(),
                                Stream.of(
                                        Path.of("/usr/lib/postgresql/" + major + "/bin"),
                                        Path.of("/usr/pgsql-" + major + "/bin")))
                        .filter(path -> Files.isExecutable(path.resolve(server)))
                        .findFirst();
        if (found.isEmpty()) {
            return configured;
        }
        int own = remembered(configured.map(path -> path.resolve(server)).orElse(Path.of(server)));
        // the old version may be uninstalled, but a wrong bin_dir must stay an error
        return own == major || own == 0 && !found.equals(sibling) ? configured : found;
    }

    private static int remembered(Path server) {
        String key = server + " " + server.toFile().lastModified();
        int major = KNOWN.getOrDefault(key, 0);
        if (major == 0) {
            major = of(server.toString());
            KNOWN.put(key, major);
        }
        return major;
    }

    /** The major version of a {@code postgres} program; 0 if it can't be found out. */
    static int of(String server) {
        Matcher matcher =
                VERSION.matcher(
                        Programs.run(ProgramCall.of(List.of(server, "--version")).inEnglish())
                                .stdout());
        return matcher.find() ? Integer.parseInt(matcher.group(1)) : 0;
    }
}
