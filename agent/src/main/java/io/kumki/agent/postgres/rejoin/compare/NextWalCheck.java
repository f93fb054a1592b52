package io.kumki.agent.postgres.rejoin.compare;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.WalSegment;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.rejoin.Source;
import io.kumki.agent.postgres.rejoin.WalCommand;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.TimelineHistory.Entry;
import io.kumki.ha.model.Divergence;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether a running standby whose WAL fits can still get what comes next: from the leader's WAL
 * directory, from which alone a WAL sender reads, or by {@code restore_command}.
 *
 * <p>The next segment is the last valid one in the local WAL directory, including WAL that isn't
 * replayed yet. If replay waits in the middle of that segment, the server needs its rest. Otherwise
 * it may need the following one instead, so only the absence of both proves a gap. An unknown
 * result proves nothing.
 */
final class NextWalCheck {

    private static final Logger LOG = LoggerFactory.getLogger(NextWalCheck.class);

    private static final Duration STATEMENT_LIMIT = Duration.ofSeconds(2);

    /** For each segment; a command that takes longer proves nothing. */
    private static final Duration RESTORE_LIMIT = Duration.ofSeconds(10);

    /** Higher exit codes mean that the command couldn't run or was ended by a signal. */
    private static final int LAST_PLAIN_EXIT_CODE = 125;

    /**
     * In {@code pg_wal}, where a restore_command may put files, and where no server looks for it.
     */
    private static final String PROBE = "pg_wal/KUMKI_PROBE";

    /** The largest page that PostgreSQL can be built with, so each multiple begins a page. */
    private static final int PAGE_BYTES = 64 * 1024;

    /** The replay position, or no row unless replay waits for more WAL. */
    private static final String WAITING_AT =
            "SELECT pg_catalog.pg_last_wal_replay_lsn() FROM pg_catalog.pg_stat_activity"
                    + " WHERE backend_type = 'startup' AND wait_event IN"
                    + " ('RecoveryRetrieveRetryInterval', 'RecoveryWalStream', 'RecoveryWalAll')";

    private final PgPrograms programs;
    private final PostgresConfig config;
    private final Source source;
    private final Path dataDir;

    NextWalCheck(PgPrograms programs, PostgresConfig config, Source source) {
        this.programs = programs;
        this.config = config;
        this.source = source;
        this.dataDir = config.files().dataDir();
    }

    /**
     * @param fits the answer of the comparison of the WAL
     * @return that answer with what was found, or that the WAL can't go on
     */
    Divergence look(Divergence.None fits, LocalLog mine, Source.Identity leader) {
        try {
            return look(fits.reason(), mine, leader);
        } catch (SQLException | IOException e) {
            return new Divergence.None(
                    fits.reason()
                            + "; whether the leader still has the next WAL isn't known: "
                            + e.getMessage());
        }
    }

    private Divergence look(String fits, LocalLog mine, Source.Identity leader)
            throws SQLException, IOException {
        long size = ControlFile.read(programs, dataDir).number("Bytes per WAL segment");
        List<Integer> timelines = timelines(mine, leader);
        Lsn next = next(mine, timelines, size);
        long last = next.bytes() + (needsRestOf(next, timelines, size) ? 0 : size);
        List<String> names =
                LongStream.of(next.bytes(), last)
                        .distinct()
                        .boxed()
                        .flatMap(at -> names(timelines, new Lsn(at), size))
                        .toList();
        // asked after the local position, so WAL that is a prefix of the leader's is never ahead
        Source.WalThere there = source.walThere(names);
        boolean sameTimeline = mine.timeline() == leader.timeline();
        if (sameTimeline && mine.end().compareTo(there.flushed()) > 0) {
            return new Divergence.Diverged(
                    "local WAL goes to "
                            + mine.end()
                            + " on timeline "
                            + mine.timeline()
                            + ", the leader's only to "
                            + there.flushed(),
                    true);
        }
        long current = there.flushed().bytes() / size;
        if (there.present().isPresent() || last / size >= current) {
            return new Divergence.None(
                    fits
                            + "; the leader has the WAL from "
                            + next
                            + " on: network, authentication or replication settings stop the stream");
        }
        String gone = "the leader doesn't have the WAL from " + next + " on any more";
        Optional<String> command = restoreCommand();
        if (command.isEmpty()) {
            return new Divergence.Stranded(gone + ", and there is no restore_command");
        }
        Source.Archiving archiving = source.archiving();
        List<String> recent =
                LongStream.of(current - 1, current - 2)
                        .mapToObj(number ->
                                WalSegment.at(leader.timeline(), new Lsn(number * size), size)
                                        .name())
                        .toList();
        Optional<String> hope = archiveAway(command.get(), archiving, recent);
        for (String name : names) {
            hope = hope.or(() -> inArchive(command.get(), name));
        }
        hope = hope.or(() -> archiveAway(command.get(), archiving, recent));
        return hope.isPresent()
                ? new Divergence.None(fits + "; " + gone + "; " + hope.get())
                : new Divergence.Stranded(gone + ", and restore_command doesn't find it");
    }

