package io.kumki.agent.features.warm;

import io.kumki.agent.features.warm.RelationUse.Use;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.Durations;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the tables and indexes that the primary uses, as far as they fit this standby's buffers.
 *
 * <p>The agent reads each file itself, which fills the kernel's cache. For a table, the server then
 * visits each page, and each row that lacks a hint bit. Otherwise a new primary would write each
 * page that it reads to the WAL.
 *
 * <p>The visit is a call of {@code currtid2}, which is built in and locks the table only for that
 * row. A query of the table would be faster. But its planner evaluates functions in the table's
 * index definitions, so the table's owner could run code as the superuser.
 */
final class Warming {

    private static final Logger LOG = LoggerFactory.getLogger(Warming.class);

    private static final String VISIT =
            "SELECT count(currtid2((SELECT ?::oid::regclass::text), place)) FROM unnest(?::tid[]) place";

    /** The rest is for the replay. */
    private static final int PERCENT_OF_BUFFERS = 90;

    /** A piece takes a few milliseconds. That is the longest that the replay waits for it. */
    private static final int PIECE_PAGES = 32;

    private static final int PIECE_CHARACTERS = 12_000;

    /** With pages of 8 kB, this leaves the disk to the WAL beyond 32 MB a second. */
    private static final Duration PAGE_TIME = Duration.ofNanos(250_000);

    /** Pages may be evicted, so all is read again after this time and ten times the reading's. */
    private static final Duration STAYS_WARM = Duration.ofMinutes(15);

    private final LongSupplier nanoClock;
    private final BooleanSupplier wanted;
    private final RelationUse onPrimary = new RelationUse();
    private final RelationUse here = new RelationUse();
    private final Map<Path, Long> warmBytes = new HashMap<>();

    /** Where the reading of each relation continues after an interruption. */
    private final Map<Path, Long> nextBlock = new HashMap<>();

    private long coldAtNanos;

    /**
     * @param wanted a round ends as soon as this is false
     */
    Warming(LongSupplier nanoClock, BooleanSupplier wanted) {
        this.nanoClock = nanoClock;
        this.wanted = wanted;
        this.coldAtNanos = nanoClock.getAsLong();
    }

    /** Blocks, and returns how many bytes it has read. */
    long round(Target primary, Target local, Path dataDir)
            throws SQLException, IOException, InterruptedException {
        long beganNanos = nanoClock.getAsLong();
        if (beganNanos - coldAtNanos >= 0) {
            warmBytes.clear();
            nextBlock.clear();
            coldAtNanos = beganNanos + STAYS_WARM.toNanos();
        }
        long read = 0;
        try {
            List<Use> cold = coldOnes(onPrimary.look(primary, dataDir));
            read = cold.isEmpty() ? 0 : readWhatFits(cold, local, dataDir);
        } catch (SQLException e) {
            Obstacles.passOver(primary.database(), e);
        }
        if (read > 0) {
            coldAtNanos += since(beganNanos).multipliedBy(10).toNanos();
            LOG.atInfo()
                    .addKeyValue("bytes", read)
                    .addKeyValue("seconds", since(beganNanos).toSeconds())
                    .log(
                            "read tables and indexes that the primary uses into this standby's caches");
        }
        return read;
    }

    /** Those with the most reads for each byte come first. */
    private List<Use> coldOnes(List<Use> uses) {
        return uses.stream()
                .filter(use -> !warmBytes.containsKey(use.files().first()))
                .sorted(Comparator.comparingDouble(use -> (double) use.bytes() / use.reads()))
                .toList();
    }

    private long readWhatFits(List<Use> cold, Target local, Path dataDir)
            throws SQLException, IOException, InterruptedException {
        long room = bufferBytes(local) * PERCENT_OF_BUFFERS / 100 - sum(warmBytes);
        if (cold.stream().mapToLong(Use::bytes).min().orElseThrow() > room) {
            return 0;
        }
        // what this standby's own readers use keeps its room
        Map<Path, Long> taken = new HashMap<>();
        for (Use use : coldOnes(here.look(local, dataDir))) {
            taken.put(
                    use.files().first(),
                    Math.min(use.bytes(), use.reads() * use.files().pageBytes()));
        }
        room -= sum(taken);
        long read = 0;
        for (Use use : cold) {
            long more = use.bytes() - taken.getOrDefault(use.files().first(), 0L);
            if (more <= room && wanted.getAsBoolean() && read(use, local)) {
                warmBytes.put(use.files().first(), use.bytes());
                room -= more;
                read += use.bytes();
            }
        }
        return read;
    }

    private static long sum(Map<Path, Long> bytes) {
        return bytes.values().stream().mapToLong(Long::longValue).sum();
    }

    private static long bufferBytes(Target local) throws SQLException {
        try (Connection connection = PgConnections.open(local, RelationUse.LIMIT)) {
            return Long.parseLong(
                    Sql.value(connection, "SELECT pg_size_bytes(current_setting('shared_buffers'))")
                            .orElseThrow());
        }
    }

    /** Returns whether it has read all. The replay of {@code DROP DATABASE} ends the session. */
    private boolean read(Use use, Target local)
            throws SQLException, IOException, InterruptedException {
        RelationFiles files = use.files();
        try (Connection connection =
                PgConnections.open(local.to(use.database()), RelationUse.LIMIT)) {
            Sql.execute(connection, "SET lock_timeout = '1ms'");
            long block = nextBlock.getOrDefault(files.first(), 0L);
            long segmentStart = 0;
            for (Path segment : files.segments()) {
                try (SeekableByteChannel file = Files.newByteChannel(segment)) {
                    file.position(Math.max(0, block * files.pageBytes() - segmentStart));
                    InputStream in = Channels.newInputStream(file);
                    for (int pages = 1; pages > 0 && wanted.getAsBoolean(); ) {
                        pages = readPiece(files, in, block, connection);
                        block += pages;
                        nextBlock.put(files.first(), block);
                    }
                    segmentStart += file.size();
                }
            }
            return wanted.getAsBoolean();
        } catch (SQLException e) {
            Obstacles.passOver(use.database(), e);
            return false;
        } catch (NoSuchFileException _) {
            return false; // the relation has just been dropped
        }
    }

    /** Then pauses for at least as long as that took. Returns the number of pages. */
    private int readPiece(
            RelationFiles files, InputStream in, long firstBlock, Connection connection)
            throws SQLException, IOException, InterruptedException {
        long beganNanos = nanoClock.getAsLong();
        byte[] page = new byte[files.pageBytes()];
        StringBuilder places = new StringBuilder();
        int pages = 0;
        while (pages < PIECE_PAGES
                && places.length() < PIECE_CHARACTERS
                && in.readNBytes(page, 0, page.length) == page.length) {
            String start = ",\"(" + (firstBlock + pages++) + ",";
            if (files.heap()) {
                RelationFiles.rowsToVisit(page)
                        .forEach(row -> places.append(start).append(row).append(")\""));
            }
        }
        if (!places.isEmpty()) {
            Sql.execute(connection, VISIT, files.oid(), "{" + places.substring(1) + "}");
        }
        Thread.sleep(Durations.longer(since(beganNanos), PAGE_TIME.multipliedBy(pages)));
        return pages;
    }

    private Duration since(long nanos) {
        return Duration.ofNanos(nanoClock.getAsLong() - nanos);
    }
}
