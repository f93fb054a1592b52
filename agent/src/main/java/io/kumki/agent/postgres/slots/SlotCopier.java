package io.kumki.agent.postgres.slots;

import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.agent.postgres.files.SlotMarkFile;
import io.kumki.agent.postgres.files.WalSegment;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.files.AtomicFiles;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.model.LocalServer.Slot.Mark;
import io.kumki.ha.model.PermanentSlot;
import io.kumki.ha.model.Upstream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies logical slots from the primary: a standby can't create one itself before PostgreSQL 16,
 * and never at the primary's position.
 *
 * <p>Reads first, then writes into {@code pg_replslot} of the stopped server: each slot in a
 * directory of another name, synced, then renamed, so that a crash leaves the whole slot or none
 * (PostgreSQL removes {@code NAME.tmp} when it starts).
 *
 * <p>Each slot is copied with the decoding snapshot of its start position, if the primary has one.
 * Without it, decoding on the standby would become consistent only later, and the consumer would
 * miss the commits in between. The snapshot depends only on the WAL, so the primary's is valid on
 * the standby.
 */
final class SlotCopier {

    private static final Logger LOG = LoggerFactory.getLogger(SlotCopier.class);

    private static final Duration STATEMENT_LIMIT = Duration.ofSeconds(10);

    /** Far larger than any real snapshot. A truncated one would be unreadable. */
    private static final int MAX_SNAPSHOT_BYTES = 64 << 20;

    /**
     * Computed from the number, because PostgreSQL 19 prints positions with zeros that it leaves
     * out of file names.
     */
    static final String SNAPSHOT_FILE =
            "concat(upper(to_hex(pg_wal_lsn_diff(restart_lsn, '0/0')::bigint >> 32)), '-',"
                    + " upper(to_hex(pg_wal_lsn_diff(restart_lsn, '0/0')::bigint & 4294967295)),"
                    + " '.snap')";

    private SlotCopier() {}

    /**
     * The content of a slot's {@code state}, and what decoding begins with.
     *
     * @param begins where it begins; zero if the slot reserves no WAL
     */
    record Copy(ByteBuffer state, Optional<DecodingSnapshot> snapshot, Lsn begins) {}

    /**
     * @param file its name in {@code pg_logical/snapshots}
     */
    record DecodingSnapshot(String file, ByteBuffer content) {}

    /**
     * @return copies by name, without slots that are missing or defined differently on the primary
     */
    static SortedMap<String, Copy> read(
            ServerSetup installation, Upstream primary, Map<String, PermanentSlot.Logical> wanted)
            throws SQLException {
        SortedMap<String, Copy> copies = new TreeMap<>();
        try (Connection connection =
                PgConnections.open(target(installation, primary), STATEMENT_LIMIT)) {
            boolean classed = connection.getMetaData().getDatabaseMajorVersion() >= 17;
            String sql =
                    "SELECT database, plugin,"
                            + " pg_read_binary_file('pg_replslot/' || slot_name || '/state'),"
                            + " file, pg_read_binary_file('pg_logical/snapshots/' || file, 0, "
                            + MAX_SNAPSHOT_BYTES
                            + ", true), pg_wal_lsn_diff(restart_lsn, '0/0')"
                            + " FROM pg_replication_slots,"
                            + " "
                            + SNAPSHOT_FILE
                            + " AS file"
                            + " WHERE slot_name = ?"
                            + " AND slot_type = 'logical' AND NOT temporary"
                            + " AND NOT pg_is_in_recovery()"
                            + (classed ? " AND NOT failover" : "");
            for (Map.Entry<String, PermanentSlot.Logical> slot : wanted.entrySet()) {
                try (PreparedStatement statement = connection.prepareStatement(sql)) {
                    statement.setString(1, slot.getKey());
                    try (ResultSet row = statement.executeQuery()) {
                        if (row.next() && matches(slot.getKey(), slot.getValue(), row)) {
                            copies.put(
                                    slot.getKey(),
                                    new Copy(
                                            ByteBuffer.wrap(row.getBytes(3)),
                                            snapshot(row),
                                            new Lsn(row.getLong(6))));
                        }
                    }
                }
            }
        }
        return copies;
    }

    /**
     * Removes copies whose first WAL is no longer on this server. PostgreSQL would mark such a slot
     * as lost, so the restart would be useless.
     *
     * @return their names
     */
    static SortedSet<String> withoutLog(
            Path dataDir, long segmentBytes, SortedMap<String, Copy> copies) throws IOException {

        OptionalLong oldest;
        try (Stream<Path> files = Files.list(dataDir.resolve("pg_wal"))) {
            oldest =
                    files.map(file -> String.valueOf(file.getFileName()))
                            .filter(WalSegment::isName)
                            .mapToLong(name -> WalSegment.parse(name).start(segmentBytes))
                            .min();
        }
        SortedSet<String> without = new TreeSet<>();
        copies.forEach((name, copy) -> {
            if (oldest.isEmpty() || copy.begins().bytes() < oldest.getAsLong()) {
                without.add(name);
            }
        });
        copies.keySet().removeAll(without);
        return without;
    }

