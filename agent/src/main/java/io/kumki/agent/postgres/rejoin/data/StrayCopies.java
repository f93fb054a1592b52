package io.kumki.agent.postgres.rejoin.data;

import io.kumki.agent.postgres.files.DirectoryIdentity;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends programs that still write an abandoned copy: those of an agent that was killed, or a child
 * that left its script's process group. Two writers in one directory would make a copy that looks
 * complete and isn't.
 *
 * <p>Every process of a method inherits an environment variable that names the data directory, so
 * it can be found in {@code /proc}. {@link DirectoryIdentity} rules out programs of another
 * container that use the same path.
 */
public final class StrayCopies {

    public static final String VARIABLE = "KUMKI_CLONE_INTO";

    private static final Logger LOG = LoggerFactory.getLogger(StrayCopies.class);

    private StrayCopies() {}

    /** Kills them; those of other users can't be seen and can't write here either. */
    public static void end(Path dataDir) {
        byte[] wanted =
                (VARIABLE + "=" + dataDir.toAbsolutePath()).getBytes(StandardCharsets.UTF_8);
        List<ProcessHandle> strays =
                ProcessHandle.allProcesses()
                        .filter(process -> process.pid() != ProcessHandle.current().pid())
                        .filter(process -> has(process.pid(), wanted))
                        .filter(process -> DirectoryIdentity.samePlace(process.pid(), dataDir))
                        .toList();
        for (ProcessHandle stray : strays) {
            LOG.atWarn()
                    .addKeyValue("pid", stray.pid())
                    .addKeyValue("program", stray.info().command().orElse("unknown"))
                    .log("a program of an earlier copy is still running; killing it");
            stray.destroyForcibly();
        }
        strays.forEach(stray -> stray.onExit().join());
    }

    private static boolean has(long pid, byte[] wanted) {
        return environment(pid)
                .map(text -> new String(text, StandardCharsets.ISO_8859_1))
                .filter(text ->
                        List.of(text.split("\0", -1))
                                .contains(new String(wanted, StandardCharsets.ISO_8859_1)))
                .isPresent();
    }

    private static Optional<byte[]> environment(long pid) {
        try {
            return Optional.of(Files.readAllBytes(Path.of("/proc/" + pid + "/environ")));
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
