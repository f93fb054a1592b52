package io.kumki.agent.postgres.files;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.TimelineHistory;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records of a standby's WAL as its replay will, and checks their checksums. The layout
 * of pages and records is the same in all supported versions. Calls block.
 */
public final class WalScan implements AutoCloseable {

    private static final int SHORT_PAGE_HEADER = 24;
    private static final int LONG_PAGE_HEADER = 40;
    private static final int PAGE_FLAGS = 2;
    private static final int PAGE_ADDRESS = 8;
    private static final int PAGE_REMAINDER = 16;

    /** The page begins with the rest of a record. */
    private static final int CONTINUES = 0x1;

    /** A crash cut the last record short, and the page begins with a new one. */
    private static final int OVERWRITES = 0x8;

    private static final int RECORD_HEADER = 24;
    private static final int RECORD_INFO = 16;
    private static final int RECORD_MANAGER = 17;
    private static final int RECORD_CHECKSUM = 20;
    private static final int ALIGNMENT = 8;

    /** With resource manager 0, this record leaves the rest of its segment unused. */
    private static final int SWITCH = 0x40;

    /** The resource manager of transactions, and the bits that name its operation. */
    private static final int TRANSACTIONS = 1;

    private static final int OPERATION = 0x70;
    private static final int COMMIT = 0x00;
    private static final int COMMIT_PREPARED = 0x30;

    /**
     * Where the WAL is.
     *
     * @param history the timelines before {@code timeline}
     */
    public record Source(
            Path directory,
            int pageBytes,
            long segmentBytes,
            int timeline,
            List<TimelineHistory.Entry> history) {}

    /** What is at a position. */
    public sealed interface Step {
        /** A valid record, or one that the primary itself has discarded. */
        record Valid(Lsn nextLsn) implements Step {}

        /** Only the start of the record was received, so no commit in it was confirmed. */
        record Incomplete() implements Step {}

        record Damaged(String problem) implements Step {}
    }

    private final Source source;
    private final Lsn receivedLsn;
    private final ByteBuffer page;
    private long pageAddress = -1;
    private long segment = -1;
    private long commits;
    private @Nullable FileChannel file;

    /**
     * @param receivedLsn the end of what the standby has received
     */
    public WalScan(Source source, Lsn receivedLsn) {
        this.source = source;
        this.receivedLsn = receivedLsn;
        this.page = ByteBuffer.allocate(source.pageBytes()).order(ByteOrder.nativeOrder());
    }

    /**
     * @param endOfLast the end of the record before
     */
    public Step next(Lsn endOfLast) {
        try {
            return read(aligned(endOfLast.bytes()));
        } catch (IOException e) {
            return new Step.Damaged("its file can't be read: " + e);
        }
    }

    /** How many of the valid records so far have committed a transaction. */
    public long commits() {
        return commits;
    }

    private Step read(long start) throws IOException {
        ByteBuffer header = ByteBuffer.allocate(RECORD_HEADER).order(ByteOrder.nativeOrder());
        CRC32C checksum = new CRC32C();
        long at = start;
        long left = -1;
        while (left != 0) {
            if (at >= receivedLsn.bytes()) {
                return cutOff();
            }
            int offset = (int) (at % source.pageBytes());
            load(at - offset);
            if (offset == 0) {
                Optional<Step> end = checkPage(left);
                if (end.isPresent()) {
                    return end.get();
                }
                offset = at % source.segmentBytes() == 0 ? LONG_PAGE_HEADER : SHORT_PAGE_HEADER;
            }
            if (left < 0) {
                left = Integer.toUnsignedLong(page.getInt(offset));
                if (left < RECORD_HEADER) {
                    return new Step.Damaged("a record has no valid length");
                }
            }
            int length = (int) Math.min(left, source.pageBytes() - offset);
            int ofHeader = Math.min(length, header.remaining());
            header.put(page.array(), offset, ofHeader);
            checksum.update(page.array(), offset + ofHeader, length - ofHeader);
            left -= length;
            at = pageAddress + offset + length;
        }
        return checkRecord(header, checksum, at);
    }

    /** A primary's flush ends with a record or with a page. */
    private Step cutOff() {
        return receivedLsn.bytes() % source.pageBytes() == 0
                ? new Step.Incomplete()
                : new Step.Damaged("a record is longer than what was received");
    }

    /**
     * @param left the bytes of the record that this page and the following ones must have; negative
     *     before a record
     */
    private Optional<Step> checkPage(long left) {
        int flags = page.getShort(PAGE_FLAGS);
        if (page.getLong(PAGE_ADDRESS) != pageAddress) {
            return Optional.of(new Step.Damaged("a page has the wrong address"));
        }
        if (left > 0 && (flags & OVERWRITES) != 0) {
            return Optional.of(new Step.Valid(new Lsn(pageAddress)));
        }
        boolean fits =
                (flags & CONTINUES) == 0
                        ? left < 0
                        : Integer.toUnsignedLong(page.getInt(PAGE_REMAINDER)) == left;
        return fits
                ? Optional.empty()
                : Optional.of(new Step.Damaged("a page doesn't continue the record before it"));
    }

    private Step checkRecord(ByteBuffer header, CRC32C checksum, long end) {
        checksum.update(header.slice(0, RECORD_CHECKSUM));
        if ((int) checksum.getValue() != header.getInt(RECORD_CHECKSUM)) {
            return new Step.Damaged("a record has the wrong checksum");
        }
        int operation = header.get(RECORD_INFO) & OPERATION;
        if (header.get(RECORD_MANAGER) == TRANSACTIONS
                && (operation == COMMIT || operation == COMMIT_PREPARED)) {
            commits++;
        }
        boolean switches =
                header.get(RECORD_MANAGER) == 0 && (header.get(RECORD_INFO) & 0xF0) == SWITCH;
        return new Step.Valid(
                new Lsn(
                        switches
                                ? Math.ceilDiv(end, source.segmentBytes()) * source.segmentBytes()
                                : aligned(end)));
    }

    private static long aligned(long position) {
        return Math.ceilDiv(position, ALIGNMENT) * ALIGNMENT;
    }

    private void load(long address) throws IOException {
        if (address == pageAddress) {
            return;
        }
        FileChannel open = file;
        if (open == null || segment != address / source.segmentBytes()) {
            close();
            segment = address / source.segmentBytes();
            open = FileChannel.open(fileOfSegment());
            file = open;
        }
        pageAddress = -1;
        page.clear();
        while (page.hasRemaining()) {
            if (open.read(page, address % source.segmentBytes() + page.position()) < 0) {
                throw new EOFException("the segment is too short");
            }
        }
        pageAddress = address;
    }

    private Path fileOfSegment() {
        long size = source.segmentBytes();
        return source.directory()
                .resolve(
                        WalSegment.along(
                                        source.history(),
                                        source.timeline(),
                                        new Lsn(segment * size),
                                        size)
                                .name());
    }

    @Override
    public void close() throws IOException {
        if (file != null) {
            file.close();
            file = null;
        }
    }
}
