package io.kumki.agent.postgres.files;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.TimelineHistory;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The name of a WAL file: three numbers of eight hexadecimal digits each.
 *
 * @param high the upper 32 bits of the positions in the file
 * @param low the file's number within those 4 GB, which depends on the size of a segment
 */
public record WalSegment(int timeline, long high, long low) {

    /** A regular expression for a name. */
    public static final String PATTERN = "[0-9A-F]{24}";

    private static final Pattern NAME = Pattern.compile(PATTERN);

    public static boolean isName(String text) {
        return NAME.matcher(text).matches();
    }

    /**
     * @param file begins with a segment's name, and may have a suffix such as {@code .partial}
     */
    public static WalSegment parse(String file) {
        return new WalSegment(
                Integer.parseUnsignedInt(file, 0, 8, 16),
                Long.parseLong(file, 8, 16, 16),
                Long.parseLong(file, 16, 24, 16));
    }

    /** The segment that holds a position. */
    public static WalSegment at(int timeline, Lsn position, long segmentBytes) {
        return new WalSegment(
                timeline,
                position.bytes() >>> 32,
                (position.bytes() & 0xFFFF_FFFFL) / segmentBytes);
    }

    /**
     * The segment that a recovery to a timeline reads for a position. A timeline's first segment
     * repeats the end of the one before it.
     *
     * @param history the timelines before {@code timeline}
     */
    public static WalSegment along(
            List<TimelineHistory.Entry> history, int timeline, Lsn position, long segmentBytes) {
        int found =
                history.stream()
                        .filter(ended ->
                                ended.switchLsn().bytes() / segmentBytes
                                        > position.bytes() / segmentBytes)
                        .mapToInt(TimelineHistory.Entry::timeline)
                        .findFirst()
                        .orElse(timeline);
        return at(found, position, segmentBytes);
    }

    public static String historyName(int timeline) {
        return "%08X.history".formatted(timeline);
    }

    /** The position of the segment's first byte. */
    public long start(long segmentBytes) {
        return (high << 32) + low * segmentBytes;
    }

    public WalSegment next(long segmentBytes) {
        return at(timeline, new Lsn(start(segmentBytes) + segmentBytes), segmentBytes);
    }

    public String name() {
        return "%08X%08X%08X".formatted(timeline, high, low);
    }
}
