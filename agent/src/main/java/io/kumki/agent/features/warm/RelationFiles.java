package io.kumki.agent.features.warm;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The files of a table or an index on this member. Unlike SQL, reading them takes no lock. They may
 * be older than the server's buffers, or half written, so they only show what is worth doing.
 * PostgreSQL's manual has the format under "Database Page Layout".
 *
 * @param heap whether it is an ordinary table
 */
record RelationFiles(long oid, Path first, boolean heap, int pageBytes) {

    /** The columns of {@code pg_class} that {@link #of} reads. */
    static final String COLUMNS =
            "oid, coalesce(pg_relation_filepath(oid), 'dropped'), relam = 2, current_setting('block_size')";

    private static final int PD_LOWER = 12;
    private static final int HEADER_BYTES = 24;
    private static final int POINTER_BYTES = 4;
    private static final int LP_NORMAL = 1;
    private static final int T_INFOMASK = 20;
    private static final int XMIN_HINTS = 0x0300;

    /** Also covers a mere lock and a multixact, which get no hint from a read. */
    private static final int XMAX_HINTS = 0x1C80;

    /** Each byte of the visibility map has two bits for each of four pages. */
    private static final int ALL_VISIBLE = 0x55;

    static RelationFiles of(Path dataDir, ResultSet row) throws SQLException {
        return new RelationFiles(
                row.getLong(1),
                dataDir.resolve(row.getString(2)),
                row.getBoolean(3),
                row.getInt(4));
    }

    /** In their order. Empty if the relation is gone. */
    List<Path> segments() {
        return Stream.iterate(0, number -> number + 1)
                .map(number -> number == 0 ? first : Path.of(first + "." + number))
                .takeWhile(Files::exists)
                .toList();
    }

    long bytes() {
        return segments().stream().mapToLong(file -> file.toFile().length()).sum();
    }

    /** Counts the pages that haven't changed since a vacuum left them without dead rows. */
    long cleanPages() throws IOException {
        Path map = Path.of(first + "_vm");
        long clean = 0;
        if (Files.exists(map)) {
            try (InputStream in = Files.newInputStream(map)) {
                byte[] page = new byte[pageBytes];
                while (in.readNBytes(page, 0, pageBytes) == pageBytes) {
                    for (int i = HEADER_BYTES; i < pageBytes; i++) {
                        clean += Integer.bitCount(page[i] & ALL_VISIBLE);
                    }
                }
            }
        }
        return clean;
    }

    /** The numbers of the rows on a table's page that lack a hint bit, and always the first. */
    static IntStream rowsToVisit(byte[] bytes) {
        ByteBuffer page = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        int rows = (Math.min(page.getChar(PD_LOWER), bytes.length) - HEADER_BYTES) / POINTER_BYTES;
        return IntStream.rangeClosed(1, Math.max(1, rows))
                .filter(row -> row == 1 || lacksHint(page, row));
    }

    private static boolean lacksHint(ByteBuffer page, int row) {
        // 15 bits for the row's offset, and two for the pointer's state
        int pointer = page.getInt(HEADER_BYTES + (row - 1) * POINTER_BYTES);
        int at = (pointer & 0x7FFF) + T_INFOMASK;
        return (pointer >> 15 & 3) == LP_NORMAL
                && at + Character.BYTES <= page.limit()
                && ((page.getChar(at) & XMIN_HINTS) == 0 || (page.getChar(at) & XMAX_HINTS) == 0);
    }
}
