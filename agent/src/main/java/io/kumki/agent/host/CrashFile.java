package io.kumki.agent.host;

import io.kumki.common.files.AtomicFiles;
import io.kumki.ha.model.Crashes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the primary's crash count on tmpfs, because a fault that ends the server often ends the
 * agent too. A reboot resets both the file and its clock. The line {@code up SERVER|PROCESSES}
 * records what was running at the last look.
 *
 * <p>Used on the loop's thread: a small file on tmpfs doesn't block.
 */
public final class CrashFile {

    private static final Logger LOG = LoggerFactory.getLogger(CrashFile.class);

    private static final String NAME = "crashes";

    private static final String UP = "up ";

    private static final String AT = "at ";

    private final Path file;
    private String written = "";
    private boolean warned;

    /**
     * @param directory this data directory's own, see {@link RuntimeDirectory}
     */
    public CrashFile(Path directory) {
        this.file = directory.resolve(NAME);
    }

    /**
     * What the agent before this one has counted; what can't be read counts as nothing.
     *
     * @param nowNanos later times are of another boot
     */
    public Crashes read(long nowNanos) {
        try {
            List<Long> atNanos = new ArrayList<>();
            Optional<Crashes.Life> up = Optional.empty();
            for (String line : Files.readAllLines(file, StandardCharsets.UTF_8)) {
                if (line.startsWith(AT)) {
                    long at = Long.parseLong(line.substring(AT.length()));
                    if (at <= nowNanos) {
                        atNanos.add(at);
                    }
                } else if (line.startsWith(UP)) {
                    String[] life = line.substring(UP.length()).split("\\|", 2);
                    up = Optional.of(new Crashes.Life(life[0], life.length > 1 ? life[1] : ""));
                }
            }
            Crashes known = new Crashes(atNanos, up, false);
            written = text(known);
            return known;
        } catch (NoSuchFileException _) {
            return Crashes.NONE;
        } catch (IOException | NumberFormatException e) {
            LOG.atWarn()
                    .addKeyValue("path", file)
                    .addKeyValue("error", e.toString())
                    .log("can't read the saved crash count; counting starts from zero");
            return Crashes.NONE;
        }
    }

    /** After each turn; writes only what is new. */
    public void write(Crashes crashes) {
        String text = text(crashes);
        if (text.equals(written)) {
            return;
        }
        try {
            AtomicFiles.replaceWithoutFlush(file, text);
            written = text;
            warned = false;
        } catch (IOException e) {
            if (!warned) {
                warned = true;
                LOG.atWarn()
                        .addKeyValue("path", file)
                        .addKeyValue("error", e.toString())
                        .log(
                                "can't save the crash count: after a restart the agent counts"
                                        + " from zero");
            }
        }
    }

    private static String text(Crashes crashes) {
        StringBuilder text = new StringBuilder();
        crashes.up()
                .ifPresent(life ->
                        text.append(UP)
                                .append(life.postmaster())
                                .append('|')
                                .append(life.memory())
                                .append('\n'));
        crashes.atNanos().forEach(at -> text.append(AT).append(at).append('\n'));
        return text.toString();
    }
}
