package io.kumki.agent.postgres.files;

import io.kumki.common.files.AtomicFiles;
import io.kumki.ha.model.LocalServer.Slot.Mark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The file that marks a replication slot as Kumki's. It is in the slot's directory, so PostgreSQL
 * removes it with the slot, and no base backup has it.
 */
public final class SlotMarkFile {

    /** The file's content, as an expression on a row of {@code pg_replication_slots}. */
    public static final String SQL =
            "pg_read_file('pg_replslot/' || slot_name || '/"
                    + KumkiFile.SLOT_MARK.text()
                    + "', 0, 20, true)";

    private SlotMarkFile() {}

    public static Path directory(Path dataDir, String slot) {
        return dataDir.resolve("pg_replslot").resolve(slot);
    }

    /** Any other text is no mark. */
    public static Mark parse(String text) {
        return Stream.of(Mark.values())
                .filter(mark -> mark.name().equals(text))
                .findFirst()
                .orElse(Mark.NONE);
    }

    public static Mark read(Path dataDir, String slot) throws IOException {
        try {
            return parse(Files.readString(file(dataDir, slot)));
        } catch (NoSuchFileException _) {
            return Mark.NONE;
        }
    }

    public static void write(Path dataDir, String slot, Mark mark) throws IOException {
        AtomicFiles.replace(file(dataDir, slot), mark.name(), AtomicFiles.Access.in(dataDir));
    }

    /** Whether the data has a logical slot that Kumki keeps for a failover. */
    public static boolean anyLogical(Path dataDir) throws IOException {
        List<Path> slots;
        try (Stream<Path> entries = Files.list(dataDir.resolve("pg_replslot"))) {
            slots = entries.filter(Files::isDirectory).toList();
        } catch (NoSuchFileException _) {
            return false;
        }
        for (Path slot : slots) {
            if (read(dataDir, String.valueOf(slot.getFileName())) == Mark.LOGICAL) {
                return true;
            }
        }
        return false;
    }

    private static Path file(Path dataDir, String slot) {
        return directory(dataDir, slot).resolve(KumkiFile.SLOT_MARK.text());
    }
}
