package io.kumki.agent.postgres.rejoin.compare;

import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.rejoin.HistoryFile;
import io.kumki.agent.postgres.rejoin.ServerSettings;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.time.Deadline;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.dcs.cluster.LineRecord;
import io.kumki.dcs.cluster.LineRecord.Survivor;
import io.kumki.ha.model.LocalServer;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads in the archive whether {@code kumkictl survive} has continued the cluster elsewhere. Old
 * machines that return with their old etcd have no other way to learn that. An archive that doesn't
 * answer shows nothing, so it never keeps a member from leading. Thread-safe.
 */
public final class SurvivorWatch {

    private static final Logger LOG = LoggerFactory.getLogger(SurvivorWatch.class);

    private static final Duration INTERVAL = Duration.ofMinutes(1);

    /** {@code survive} needs all other machines silent for longer than this. */
    private static final Duration STILL_PRIMARY = Duration.ofSeconds(20);

    /** A major upgrade or a new cluster begins with timeline 1 again. */
    private record Mark(String systemIdentifier, Survivor survivor) {}

    private final ServerSetup installation;
    private final PeriodicWork checks =
            new PeriodicWork(
                    Background.virtual("survivor-check"),
                    LOG,
                    "can't read the cluster's record in the archive");
    private volatile Optional<Mark> mark = Optional.empty();
    private volatile Deadline primaryUntil = Deadline.in(Duration.ZERO);

    public SurvivorWatch(ServerSetup installation) {
        this.installation = installation;
    }

    /** Repeats the check while the server runs. Doesn't block. */
    public void follow(LocalServer seen) {
        if (seen.primary()) {
            primaryUntil = Deadline.in(STILL_PRIMARY);
        }
        if (seen.answer().isPresent() && command().isPresent()) {
            checks.startIfDue(INTERVAL, this::read);
        }
    }

    /** The last one that the archive has shown for this data. Doesn't block. */
    public Optional<Survivor> known(LocalServer seen) {
        return mark.filter(known ->
                        seen.control()
                                .filter(data ->
                                        data.systemIdentifier().equals(known.systemIdentifier()))
                                .isPresent())
                .map(Mark::survivor);
    }

    /** Why a standby on this timeline mustn't be promoted. Blocks. */
    public Optional<String> barsPromotion(int timeline) throws IOException {
        return read().filter(survivor -> survivor.timeline() > timeline).map(Survivor::described);
    }

    /**
     * Why the stopped primary mustn't start. The restart after a crash doesn't wait for the
     * archive. Blocks.
     */
    public Optional<String> barsStart() throws IOException {
        Optional<Survivor> survivor = primaryUntil.passed() ? read() : Optional.empty();
        // the control file shows a promotion only after the next checkpoint
        return survivor.isPresent()
                        && survivor.get().timeline() > control().timeline()
                        && Files.notExists(
                                HistoryFile.file(installation.dataDir(), survivor.get().timeline()))
                ? survivor.map(Survivor::described)
                : Optional.empty();
    }

    private Optional<Survivor> read() throws IOException {
        Optional<String> command = command();
        Optional<Survivor> survivor =
                command.isEmpty()
                        ? Optional.empty()
                        : NewerTimeline.fetchText(
                                        installation.dataDir(), command.get(), LineRecord.FILE)
                                .flatMap(LineRecord::parse)
                                .filter(line ->
                                        line.cluster().equals(installation.config().clusterName()))
                                .flatMap(LineRecord::survivor);
        if (survivor.isPresent()) {
            mark = Optional.of(new Mark(control().systemIdentifier(), survivor.get()));
        }
        return survivor;
    }

    /**
     * Only Kumki's own backups write the record, and another tool might complain about its name.
     */
    private Optional<String> command() {
        return ServerSettings.standbyRestoreCommand(installation.config())
                .filter(command -> command.contains("pgbackrest"));
    }

    private ControlFile control() throws IOException {
        return ControlFile.read(installation.programs(), installation.dataDir());
    }
}
