package io.kumki.agent.postgres.rejoin.rewind;

import io.kumki.agent.postgres.files.WalSegment;
import io.kumki.agent.postgres.rejoin.Source;
import io.kumki.agent.postgres.rejoin.copy.CloneSpace;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds a rewind that would certainly fill the volume, and so ruin the data. pg_rewind copies all
 * of the source's WAL, and removes the local WAL only afterwards.
 */
final class RewindSpace {

    private static final Logger LOG = LoggerFactory.getLogger(RewindSpace.class);

    private RewindSpace() {}

    /** What is missing, and what to do. Empty if there may be room. */
    static Optional<String> lacking(Path dataDir, Source source) throws IOException {
        Path wal = dataDir.resolve("pg_wal");
        FileStore volume = Files.getFileStore(wal);
        try {
            return CloneSpace.COMPRESSING.contains(volume.type())
                    ? Optional.empty()
                    : lacking(wal, source.walFiles(), volume.getUsableSpace());
        } catch (SQLException e) {
            LOG.atInfo()
                    .addKeyValue("error", e.getMessage())
                    .log("can't list the source's WAL, so the room for the rewind isn't checked");
            return Optional.empty();
        }
    }

    static Optional<String> lacking(Path wal, Map<String, Long> ofSource, long free) {
        long needed =
                ofSource.entrySet().stream()
                        .filter(file -> WalSegment.isName(file.getKey()))
                        .filter(file -> Files.notExists(wal.resolve(file.getKey())))
                        .mapToLong(Map.Entry::getValue)
                        .sum();
        return needed <= free
                ? Optional.empty()
                : Optional.of(
                        "no room for pg_rewind: the leader's WAL needs %s on the volume of %s, where %s are free; nothing was changed. Make room there, or run \"kumkictl reinit\""
                                .formatted(CloneSpace.text(needed), wal, CloneSpace.text(free)));
    }
}
