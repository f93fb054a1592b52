package io.kumki.agent.postgres.rejoin.rewind;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The process of pgBackRest's asynchronous mode. It outlives its server, and keeps reading the WAL
 * directory. So it could archive a segment that a rewind has just emptied.
 */
final class DetachedArchiver {

    private DetachedArchiver() {}

    /** Kills it and its workers, which leaves only a temporary file in the archive. It blocks. */
    static void end(Path dataDir) throws IOException {
        List<Path> names = List.of(dataDir, dataDir.toRealPath());
        ProcessHandle.allProcesses()
                .filter(process -> readsFrom(names, process))
                .flatMap(process -> Stream.concat(Stream.of(process), process.descendants()))
                .toList()
                .forEach(ProcessHandle::destroyForcibly);
    }

    private static boolean readsFrom(List<Path> directories, ProcessHandle process) {
        String command = process.info().commandLine().orElse("");
        return directories.stream()
                .anyMatch(directory -> command.contains(" archive-push:async " + directory + "/"));
    }
}
