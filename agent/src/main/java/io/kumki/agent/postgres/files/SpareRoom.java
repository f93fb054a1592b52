package io.kumki.agent.postgres.files;

import io.kumki.common.files.AtomicFiles;
import io.kumki.common.files.ForeignText;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps room beside {@code postgresql.conf}. On a full volume, a synchronous standby must still be
 * replaced, and a standby promoted.
 */
public final class SpareRoom {
    private static final Logger LOG = LoggerFactory.getLogger(SpareRoom.class);

    /** By how much the file may grow while the volume is full. */
    private static final int GROWTH_BYTES = 4096;

    private SpareRoom() {}

    /** As {@link AtomicFiles#replace}, also on a full volume. */
    public static boolean replace(Path file, String content, AtomicFiles.Access access)
            throws IOException {
        Path target = Files.isSymbolicLink(file) ? file.toRealPath() : file;
        Path spare = target.resolveSibling(KumkiFile.SPARE_ROOM.text());
        boolean changed;
        try {
            changed = AtomicFiles.replace(file, content, access);
        } catch (IOException noRoom) {
            if (!FullVolume.holds(spare) || !Files.isRegularFile(spare)) {
                throw noRoom;
            }
            swap(target, content, spare);
            return true;
        }
        try {
            if (spare.toFile().length() < content.length() + GROWTH_BYTES) {
                AtomicFiles.replace(
                        spare, "\n".repeat(content.length() + 2 * GROWTH_BYTES), access);
            }
        } catch (IOException e) {
            LOG.atDebug()
                    .addKeyValue("error", e.toString())
                    .log("can't keep room for the configuration; trying again at its next change");
        }
        return changed;
    }

    /**
     * The content overwrites the blocks of {@code spare}, and the two files then change names. So
     * {@code spare} serves again.
     */
    static void swap(Path target, String content, Path spare) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(ForeignText.encode(content));
        try (FileChannel channel = FileChannel.open(spare, StandardOpenOption.WRITE)) {
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
            channel.truncate(bytes.limit());
            channel.force(true);
        }
        Path former = spare.resolveSibling(".kumki-former.new");
        Files.deleteIfExists(former);
        Files.createLink(former, target);
        try {
            AtomicFiles.rename(spare, target);
            AtomicFiles.rename(former, spare);
        } finally {
            Files.deleteIfExists(former);
        }
    }
}
