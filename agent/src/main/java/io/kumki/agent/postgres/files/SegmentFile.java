package io.kumki.agent.postgres.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.OptionalLong;

/**
 * Tells a WAL segment from a recycled file. PostgreSQL renames old segments in advance, and later
 * overwrites them from their first page. Calls block.
 */
public final class SegmentFile {

    private static final int PAGE = 8192;
    private static final int PAGE_ADDRESS = 8;

    private SegmentFile() {}

    /** Whether the file begins with the WAL that its name stands for. */
    public static boolean holds(FileChannel file, WalSegment segment) throws IOException {
        return hasPage(file, segment, 0);
    }

    /** Without the rest that a switch to the next segment left empty. Empty if the file is gone. */
    public static OptionalLong usedBytes(Path file) throws IOException {
        WalSegment segment = WalSegment.parse(ClusterLinks.name(file));
        try (FileChannel open = FileChannel.open(file)) {
            long used = 0;
            long most = open.size() / PAGE;
            // most files are full, or recycled
            for (long page = holds(open, segment) ? most - 1 : 0;
                    used < most;
                    page = (used + most) / 2) {
                if (hasPage(open, segment, page * PAGE)) {
                    used = page + 1;
                } else {
                    most = page;
                }
            }
            return OptionalLong.of(used * PAGE);
        } catch (NoSuchFileException _) {
            return OptionalLong.empty();
        }
    }

    private static boolean hasPage(FileChannel file, WalSegment segment, long offset)
            throws IOException {
        ByteBuffer address = ByteBuffer.allocate(Long.BYTES).order(ByteOrder.nativeOrder());
        return file.read(address, offset + PAGE_ADDRESS) == Long.BYTES
                && address.getLong(0) == segment.start(file.size()) + offset;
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
