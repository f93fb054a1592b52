package io.kumki.agent.postgres.rejoin.diverged;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.agent.postgres.rejoin.data.OwnFiles;
import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directory {@code DATADIR.kumki-diverged}, with one directory for each piece of diverged WAL.
 * A piece gets its name only when it is complete and flushed. Calls block.
 */
public final class KeptWal {

    private static final Logger LOG = LoggerFactory.getLogger(KeptWal.class);

    /** Long enough for an operator to return from a holiday. */
    private static final Duration LIFE = Duration.ofDays(14);

    /** The sentences go into the member key, which must stay small. */
    private static final int MOST_DESCRIBED = 10;

    private static final String SUMMARY = "summary.txt";

    private final Path dataDir;
    private final Path root;

    public KeptWal(PostgresConfig config) {
        this.dataDir = config.files().dataDir();
        this.root = OwnFiles.beside(config, KumkiFile.DIVERGED_WAL);
    }

    /** A sentence for each of the newest pieces, newest first. It never fails. */
    public List<String> described() {
        List<String> sentences = new ArrayList<>();
        try {
            for (Path piece : newestFirst()) {
                if (sentences.size() < MOST_DESCRIBED
                        && !piece.equals(draft())
                        && Files.exists(piece.resolve(SUMMARY))) {
                    sentences.add(described(piece));
                }
            }
        } catch (IOException e) {
            sentences.add("diverged WAL in " + root + ", which can't be read: " + e);
        }
        return sentences;
    }

    String described(Path piece) throws IOException {
        return Files.readString(piece.resolve(SUMMARY)).strip()
                + ", in "
                + piece
                + " until "
                + LocalDate.ofInstant(expiry(piece), ZoneOffset.UTC);
    }

    /** Removes the pieces whose time is over. */
    public void removeExpired(Instant now) throws IOException {
        for (Path piece : newestFirst()) {
            if (expiry(piece).isBefore(now)) {
                DataRemoval.deleteTree(piece);
                LOG.atInfo()
                        .addKeyValue("directory", piece)
                        .log("removed diverged WAL that was kept for 14 days");
            }
        }
    }

    Path piece(String name) {
        return root.resolve(name);
    }

    /** Whether {@link #finish} has stored this piece. */
    boolean has(Path piece) throws IOException {
        return isOurs() && Files.exists(piece.resolve(SUMMARY));
    }

    /** An empty directory for the next piece. It replaces one that a killed agent has left. */
    Path begin() throws IOException {
        if (Files.notExists(root, LinkOption.NOFOLLOW_LINKS)) {
            Files.createDirectory(root, AtomicFiles.PRIVATE_DIRECTORY);
            AtomicFiles.flush(root.resolveSibling("."));
        }
        if (!isOurs()) {
            throw new IOException(root + " isn't a directory of the server's user; remove it");
        }
        abandon();
        return Files.createDirectory(draft(), AtomicFiles.PRIVATE_DIRECTORY);
    }

    /** The files of the draft must have been flushed. */
    void finish(Path piece, String summary) throws IOException {
        AtomicFiles.replace(draft().resolve(SUMMARY), summary + "\n", AtomicFiles.Access.OWNER);
        AtomicFiles.flush(draft());
        AtomicFiles.rename(draft(), piece);
    }

    /** Frees the room of an unfinished piece. */
    void abandon() throws IOException {
        if (isOurs()) {
            DataRemoval.deleteTree(draft());
        }
    }

    private Path draft() {
        return root.resolve(KumkiFile.PART.text());
    }

    private List<Path> newestFirst() throws IOException {
        return isOurs()
                ? ClusterLinks.entries(root).stream()
                        .sorted(
                                Comparator.comparingLong(
                                                (Path piece) -> piece.toFile().lastModified())
                                        .reversed())
                        .toList()
                : List.of();
    }

    /** Any user could create it in a directory such as {@code /tmp}. */
    private boolean isOurs() throws IOException {
        return Files.isDirectory(root)
                && Files.exists(dataDir)
                && Files.getOwner(root, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(dataDir));
    }

    private static Instant expiry(Path piece) throws IOException {
        return Files.getLastModifiedTime(piece).toInstant().plus(LIFE);
    }
}
