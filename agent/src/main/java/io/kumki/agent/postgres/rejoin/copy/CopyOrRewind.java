package io.kumki.agent.postgres.rejoin.copy;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.rejoin.Source;
import io.kumki.agent.postgres.rejoin.Source.Sizes;
import io.kumki.agent.postgres.rejoin.compare.DivergenceCheck;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.TimelineHistory.Entry;
import io.kumki.ha.model.OperationOutcome.Weighed;
import io.kumki.ha.model.Upstream;
import java.io.IOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Estimates whether a base backup is quicker than a rewind. In any doubt, the answer is the rewind.
 * Calls block.
 *
 * <p>A rewind replays the WAL since the last checkpoint twice, once in the crash recovery and once
 * afterwards. A base backup replays none of it, so it wins for a small database with much WAL.
 */
public record CopyOrRewind(PostgresConfig config, PgPrograms programs) {

    /** With these options, the user has chosen a slow or an unchecked base backup. */
    private static final List<String> UNSUITABLE =
            List.of("--max-rate", "--checkpoint=spread", "--no-verify-checksums", "--no-sync");

    /** Creating and flushing a file takes as long as copying this much. */
    private static final long FILE_BYTES = 64 << 10;

    /**
     * Each rewind has a dry run, fetches the WAL of {@code wal_keep_size}, and flushes all files.
     */
    private static final long REWIND_BYTES = 256L << 20;

    public Weighed weigh(Upstream leader) {
        try {
            ControlFile control = ControlFile.read(programs, config.files().dataDir());
            Optional<String> barred = barred(control);
            return barred.isPresent()
                    ? rewinds(barred.get())
                    : weigh(control, new Source(config, leader));
        } catch (IOException | SQLException e) {
            return rewinds("the estimate has failed: " + e.getMessage());
        }
    }

    private Optional<String> barred(ControlFile control) throws IOException {
        if (!config.rejoin().copyIfQuicker()) {
            return Optional.of("remove_data_directory_on_diverged_timelines is set to false");
        }
        if (!config.createReplicaMethods().contains(Basebackup.NAME)) {
            return Optional.of("create_replica_methods doesn't name basebackup");
        }
        if (control.number("Data page checksum version") == 0) {
            return Optional.of(
                    "without data checksums, a base backup could replace good pages with damaged ones");
        }
        return Basebackup.options(config).stream()
                .filter(option -> UNSUITABLE.stream().anyMatch(option::startsWith))
                .findFirst()
                .map(option -> "base backups have the option " + option);
    }

    private Weighed weigh(ControlFile control, Source source) throws IOException, SQLException {
        Path dataDir = config.files().dataDir();
        int timeline = Math.max(control.timeline(), control.minRecoveryEndTimeline());
        Source.Identity theirs = source.identify(1);
        Optional<Lsn> fork =
                theirs.history().stream()
                        .filter(entry -> entry.timeline() == timeline)
                        .map(Entry::switchLsn)
                        .findFirst();
        if (fork.isEmpty()
                || !theirs.systemIdentifier().equals(control.systemIdentifier())
                || DivergenceCheck.missedRecovery(dataDir, timeline, theirs.history())) {
            return rewinds("the leader's timeline doesn't come from the local one by a failover");
        }
        if (!source.hasChecksums()) {
            return rewinds("the leader has no data checksums");
        }
        Lsn leadersEnd = source.walThere(List.of()).flushed();
        Sizes sizes = source.sizes();
        long rewind =
                rewindBytes(
                        control.state().unclean(),
                        Math.max(0, fork.get().bytesBeyond(control.redoLsn())),
                        Math.max(0, leadersEnd.bytesBeyond(fork.get())),
                        sizes.total());
        long copy = sizes.total() + (sizes.total() < rewind ? FILE_BYTES * files(dataDir) : 0);
        String work =
                "a base backup is about %s of work, and a rewind %s"
                        .formatted(CloneSpace.text(copy), CloneSpace.text(rewind));
        if (copy >= rewind) {
            return rewinds(work);
        }
        return CloneSpace.room(config, withMargin(sizes), Basebackup.options(config)).beside()
                ? new Weighed(true, work + ", so the member is copied")
                : rewinds("there is no room for a copy beside the old data");
    }

    /**
     * A rewind's work in bytes. It fetches the changed blocks and the leader's WAL. Replaying a
     * byte takes about as long as copying one.
     *
     * @param beforeFork the WAL from the local checkpoint to the fork
     * @param afterFork the leader's WAL since
     */
    private static long rewindBytes(
            boolean crashed, long beforeFork, long afterFork, long database) {
        long replayed = (crashed ? beforeFork : 0) + beforeFork + afterFork;
        return Math.min(beforeFork, database) + afterFork + replayed + REWIND_BYTES;
    }

    /** The database grows during the copy, and the volume may have other users. */
    private static Sizes withMargin(Sizes sizes) {
        SortedMap<String, Long> bytes = new TreeMap<>(sizes.bytes());
        bytes.replaceAll((_, size) -> size + size / 2);
        return new Sizes(bytes);
    }

    private static long files(Path dataDir) throws IOException {
        try (Stream<Path> base = Files.walk(dataDir.resolve("base"));
                Stream<Path> others =
                        Files.walk(dataDir.resolve("pg_tblspc"), FileVisitOption.FOLLOW_LINKS)) {
            return base.count() + others.count();
        }
    }

    private static Weighed rewinds(String why) {
        return new Weighed(false, why + ", so the member is rewound");
    }
}
