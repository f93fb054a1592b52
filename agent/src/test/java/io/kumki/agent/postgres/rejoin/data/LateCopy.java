package io.kumki.agent.postgres.rejoin.data;

import io.kumki.agent.postgres.rejoin.Poll;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;

/** A good copy that exists before some work begins, and reaches the data directory later. */
final class LateCopy {

    /** A file that only this copy has. */
    static final String FILE = "good";

    private LateCopy() {}

    /** Returns when the file system's coarse clock has advanced, so later files are newer. */
    static Path in(Path base) throws Exception {
        Path copy = base.resolve("late");
        Files.createDirectories(copy.resolve("global"));
        Files.write(copy.resolve("global/pg_control"), new byte[8192]);
        FileTime made = Files.getLastModifiedTime(Files.createFile(copy.resolve(FILE)));
        Poll.until(
                "the file system's clock advances",
                () -> Files.getLastModifiedTime(Files.createTempFile(base, "clock", "")),
                now -> now.compareTo(made) > 0);
        return copy;
    }
}
