package io.kumki.agent.postgres.rejoin.data;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records which entries outside a data directory belong to this member. A WAL directory and
 * tablespaces remain when an operator empties the data directory, and nothing links to them any
 * more. Without the record, they could belong to another running cluster.
 *
 * <p>The note names the member and the inode of what is noted, so a directory that was made later
 * isn't taken for it. It also has the data directory's inode, because a directory that was moved or
 * isn't mounted still needs these entries.
 */
public final class OutsidePlaces {

    public static final String NOTE = KumkiFile.OWNER.text();

    /** PostgreSQL makes it once in each WAL directory. */
    private static final String WAL_MARK = "archive_status";

    private static final Logger LOG = LoggerFactory.getLogger(OutsidePlaces.class);

    private OutsidePlaces() {}

    /**
     * Finds a missing location, such as a volume that isn't mounted yet. A server that starts
     * without it fails, or runs with incomplete data.
     *
     * @return what is missing and what to do; empty if all is there
     */
    public static Optional<String> missing(Path dataDir) throws IOException {
        Path wal = dataDir.resolve("pg_wal");
        boolean empty =
                ClusterLinks.walEntries(wal).isEmpty()
                        && !DataDirectories.backupLabel(dataDir)
                        && !DataDirectories.restoredByHand(dataDir);
        if (!Files.isDirectory(wal) || empty) {
            return Optional.of(without(wal, "the WAL"));
        }
        for (Path link : ClusterLinks.entries(dataDir.resolve("pg_tblspc"))) {
            if (Files.isSymbolicLink(link)
                    && ClusterLinks.tablespaceEntries(dataDir, link).isEmpty()) {
                return Optional.of(without(link, "a tablespace"));
            }
        }
        return Optional.empty();
    }

    private static String without(Path link, String what) throws IOException {
        String place = Files.isSymbolicLink(link) ? Files.readSymbolicLink(link) + "" : "" + link;
        return what + " isn't in " + place + ": is its volume mounted?";
    }

    /**
     * Writes the records for a data directory in use. Without them, a later copy needs an operator.
     */
    public static void note(PostgresConfig config) {
        try {
            noteAll(config);
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.toString())
                    .log("can't note which WAL directory and tablespaces are this member's");
        }
    }

    private static void noteAll(PostgresConfig config) throws IOException {
        Path dataDir = config.files().dataDir();
        ClusterLinks links = ClusterLinks.of(dataDir);
        if (links.wal().isPresent()) {
            Path wal = links.wal().get();
            write(config, wal, List.of(wal.resolve(WAL_MARK)));
        }
        for (Path location : links.tablespaces().values()) {
            write(config, location, ClusterLinks.tablespaceEntries(dataDir, location));
        }
    }

    private static void write(PostgresConfig config, Path place, List<Path> entries)
            throws IOException {
        StringBuilder text = new StringBuilder(member(config));
        for (Path entry : entries) {
            if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
                text.append(line(entry));
            }
        }
        AtomicFiles.replace(place.resolve(NOTE), text.toString(), AtomicFiles.Access.OWNER);
    }

    /**
     * What another cluster may have at a place to which a copy is about to go.
     *
     * @param entries PostgreSQL's entries at that location
     */
    public static List<Path> foreign(PostgresConfig config, Path place, List<Path> entries)
            throws IOException {
        Path note = place.resolve(NOTE);
        String text = Files.isRegularFile(note) ? Files.readString(note) : "";
        if (!text.startsWith(member(config))) {
            return entries;
        }
        Path mark = place.resolve(WAL_MARK);
        if (Files.isDirectory(mark) && text.contains(line(mark))) {
            return List.of();
        }
        List<Path> foreign = new ArrayList<>();
        for (Path entry : entries) {
            if (!text.contains(line(entry))) {
                foreign.add(entry);
            }
        }
        return List.copyOf(foreign);
    }

    private static String member(PostgresConfig config) throws IOException {
        return config.clusterName()
                + " "
                + config.memberName()
                + " "
                + config.files().dataDir().toAbsolutePath()
                + " "
                + WorkPlace.of(config.files().dataDir()).inode()
                + "\n";
    }

    private static String line(Path entry) throws IOException {
        return ClusterLinks.name(entry)
                + " "
                + Files.getAttribute(entry, "unix:ino", LinkOption.NOFOLLOW_LINKS)
                + "\n";
    }
}
