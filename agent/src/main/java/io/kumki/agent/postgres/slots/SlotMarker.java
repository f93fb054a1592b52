package io.kumki.agent.postgres.slots;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.SlotMarkFile;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.ha.model.LocalServer.Slot.Mark;
import io.kumki.ha.model.Situation;
import io.kumki.ha.slots.SlotMarks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes the marks that {@link SlotMarks} finds missing, on a thread of its own. */
public final class SlotMarker {

    private static final Logger LOG = LoggerFactory.getLogger(SlotMarker.class);

    private final Supplier<PostgresConfig> configuration;
    private final PeriodicWork writes =
            new PeriodicWork(
                    Background.virtual("mark-slots"),
                    LOG,
                    "a replication slot can't be marked as Kumki's; trying again in each loop iteration");

    /**
     * @param configuration called on the loop's context
     */
    public SlotMarker(Supplier<PostgresConfig> configuration) {
        this.configuration = configuration;
    }

    /** Doesn't block. */
    public void afterTurn(Situation s) {
        Map<String, Mark> due = SlotMarks.due(s);
        if (!due.isEmpty() && s.ongoing().isEmpty()) {
            Path dataDir = configuration.get().files().dataDir();
            writes.startIfDue(Duration.ZERO, () -> write(dataDir, due));
        }
    }

    private static void write(Path dataDir, Map<String, Mark> marks) throws IOException {
        for (Map.Entry<String, Mark> mark : marks.entrySet()) {
            // the slot may have been dropped since it was observed
            if (Files.isDirectory(SlotMarkFile.directory(dataDir, mark.getKey()))) {
                SlotMarkFile.write(dataDir, mark.getKey(), mark.getValue());
            }
        }
    }
}
