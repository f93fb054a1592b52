package io.kumki.agent.postgres.files;

import io.kumki.agent.postgres.programs.PgPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Reads facts about a data directory from its files. */
public final class DataDirectories {

    /** Held while a data directory is renamed, and by a writer that needs it to stay the same. */
    public static final Object RENAME_LOCK = new Object();

    private DataDirectories() {}

    /**
     * Missing, or nothing in it but hidden entries and {@code lost+found}.
     *
     * @throws IOException if it can't be read: that is never "empty"
     */
    public static boolean isEmpty(Path dataDir) throws IOException {
        if (Files.exists(dataDir.resolve("global").resolve("pg_control"))) {
            return false;
        }
        mustLead(dataDir);
        try (Stream<Path> entries = Files.list(dataDir)) {
            return entries.map(entry -> String.valueOf(entry.getFileName()))
                    .allMatch(name -> name.startsWith(".") || name.equals("lost+found"));
        } catch (NoSuchFileException e) {
            return true;
        }
    }

    /**
     * @throws IOException if {@code dataDir} is a symbolic link to nothing: its volume isn't there
     */
    public static void mustLead(Path dataDir) throws IOException {
        if (Files.isSymbolicLink(dataDir) && !Files.exists(dataDir)) {
            throw new IOException(
                    dataDir
                            + " leads to "
                            + Files.readSymbolicLink(dataDir)
                            + ", which isn't there: mount its volume, or create that directory");
        }
    }

    /** Major version from {@code PG_VERSION}; 0 if it can't be read. */
    public static int major(Path dataDir) {
        return PgPrograms.majorOf(dataDir);
    }

    /** Whether the server would start in recovery by a signal file (PostgreSQL 12 and later). */
    public static boolean standbySignal(Path dataDir) {
        return Files.exists(dataDir.resolve("standby.signal"))
                || Files.exists(dataDir.resolve("recovery.signal"));
    }

    /**
     * Whether it is a backup that leaves recovery by itself, as backup tools restore it: an agent's
     * own standbys have another signal file.
     */
    public static boolean restoredByHand(Path dataDir) {
        return Files.exists(dataDir.resolve("recovery.signal"))
                && !Files.exists(dataDir.resolve("standby.signal"));
    }

    /**
     * Options that make {@code postgres} use this data directory. A {@code data_directory} in any
     * included file would override {@code -D} alone.
     */
    public static List<String> options(Path dataDir) {
        return List.of("-D", dataDir.toString(), "--data_directory=" + dataDir);
    }

    public static boolean backupLabel(Path dataDir) {
        return Files.exists(dataDir.resolve("backup_label"));
    }

    /**
     * Removes from a new copy what described only its source. The work that makes the copy removes
     * its own marker last.
     */
    public static void removeSourceMarkers(Path copy) throws IOException {
        for (String name :
                List.of(
                        "promote",
                        "recovery.signal",
                        EarlierCopyMarker.NAME,
                        CoveredServerMarker.NAME)) {
            Files.deleteIfExists(copy.resolve(name));
        }
    }
}
