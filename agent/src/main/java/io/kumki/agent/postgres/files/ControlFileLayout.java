package io.kumki.agent.postgres.files;

import io.kumki.dcs.cluster.Lsn;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * Reads {@code global/pg_control} itself, without starting a program, because it is read in every
 * loop iteration and fifty times a second during a stop.
 *
 * <p>The offsets are those of 64-bit machines. The answer is empty if the file's version is
 * unknown, or if its checksum doesn't match, as during a write. The caller then asks {@code
 * pg_controldata}.
 */
final class ControlFileLayout {

    private static final int SIZE = 512;

    /** Where the fields begin whose place depends on the version. */
    private record Offsets(int minRecovery, int walBlockSize, int checksumVersion, int crc) {}

    private static final Offsets UNTIL_17 = new Offsets(136, 224, 252, 288);

    /** By the version of the control file. PostgreSQL 13 to 16 share one. */
    private static final Map<Integer, Offsets> LAYOUTS =
            Map.of(
                    1201, UNTIL_17,
                    1300, UNTIL_17,
                    1700, UNTIL_17,
                    1800, new Offsets(136, 224, 252, 292),
                    1905, new Offsets(144, 236, 268, 308));

    /** DBState by number, in the words of pg_controldata. */
    private static final String[] STATES = {
        "starting up",
        "shut down",
        "shut down in recovery",
        "shutting down",
        "in crash recovery",
        "in archive recovery",
        "in production"
    };

    private ControlFileLayout() {}

    static Optional<ControlFile> read(Path dataDir) throws IOException {
        Path file = dataDir.resolve("global").resolve("pg_control");
        ByteBuffer buffer = ByteBuffer.allocate(SIZE).order(ByteOrder.nativeOrder());
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            if (channel.read(buffer, 0) != SIZE) {
                return Optional.empty();
            }
        }
        return decode(buffer);
    }

    static Optional<ControlFile> decode(ByteBuffer buffer) {
        Offsets at = LAYOUTS.get(buffer.getInt(8));
        if (at == null) {
            return Optional.empty();
        }
        CRC32C crc = new CRC32C();
        crc.update(buffer.duplicate().position(0).limit(at.crc));
        int state = buffer.getInt(16);
        if ((int) crc.getValue() != buffer.getInt(at.crc) || state < 0 || state >= STATES.length) {
            return Optional.empty();
        }
        SortedMap<String, String> values = new TreeMap<>();
        values.put("Database system identifier", Long.toUnsignedString(buffer.getLong(0)));
        values.put("Database cluster state", STATES[state]);
        values.put("Latest checkpoint location", lsn(buffer, 32));
        values.put("Latest checkpoint's REDO location", lsn(buffer, 40));
        values.put("Latest checkpoint's TimeLineID", unsigned(buffer, 48));
        values.put("Latest checkpoint's PrevTimeLineID", unsigned(buffer, 52));
        values.put("Minimum recovery ending location", lsn(buffer, at.minRecovery));
        values.put("Min recovery ending loc's timeline", unsigned(buffer, at.minRecovery + 8));
        values.put("wal_log_hints setting", buffer.get(at.minRecovery + 40) != 0 ? "on" : "off");
        values.put("max_connections setting", unsigned(buffer, at.minRecovery + 44));
        values.put("max_worker_processes setting", unsigned(buffer, at.minRecovery + 48));
        values.put("max_wal_senders setting", unsigned(buffer, at.minRecovery + 52));
        values.put("max_prepared_xacts setting", unsigned(buffer, at.minRecovery + 56));
        values.put("max_locks_per_xact setting", unsigned(buffer, at.minRecovery + 60));
        values.put("WAL block size", unsigned(buffer, at.walBlockSize));
        values.put("Bytes per WAL segment", unsigned(buffer, at.walBlockSize + 4));
        values.put("Data page checksum version", unsigned(buffer, at.checksumVersion));
        return Optional.of(new ControlFile(values));
    }

    private static String lsn(ByteBuffer buffer, int offset) {
        return new Lsn(buffer.getLong(offset)).toString();
    }

    private static String unsigned(ByteBuffer buffer, int offset) {
        return Integer.toUnsignedString(buffer.getInt(offset));
    }
}
