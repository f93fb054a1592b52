package io.kumki.agent.cluster;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Reads the files of a running node. Its temporary files may vanish at any moment. */
final class LiveFiles {

    private LiveFiles() {}

    /** The directory and all that it contains, parents first. */
    static List<Path> below(Path directory) throws IOException {
        List<Path> all = new ArrayList<>(List.of(directory));
        try (Stream<Path> entries = Files.list(directory)) {
            for (Path entry : entries.toList()) {
                boolean descends = Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS);
                all.addAll(descends ? below(entry) : List.of(entry));
            }
        } catch (NoSuchFileException _) {
            return List.of();
        }
        return List.copyOf(all);
    }

    static void copyTree(Path from, Path to) throws IOException {
        for (Path file : below(from)) {
            try {
                Files.copy(
                        file,
                        to.resolve(from.relativize(file)),
                        StandardCopyOption.COPY_ATTRIBUTES);
            } catch (NoSuchFileException e) {
                if (Files.notExists(to)) {
                    throw e;
                }
            }
        }
    }

    /** The file's bytes as text; empty if the file is gone. */
    static String text(Path file) throws IOException {
        try {
            return Files.readString(file, StandardCharsets.ISO_8859_1);
        } catch (NoSuchFileException _) {
            return "";
        }
    }

    static Path named(String name, Path directory) throws IOException {
        return below(directory).stream()
                .filter(file -> file.endsWith(name))
                .findFirst()
                .orElseThrow(() -> new NoSuchFileException(name + " below " + directory));
    }
}
