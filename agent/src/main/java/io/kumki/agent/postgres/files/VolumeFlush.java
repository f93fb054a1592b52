package io.kumki.agent.postgres.files;

import io.kumki.agent.postgres.programs.ProgramCall;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when to flush whole volumes instead of each file of a data directory. PostgreSQL flushes
 * each file before a crash recovery and after a rewind, which takes half a minute for 200,000
 * files. But a volume's flush also waits for what other programs have written to it.
 */
public final class VolumeFlush {

    /** PostgreSQL 14 and later flush whole volumes if it is {@code syncfs}. */
    public static final String PARAMETER = "recovery_init_sync_method";

    static final int MANY_FILES = 20_000;

    private static final Logger LOG = LoggerFactory.getLogger(VolumeFlush.class);

    private VolumeFlush() {}

    /** Whether it is safe and quicker for this data directory. It reads directories. */
    public static boolean suits(Path dataDir) {
        try {
            return reportsErrors(System.getProperty("os.version")) && hasManyFiles(dataDir);
        } catch (IOException e) {
            LOG.atDebug().addKeyValue("error", e.toString()).log("can't count the server's files");
            return false;
        }
    }

    /** Before Linux 5.8, the flush of a volume hides a failed write. */
    static boolean reportsErrors(String kernel) {
        return kernel.matches("(5\\.([89]|\\d\\d)|[6-9]\\.|\\d\\d\\.).*");
    }

    static boolean hasManyFiles(Path dataDir) throws IOException {
        List<Path> databases = new ArrayList<>(ClusterLinks.entries(dataDir.resolve("base")));
        for (Path location : ClusterLinks.of(dataDir).tablespaces().values()) {
            for (Path own : ClusterLinks.tablespaceEntries(dataDir, location)) {
                databases.addAll(ClusterLinks.entries(own));
            }
        }
        long missing = MANY_FILES;
        for (Path database : databases) {
            if (missing > 0 && Files.isDirectory(database)) {
                try (Stream<Path> files = Files.list(database)) {
                    missing -= files.limit(missing).count();
                }
            }
        }
        return missing == 0;
    }

    /** Flushes the volumes of the data directory, the WAL and the tablespaces. */
    public static ProgramCall call(Path dataDir) throws IOException {
        return ProgramCall.of(List.of("sync", "-f", dataDir.toString()))
                .plus(ClusterLinks.of(dataDir).places().stream().map(Path::toString).toList());
    }
}