    /**
     * The number of free slots. PostgreSQL doesn't start with more slot directories than its limit.
     *
     * @param limit {@code max_replication_slots}
     */
    static int room(Path dataDir, int limit) throws IOException {
        try (Stream<Path> slots = Files.list(dataDir.resolve("pg_replslot"))) {
            // PostgreSQL removes the directories of an interrupted creation
            long there =
                    slots.filter(Files::isDirectory)
                            .filter(slot -> !String.valueOf(slot.getFileName()).endsWith(".tmp"))
                            .count();
            return Math.toIntExact(Math.max(0, limit - there));
        }
    }

    /**
     * Removes the last copies that exceed the limit. A copy of an existing slot doesn't count.
     *
     * @return their names
     */
    static SortedSet<String> withoutRoom(Path dataDir, int limit, SortedMap<String, Copy> copies)
            throws IOException {
        int room = room(dataDir, limit);
        SortedSet<String> without = new TreeSet<>();
        for (String name : copies.keySet()) {
            if (!Files.exists(dataDir.resolve("pg_replslot").resolve(name)) && --room < 0) {
                without.add(name);
            }
        }
        copies.keySet().removeAll(without);
        return without;
    }

    private static Optional<DecodingSnapshot> snapshot(ResultSet row) throws SQLException {
        byte @Nullable [] content = row.getBytes(5);
        return content == null || content.length == 0 || content.length == MAX_SNAPSHOT_BYTES
                ? Optional.empty()
                : Optional.of(new DecodingSnapshot(row.getString(4), ByteBuffer.wrap(content)));
    }

    /** The rewind role may read files there. */
    static PgConnections.Target target(ServerSetup installation, Upstream primary) {
        var config = installation.config();
        return PgConnections.Target.of(
                        config,
                        primary.host(),
                        primary.port(),
                        config.rewind().username().isPresent()
                                ? config.rewind()
                                : config.superuser(),
                        "slots")
                .to(primary.database());
    }

    private static boolean matches(String name, PermanentSlot.Logical wanted, ResultSet row)
            throws SQLException {
        boolean same =
                wanted.database().equals(row.getString(1))
                        && wanted.plugin().equals(row.getString(2));
        if (!same) {
            LOG.atWarn()
                    .addKeyValue("slot", name)
                    .addKeyValue("database", row.getString(1))
                    .addKeyValue("plugin", row.getString(2))
                    .log("slot isn't copied: the primary's has another database or plugin");
        }
        return same;
    }

    /**
     * The server must be stopped. A slot that is there is left alone, unless it is a placeholder.
     */
    static void write(Path dataDir, Map<String, Copy> copies) throws IOException {
        Path slots = dataDir.resolve("pg_replslot");
        for (Map.Entry<String, Copy> copy : copies.entrySet()) {
            Path directory = slots.resolve(copy.getKey());
            boolean placeholder = SlotMarkFile.read(dataDir, copy.getKey()) == Mark.PLACEHOLDER;
            if (Files.exists(directory) && !placeholder) {
                continue;
            }
            if (copy.getValue().snapshot().isPresent()) {
                write(dataDir, copy.getValue().snapshot().get());
            }
            Path draft = slots.resolve(copy.getKey() + ".tmp");
            if (placeholder) {
                AtomicFiles.rename(directory, draft);
            }
            Files.createDirectories(draft);
            Files.setPosixFilePermissions(draft, Files.getPosixFilePermissions(slots));
            write(dataDir, draft.resolve("state"), copy.getValue().state());
            SlotMarkFile.write(dataDir, copy.getKey() + ".tmp", Mark.LOGICAL);
            AtomicFiles.flush(draft);
            AtomicFiles.rename(draft, directory);
        }
    }

    /**
     * Written before its slot. PostgreSQL removes a snapshot that no slot needs, at a checkpoint.
     */
    private static void write(Path dataDir, DecodingSnapshot snapshot) throws IOException {
        Path snapshots = dataDir.resolve("pg_logical").resolve("snapshots");
        Path draft = snapshots.resolve(snapshot.file() + KumkiFile.NEW_SNAPSHOT.text());
        write(dataDir, draft, snapshot.content());
        AtomicFiles.rename(draft, snapshots.resolve(snapshot.file()));
    }

    private static void write(Path dataDir, Path file, ByteBuffer content) throws IOException {
        Files.deleteIfExists(file);
        Files.createFile(file);
        Files.setPosixFilePermissions(
                file, Files.getPosixFilePermissions(dataDir.resolve("PG_VERSION")));
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            ByteBuffer bytes = content.duplicate();
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
            channel.force(true);
        }
    }
}
