package io.kumki.agent.postgres.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Tells a WAL segment from a recycled file. PostgreSQL renames old segments in advance, and later
 * overwrites them from their first page. Calls block.
 */
public final class SegmentFile {

    private static final int PAGE_ADDRESS = 8;

    private SegmentFile() {}

    /** Whether the file begins with the WAL that its name stands for. */
    public static boolean holds(FileChannel file, WalSegment segment) throws IOException {
        ByteBuffer address = ByteBuffer.allocate(Long.BYTES).order(ByteOrder.nativeOrder());
        return file.read(address, PAGE_ADDRESS) == Long.BYTES
                && address.getLong(0) == segment.start(file.size());
    }

    /** False if the file is gone. */
    public static boolean isWritten(Path file) throws IOException {
        try (FileChannel open = FileChannel.open(file)) {
            return holds(open, WalSegment.parse(ClusterLinks.name(file)));
        } catch (NoSuchFileException _) {
            return false;
        }
    }
}
