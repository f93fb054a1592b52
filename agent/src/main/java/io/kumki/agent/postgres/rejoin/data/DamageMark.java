package io.kumki.agent.postgres.rejoin.data;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.common.files.AtomicFiles;
import io.kumki.common.files.ForeignText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Remembers where PostgreSQL has found damaged pages, because a crash or a reset of the statistics
 * clears its counter. Calls block, and must not overlap.
 *
 * <p>The file is beside the data directory, so no backup, copy or rewind carries or removes it. It
 * applies only to the {@code PG_VERSION} that it names by inode and creation time. A rewind keeps
 * that file, as it keeps the damaged page. A base backup or a restore creates another.
 *
 * @param file the mark, which an operator deletes after a repair
 * @param noted lists the failures that were already marked, so that they don't bring the mark back
 */
public record DamageMark(Path dataDir, Path file, Path noted) {

    private static final String TEXT =
            """
            PostgreSQL has found damaged pages in the places below. Delete this file after a repair.
            It has no effect after a base backup or a restore has replaced the data.

            """;

    /**
     * The last checksum failure that the server has counted in one place.
     *
     * @param place such as {@code the database shop}, in one line
     */
    public record Failure(long databaseOid, String place, Instant time) {

        private String line() {
            return databaseOid + " " + time;
        }
    }

    /** Tells the present data from any copy of it. */
    private record Origin(String line, Instant created) {}

    public static DamageMark of(PostgresConfig config) {
        return new DamageMark(
                config.files().dataDir(),
                OwnFiles.beside(config, KumkiFile.DAMAGED),
                OwnFiles.beside(config, KumkiFile.NOTED_FAILURES));
    }

    /** The marked places, and those of the counted failures that are new. It writes nothing. */
    public SortedSet<String> places(List<Failure> counted) throws IOException {
        NavigableSet<String> places = new TreeSet<>();
        Optional<Origin> origin = origin();
        if (origin.isPresent()) {
            lines(file).stream()
                    .dropWhile(line -> !line.equals(origin.get().line()))
                    .skip(1)
                    .forEach(places::add);
            added(counted, origin.get()).forEach(failure -> places.add(failure.place()));
        }
        return places;
    }

    /** Marks the counted failures that are new. */
    public void remember(List<Failure> counted) throws IOException {
        Optional<Origin> origin = origin();
        if (origin.isEmpty() || added(counted, origin.get()).isEmpty()) {
            return;
        }
        // the mark comes first, so that a killed agent loses no failure
        write(file, TEXT + origin.get().line() + "\n", places(counted).stream());
        write(noted, "", counted.stream().map(Failure::line));
    }

    /** For a new copy. A replica method that repairs data in place may keep its origin. */
    public void remove() throws IOException {
        Files.deleteIfExists(file);
    }

    /** A failure that is older than the data came with the statistics of a copy's source. */
    private List<Failure> added(List<Failure> counted, Origin origin) throws IOException {
        List<String> known = lines(noted);
        return counted.stream()
                .filter(failure -> failure.time().isAfter(origin.created()))
                .filter(failure -> !known.contains(failure.line()))
                .toList();
    }

    private Optional<Origin> origin() throws IOException {
        try {
            Map<String, Object> attributes =
                    Files.readAttributes(dataDir.resolve("PG_VERSION"), "unix:ino,creationTime");
            Instant created =
                    ((FileTime) Objects.requireNonNull(attributes.get("creationTime"))).toInstant();
            return Optional.of(
                    new Origin("PG_VERSION " + attributes.get("ino") + " " + created, created));
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
    }

    private static List<String> lines(Path path) throws IOException {
        try {
            return ForeignText.read(path).lines().toList();
        } catch (NoSuchFileException _) {
            return List.of();
        }
    }

    private static void write(Path path, String head, Stream<String> lines) throws IOException {
        AtomicFiles.replace(
                path,
                lines.collect(Collectors.joining("\n", head, "\n")),
                AtomicFiles.Access.OWNER);
    }
}
