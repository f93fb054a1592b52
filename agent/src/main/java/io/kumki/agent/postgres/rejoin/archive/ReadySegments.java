package io.kumki.agent.postgres.rejoin.archive;

import io.kumki.agent.postgres.files.ArchiveBacklog;
import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.rejoin.WalCommand;
import io.kumki.agent.time.Deadline;
import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Archives the segments that a stopped server still had to archive. Standbys don't archive what
 * they received, so a segment that a rewind or a copy deletes unarchived would be a hole in the
 * archive.
 */
public final class ReadySegments {

    /** An archive that needs longer for 16 MB counts as unreachable. */
    static final Duration ONE = Duration.ofMinutes(1);

    /** The limit for all segments together, because the member is out of service meanwhile. */
    private static final Duration ALL = Duration.ofMinutes(10);

    private static final String READY = ".ready";

    /** In the WAL directory; no server looks for it. */
    private static final String FETCHED = "KUMKI_ARCHIVED";

    private static final Logger LOG = LoggerFactory.getLogger(ReadySegments.class);

    private ReadySegments() {}

    /**
     * Runs {@code archive_command} for each, oldest first. One that fails says nothing about the
     * next: a server that crashed may have archived it already, and careful commands refuse to
     * archive a file twice.
     *
     * @param restoreCommand shows whether the archive has a segment already
     * @return how many the archive lacks, as far as is known
     */
    public static int archive(
            Path dataDir,
            String archiveCommand,
            Optional<String> restoreCommand,
            Cancellation cancellation)
            throws IOException {
        Deadline deadline = Deadline.in(ALL);
        List<String> left = new ArrayList<>();
        String error = "";
        for (String segment : ready(dataDir)) {
            if (deadline.passed() || cancellation.cancelled()) {
                left.add(segment);
                continue;
            }
            Path file = dataDir.resolve("pg_wal").resolve(segment);
            ProgramRun run = push(dataDir, archiveCommand, file);
            if (run.succeeded()
                    || restoreCommand.isPresent()
                            && isThere(dataDir, restoreCommand.get(), file, cancellation)) {
                markDone(dataDir, segment);
            } else {
                left.add(segment);
                error = run.summary();
            }
        }
        if (!left.isEmpty() && !cancellation.cancelled()) {
            LOG.atError()
                    .addKeyValue("segment", left.getFirst())
                    .addKeyValue("left", left.size())
                    .addKeyValue("error", error)
                    .log("segments can't be archived; the rejoin may leave a hole in the archive");
        }
        return left.size();
    }

    /**
     * Runs {@code archive_command} for one file. It can't be cancelled, because a plain {@code cp}
     * would leave half a file, which a careful command then refuses to replace.
     */
    static ProgramRun push(Path dataDir, String archiveCommand, Path file) throws IOException {
        return Programs.run(WalCommand.archiving(archiveCommand, file, dataDir).within(ONE));
    }

    /** Whether the archive has this file with the same content. */
    static boolean isThere(Path dataDir, String restoreCommand, Path own, Cancellation cancellation)
            throws IOException {
        return fetches(dataDir, restoreCommand, ClusterLinks.name(own), equalTo(own), cancellation);
    }

    static DirectoryStream.Filter<Path> equalTo(Path own) {
        return fetched -> Files.exists(own) && Files.mismatch(fetched, own) < 0;
    }

    /** Whether the archive has a file of this name that passes the test. */
    static boolean fetches(
            Path dataDir,
            String restoreCommand,
            String name,
            DirectoryStream.Filter<Path> test,
            Cancellation cancellation)
            throws IOException {
        return fetchesTo(
                dataDir.resolve("pg_wal").resolve(FETCHED),
                dataDir,
                restoreCommand,
                name,
                test,
                cancellation);
    }

    /** The same for a caller that may run beside others. It removes the fetched file again. */
    static boolean fetchesTo(
            Path fetched,
            Path dataDir,
            String restoreCommand,
            String name,
            DirectoryStream.Filter<Path> test,
            Cancellation cancellation)
            throws IOException {
        String path = dataDir.relativize(fetched).toString();
        try {
            ProgramRun run =
                    Programs.run(
                            WalCommand.call(restoreCommand, name, path, dataDir)
                                    .within(ONE)
                                    .cancelledBy(cancellation));

            return run.succeeded() && Files.exists(fetched) && test.accept(fetched);
        } finally {
            Files.deleteIfExists(fetched);
        }
    }

    static List<String> ready(Path dataDir) throws IOException {
        return new ArchiveBacklog(dataDir)
                .ofServer().stream().filter(AbandonedSegments.SEGMENT.asMatchPredicate()).toList();
    }

    private static void markDone(Path dataDir, String segment) throws IOException {
        Path status = status(dataDir);
        AtomicFiles.rename(status.resolve(segment + READY), status.resolve(segment + ".done"));
    }

    private static Path status(Path dataDir) {
        return dataDir.resolve("pg_wal").resolve("archive_status");
    }
}
