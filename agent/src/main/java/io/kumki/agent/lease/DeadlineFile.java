package io.kumki.agent.lease;

import io.kumki.agent.time.LoopClock;
import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HexFormat;
import java.util.Locale;

/**
 * The lease guard's orders. The file has a fixed size and is written in place, which works even on
 * a full file system.
 *
 * <p>It holds each order twice, with a sequence number and a checksum. The guard takes the newest
 * complete copy, so an interrupted write always leaves one. The second copy is written first.
 */
final class DeadlineFile {

    /** The size of a slot in bytes, which must match {@code guard/lease-guard.c}. */
    static final int SLOT = 80;

    private static final int SLOTS = 2;

    private final Path directory;
    private final Path file;
    private final LoopClock clock;
    private final long agent;
    private long sequence;

    DeadlineFile(Path directory, LoopClock clock) {
        this(directory, clock, ProcessHandle.current().pid());
    }

    /**
     * @param agent the process whose lease it is
     */
    DeadlineFile(Path directory, LoopClock clock, long agent) {
        this.agent = agent;
        this.directory = directory;
        this.file = directory.resolve("deadline");
        this.clock = clock;
    }

    Path path() {
        return file;
    }

    /**
     * Creates the file if it is missing or incomplete.
     *
     * @param state {@code armed}, {@code idle} or {@code end}
     * @param nanos the deadline, on the loop's clock
     * @throws IOException if the order may not have reached the guard
     */
    void write(String state, long nanos) throws IOException {
        // taken from the clock, so that the next agent's numbers are higher
        sequence = Math.max(sequence + 1, clock.nanos());
        byte[] slot = slot(state, nanos, agent, sequence);
        // opened each time, because the guard can't see a file that was removed
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            if (channel.size() == (long) SLOTS * SLOT) {
                for (int place = SLOTS - 1; place >= 0; place--) {
                    put(channel, slot, (long) place * SLOT);
                }
                return;
            }
        } catch (NoSuchFileException e) {
            // it is made
        }
        create(slot);
    }

    private static void put(FileChannel channel, byte[] slot, long at) throws IOException {
        ByteBuffer left = ByteBuffer.wrap(slot);
        while (left.hasRemaining()) {
            channel.write(left, at + left.position());
        }
    }

    private void create(byte[] slot) throws IOException {
        byte[] whole = ByteBuffer.allocate(SLOTS * SLOT).put(slot).put(slot).array();
        Path fresh = directory.resolve("deadline.new");
        try {
            Files.write(fresh, whole);
            AtomicFiles.renameWithoutFlush(fresh, file);
        } catch (IOException e) {
            Files.deleteIfExists(fresh);
            throw e;
        }
    }

    private static byte[] slot(String state, long nanos, long pid, long sequence) {
        String order =
                String.format(Locale.ROOT, "%-9s %20d %10d %20d ", state, nanos, pid, sequence);
        String whole = order + HexFormat.of().toHexDigits(checksum(order)) + "\n";
        return whole.getBytes(StandardCharsets.US_ASCII);
    }

    /** FNV-1a with 64 bits. */
    private static long checksum(String text) {
        long hash = 0xcbf29ce484222325L;
        for (byte one : text.getBytes(StandardCharsets.US_ASCII)) {
            hash = (hash ^ one) * 0x100000001b3L;
        }
        return hash;
    }
}
