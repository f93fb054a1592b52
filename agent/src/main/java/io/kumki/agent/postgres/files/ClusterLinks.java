package io.kumki.agent.postgres.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The links that lead out of a data directory, and the entries behind them that belong to the
 * cluster. Other entries don't, such as another major version's tablespace, a WAL archive or {@code
 * lost+found}.
 *
 * @param wal where {@code pg_wal} leads to; empty if it is a directory
 * @param tablespaces the location by the link
 */
public record ClusterLinks(Optional<Path> wal, SortedMap<Path, Path> tablespaces) {

    /** What PostgreSQL makes in its WAL directory: segments, histories and its own folders. */
    private static final Pattern WAL =
            Pattern.compile(
                    WalSegment.PATTERN
                            + "(\\..*)?|[0-9A-F]{8}\\.history(\\..*)?|archive_status|summaries"
                            + "|xlogtemp\\..*|RECOVERY(XLOG|HISTORY)|"
                            + Pattern.quote(KumkiFile.FETCH_STATE.text())
                            + ".*");

    public ClusterLinks {
        tablespaces = Collections.unmodifiableSortedMap(new TreeMap<>(tablespaces));
    }

    /** Links that lead nowhere are left out. */
    public static ClusterLinks of(Path dataDir) throws IOException {
        SortedMap<Path, Path> tablespaces = new TreeMap<>();
        for (Path link : entries(dataDir.resolve("pg_tblspc"))) {
            if (leads(link)) {
                tablespaces.put(link, link.toRealPath());
            }
        }
        Path wal = dataDir.resolve("pg_wal");
        return new ClusterLinks(
                leads(wal) ? Optional.of(wal.toRealPath()) : Optional.empty(), tablespaces);
    }

    /** The targets of all links. */
    public List<Path> places() {
        return Stream.concat(wal.stream(), tablespaces.values().stream()).toList();
    }

    private static boolean leads(Path link) {
        return Files.isSymbolicLink(link) && Files.isDirectory(link);
    }

    /** What the cluster in {@code dataDir} has at a tablespace's location. */
    public static List<Path> tablespaceEntries(Path dataDir, Path location) throws IOException {
        return tablespaceEntries(DataDirectories.major(dataDir), location);
    }

    public static List<Path> tablespaceEntries(int major, Path location) throws IOException {
        String prefix = "PG_" + major + "_";
        return entries(location).stream().filter(entry -> name(entry).startsWith(prefix)).toList();
    }

    public static List<Path> walEntries(Path directory) throws IOException {
        return entries(directory).stream()
                .filter(entry -> WAL.matcher(name(entry)).matches())
                .toList();
    }

    /** The entries of a directory; none if it doesn't exist. */
    public static List<Path> entries(Path directory) throws IOException {
        try (Stream<Path> listed = Files.list(directory)) {
            return listed.sorted().toList();
        } catch (NoSuchFileException e) {
            return List.of();
        }
    }

    public static String name(Path path) {
        return String.valueOf(path.getFileName());
    }
}
