package io.kumki.agent.postgres.files;

import io.kumki.common.files.ForeignText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Follows the includes of PostgreSQL's configuration files. Calls block. */
public final class IncludedFiles {

    /** PostgreSQL's own limit. */
    private static final int MOST_LEVELS = 10;

    private IncludedFiles() {}

    /** The existing files and directories that these files include, at any depth. */
    public static Set<Path> of(List<Path> files) throws IOException {
        Set<Path> found = new LinkedHashSet<>();
        for (Path file : files) {
            follow(file, found, 0);
        }
        return found;
    }

    /** The files of a directory that {@code include_dir} reads. */
    public static List<Path> in(Path directory) throws IOException {
        return ClusterLinks.entries(directory).stream()
                .filter(file -> ClusterLinks.name(file).matches("[^.].*\\.conf"))
                .filter(Files::isRegularFile)
                .toList();
    }

    private static void follow(Path file, Set<Path> found, int level) throws IOException {
        if (level > MOST_LEVELS || !Files.isReadable(file)) {
            return;
        }
        for (String line : ForeignText.read(file).lines().toList()) {
            Optional<Path> path =
                    GeneratedConf.included(line)
                            .map(name -> file.resolveSibling(name).toAbsolutePath().normalize())
                            .filter(Files::isReadable);
            if (path.isPresent() && found.add(path.get())) {
                for (Path next :
                        Files.isDirectory(path.get()) ? in(path.get()) : List.of(path.get())) {
                    found.add(next);
                    follow(next, found, level + 1);
                }
            }
        }
    }
}
