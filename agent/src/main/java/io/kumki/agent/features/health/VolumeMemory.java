package io.kumki.agent.features.health;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.rejoin.data.MountPoints;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.dcs.OperatorStore;
import io.kumki.dcs.StorageNote;
import io.kumki.ha.model.Situation;
import io.kumki.health.Finding;
import io.kumki.health.Finding.Check;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers in etcd on which volume this machine has the member's data. If the machine boots
 * without that volume, the agent makes no copy below its mount point. A new disk at the same place
 * and a new machine need no further step. Thread-safe.
 */
public final class VolumeMemory {

    private static final Logger LOG = LoggerFactory.getLogger(VolumeMemory.class);

    private static final Path MACHINE_ID = Path.of("/etc/machine-id");

    /** A new etcd gets the note this late. */
    private static final Duration INTERVAL = Duration.ofMinutes(15);

    private final OperatorStore store;
    private final Supplier<PostgresConfig> postgres;
    private final PeriodicWork work =
            new PeriodicWork(
                    Background.virtual("volume-memory"),
                    LOG,
                    "can't record which volume has this member's data");
    private volatile Optional<Finding> missing = Optional.empty();

    public VolumeMemory(OperatorStore store, Supplier<PostgresConfig> postgres) {
        this.store = store;
        this.postgres = postgres;
    }

    /** Doesn't block. */
    public void afterTurn(Situation s) {
        if (s.server().answer().isEmpty()) {
            work.makeDue();
        } else if (!s.etcdSilent() && s.cluster().systemIdentifier().isPresent()) {
            missing = Optional.empty();
            work.startIfDue(INTERVAL, this::remember);
        }
    }

    /** Why the empty data directory mustn't be filled. Blocks. */
    public Optional<String> refusesCopy() throws IOException {
        PostgresConfig config = postgres.get();
        Path now = MountPoints.of(config.files().dataDir());
        String prefix = prefix(config);
        missing =
                note().read()
                        .filter(text -> text.startsWith(prefix))
                        .map(text -> Path.of(text.substring(prefix.length())))
                        .filter(before -> before.startsWith(now) && !before.equals(now))
                        .map(before ->
                                Check.members
                                        .critical(
                                                "its data was on a volume at "
                                                        + before
                                                        + ", which isn't mounted, so it makes no copy there",
                                                "Mount that volume, or a new one. To use the disk below it instead, run "
                                                        + config.reinitCommand()
                                                        + ".")
                                        .openly("its data volume isn't mounted"));
        return missing.map(finding -> finding.problem() + ". " + finding.remedy());
    }

    /** The result of the last {@link #refusesCopy}, until a server runs. */
    public Optional<Finding> missing() {
        return missing;
    }

    private void remember() throws IOException {
        PostgresConfig config = postgres.get();
        Path mount = MountPoints.of(config.files().dataDir());
        if (mount.getParent() != null || note().read().isPresent()) {
            note().keep(prefix(config) + mount);
        }
    }

    /**
     * The note counts only for the same machine and data directory. The machine's ID is
     * confidential, so it is hashed.
     */
    private static String prefix(PostgresConfig config) throws IOException {
        String machine = Files.isReadable(MACHINE_ID) ? Files.readString(MACHINE_ID).strip() : "";
        return UUID.nameUUIDFromBytes(
                        (machine + " " + config.files().dataDir()).getBytes(StandardCharsets.UTF_8))
                + " ";
    }

    private StorageNote note() {
        return new StorageNote(store, "volumes/" + postgres.get().memberName());
    }
}
