package io.kumki.agent.features.health;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.ClusterLinks;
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
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers in etcd on which volumes this machine has the member's data, WAL and tablespaces. If
 * the machine boots without one, the agent makes no copy below its mount point. A new disk at the
 * same place and a new machine need no further step. Thread-safe.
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
        String prefix = prefix(config);
        List<Path> before =
                note().read().filter(text -> text.startsWith(prefix)).stream()
                        .flatMap(text -> text.substring(prefix.length()).lines())
                        .map(Path::of)
                        .toList();
        // the operator may have moved the data to another volume
        boolean moved =
                !before.isEmpty()
                        && !before.getFirst().startsWith(MountPoints.of(config.files().dataDir()));
        List<Path> unmounted = new ArrayList<>();
        for (Path mount : moved ? List.<Path>of() : before) {
            if (!MountPoints.of(mount).equals(mount)) {
                unmounted.add(mount);
            }
        }
        missing =
                unmounted.stream()
                        .findFirst()
                        .map(mount ->
                                Check.members
                                        .critical(
                                                "its data was on a volume at "
                                                        + mount
                                                        + ", which isn't mounted, so it makes no copy there",
                                                "Mount that volume, or a new one. To use the disk below it instead, run "
                                                        + config.reinitCommand()
                                                        + ".")
                                        .openly("a volume of its data isn't mounted"));
        return missing.map(finding -> finding.problem() + ". " + finding.remedy());
    }

    /** The result of the last {@link #refusesCopy}, until a server runs. */
    public Optional<Finding> missing() {
        return missing;
    }

    private void remember() throws IOException {
        PostgresConfig config = postgres.get();
        Path data = config.files().dataDir();
        ClusterLinks links = ClusterLinks.of(data);
        Set<String> mounts = new LinkedHashSet<>();
        for (Path place :
                Stream.of(
                                List.of(data),
                                links.wal().stream().toList(),
                                links.tablespaces().values())
                        .flatMap(Collection::stream)
                        .toList()) {
            mounts.add(MountPoints.of(place).toString());
        }
        if (!mounts.equals(Set.of("/")) || note().read().isPresent()) {
            note().keep(prefix(config) + String.join("\n", mounts));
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
