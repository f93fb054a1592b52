package io.kumki.agent.postgres.files;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Finds files of Kumki's that {@link KumkiFile} lacks. */
public final class UnlistedFiles {

    private UnlistedFiles() {}

    public static List<String> around(Path data) {
        return Stream.of(
                        names(data),
                        names(data.resolve("pg_wal")),
                        names(data.resolveSibling(".")).filter(name -> name.contains(".kumki")))
                .flatMap(names -> names)
                .filter(name ->
                        name.matches("(?i).*kumki.*")
                                && Stream.of(KumkiFile.values())
                                        .noneMatch(file -> matches(file, name)))
                .toList();
    }

    private static boolean matches(KumkiFile file, String name) {
        return name.matches(
                (file.place == KumkiFile.Place.BESIDE ? ".+" : "")
                        + file.pattern.replace(".", "\\.").replace("*", ".*"));
    }

    private static Stream<String> names(Path directory) {
        return Stream.ofNullable(directory.toFile().list()).flatMap(Stream::of);
    }
}
