package io.kumki.agent.lease;

import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leases that the agents of this member have had, on tmpfs: an agent that is killed leaves them
 * to the next one, and neither a copy of the machine nor another node of the same name has them.
 * The first line says in which boot they were written, should the directory be on a disk.
 *
 * <p>Used on the loop's thread: a file of a few lines on tmpfs doesn't block.
 */
public final class LeaseFile implements LeaseNotes {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseFile.class);

    private static final String NAME = "leases";

    private static final Path BOOT = Path.of("/proc/sys/kernel/random/boot_id");

    private final Path file;
    private final String boot;
    private boolean warned;

    /**
     * @param directory this data directory's own, see {@code RuntimeDirectory}
     */
    public LeaseFile(Path directory) throws IOException {
        this(directory, Files.readString(BOOT, StandardCharsets.US_ASCII).strip());
    }

    LeaseFile(Path directory, String boot) {
        this.file = directory.resolve(NAME);
        this.boot = boot;
    }

    @Override
    public List<Long> read() {
        try {
            List<String> lines = Files.readAllLines(file, StandardCharsets.US_ASCII);
            return lines.isEmpty() || !lines.getFirst().equals(boot)
                    ? List.of()
                    : lines.stream().skip(1).map(Long::valueOf).toList();
        } catch (NoSuchFileException _) {
            return List.of();
        } catch (IOException | NumberFormatException e) {
            LOG.atWarn()
                    .addKeyValue("path", file)
                    .addKeyValue("error", e.toString())
                    .log(
                            "can't read the leases of the previous agent: if it was the leader, this agent"
                                    + " takes over when that lease has ended");
            return List.of();
        }
    }

    @Override
    public void write(List<Long> leases) {
        List<String> lines = new ArrayList<>(List.of(boot));
        leases.forEach(lease -> lines.add(Long.toString(lease)));
        try {
            AtomicFiles.replaceWithoutFlush(file, String.join("\n", lines) + "\n");
            warned = false;
        } catch (IOException e) {
            if (!warned) {
                warned = true;
                LOG.atWarn()
                        .addKeyValue("path", file)
                        .addKeyValue("error", e.toString())
                        .log(
                                "can't save the lease: if this agent is killed, the next one takes"
                                        + " its leadership over only when the lease has ended");
            }
        }
    }
}