    /**
     * A command fails alike for a file that doesn't exist and for an archive that isn't mounted or
     * can't be reached. So it must find the last file that the leader archived, before it failed to
     * find the others and after.
     *
     * @param recent the leader's last complete segments. One of them must be found instead if the
     *     leader doesn't archive, because pg_receivewal or another server may fill the archive
     * @return why the archive's answers prove nothing; empty if they do
     */
    private Optional<String> archiveAway(
            String command, Source.Archiving archiving, List<String> recent) {
        if (!archiving.archives()) {
            return recent.stream().anyMatch(name -> fetch(command, name).succeeded())
                    ? Optional.empty()
                    : Optional.of(
                            "whether restore_command can reach the archive isn't known: it doesn't find the recent segment "
                                    + recent.getFirst()
                                    + " either, and the leader has archive_mode off. Check the archive, or run \""
                                    + config.reinitCommand()
                                    + "\"");
        }
        if (archiving.last().isEmpty()) {
            return Optional.of(
                    "whether restore_command can reach the archive isn't known: the leader has"
                            + " archived nothing yet");
        }
        String last = archiving.last().get();
        ProgramRun run = fetch(command, last);
        return run.succeeded()
                ? Optional.empty()
                : Optional.of(
                        "restore_command doesn't find "
                                + last
                                + " either, which the leader archived; check that the archive can"
                                + " be reached from here: "
                                + run.summary());
    }

    /** Timelines whose files may hold what comes next. */
    private static List<Integer> timelines(LocalLog mine, Source.Identity leader) {
        return Stream.concat(
                        Stream.of(mine.timeline(), leader.timeline()),
                        leader.history().stream()
                                .map(Entry::timeline)
                                .filter(timeline -> timeline > mine.timeline()))
                .distinct()
                .sorted()
                .toList();
    }

    private static Stream<String> names(List<Integer> timelines, Lsn at, long size) {
        return timelines.stream().map(timeline -> WalSegment.at(timeline, at, size).name());
    }

    /** Where the last segment begins that can be read here without a gap. */
    private Lsn next(LocalLog mine, List<Integer> timelines, long size) throws IOException {
        long at = mine.end().bytes() / size * size;
        while (hasPage(timelines, at + size, size)) {
            at += size;
        }
        return new Lsn(at);
    }

    /** Near the end of a segment, replay may wait for a record that continues in the next one. */
    private boolean needsRestOf(Lsn segment, List<Integer> timelines, long size)
            throws SQLException, IOException {
        boolean waitsThere =
                ask(WAITING_AT)
                        .filter(at -> Lsn.parse(at).bytes() / size == segment.bytes() / size)
                        .isPresent();
        return waitsThere && !hasPage(timelines, segment.bytes() + size - PAGE_BYTES, size);
    }

    /** The pages of a recycled segment still have their previous addresses. */
    private boolean hasPage(List<Integer> timelines, long at, long size) throws IOException {
        for (String name : names(timelines, new Lsn(at), size).toList()) {
            Path file = dataDir.resolve("pg_wal").resolve(name);
            if (Files.isReadable(file) && pageAddress(file, at % size) == at) {
                return true;
            }
        }
        return false;
    }

    /** Magic, flags and timeline take 8 bytes, then comes the address; in the machine's order. */
    private static long pageAddress(Path file, long offset) throws IOException {
        try (RandomAccessFile segment = new RandomAccessFile(file.toFile(), "r")) {
            byte[] header = new byte[16];
            segment.seek(offset);
            segment.readFully(header);
            return ByteBuffer.wrap(header).order(ByteOrder.nativeOrder()).getLong(8);
        }
    }

    private Optional<String> restoreCommand() throws SQLException {
        return ask("SELECT pg_catalog.current_setting('restore_command')")
                .filter(command -> !command.isBlank());
    }

    /** The first value of the local server's answer; empty if there is no row. */
    private Optional<String> ask(String sql) throws SQLException {
        try (Connection connection =
                PgConnections.open(Target.local(config, "rewind"), STATEMENT_LIMIT)) {
            return Sql.value(connection, sql);
        }
    }

    /**
     * @return why the archive may have it; empty if it says that it hasn't
     */
    private Optional<String> inArchive(String command, String name) {
        ProgramRun run = fetch(command, name);
        if (run.succeeded()) {
            return Optional.of("but restore_command finds " + name);
        }
        boolean absent =
                run.ending() == ProgramRun.Ending.EXITED && run.exitCode() <= LAST_PLAIN_EXIT_CODE;
        return absent
                ? Optional.empty()
                : Optional.of(
                        "whether restore_command finds " + name + " isn't known: " + run.summary());
    }

    private ProgramRun fetch(String command, String name) {
        try {
            return Programs.run(
                    WalCommand.call(command, name, PROBE, dataDir).within(RESTORE_LIMIT));
        } finally {
            removeProbe();
        }
    }

    private void removeProbe() {
        try {
            Files.deleteIfExists(dataDir.resolve(PROBE));
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("file", PROBE)
                    .addKeyValue("error", e.toString())
                    .log("the file that restore_command wrote for a check can't be removed");
        }
    }
}
