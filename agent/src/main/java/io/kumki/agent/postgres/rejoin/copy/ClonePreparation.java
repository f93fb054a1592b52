package io.kumki.agent.postgres.rejoin.copy;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.CoveredServerMarker;
import io.kumki.agent.postgres.rejoin.Source;
import io.kumki.agent.postgres.rejoin.Source.Sizes;
import io.kumki.agent.postgres.rejoin.data.UnfinishedMarker;
import io.kumki.agent.postgres.rejoin.data.WorkPlace;
import io.kumki.ha.model.ClonePurpose;
import io.kumki.ha.model.Upstream;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The checks before the server is stopped for a copy. Existing data is replaced only if the source
 * belongs to the same cluster and admits this member. A wrong password, a broken network or a
 * reassigned address must not cost the data.
 */
final class ClonePreparation {

    private static final Logger LOG = LoggerFactory.getLogger(ClonePreparation.class);

    private final PostgresConfig config;
    private final Optional<String> cluster;

    /**
     * @param cluster the identifier of the cluster that this member belongs to, if that is known
     */
    ClonePreparation(PostgresConfig config, Optional<String> cluster) {
        this.config = config;
        this.cluster = cluster;
    }

    /**
     * @param sizes the sizes at the source; empty if they are unknown
     * @param place where the copy is to go
     * @param beside whether there is room for the copy and the old data
     */
    record Prepared(
            Optional<Upstream> source,
            Optional<Sizes> sizes,
            ClonePurpose purpose,
            WorkPlace place,
            boolean beside) {

        Optional<Sizes> sizesOf(Optional<Upstream> from) {
            return from.equals(source) ? sizes : Optional.empty();
        }

        /**
         * @throws IOException if the directory was replaced since the copy was prepared
         */
        void check(Path dataDir) throws IOException {
            if (place.now(dataDir) == WorkPlace.Now.OTHER) {
                place.mustBe(dataDir);
            }
            mayFill(dataDir, purpose);
        }
    }

    /**
     * @throws IOException if no copy is to be made; nothing was changed
     */
    Prepared prepare(Optional<Upstream> source, ClonePurpose purpose) throws IOException {
        Path dataDir = config.files().dataDir();
        mayFill(dataDir, purpose);
        boolean replaces = WorkPlace.systemIdentifier(dataDir).isPresent();
        if (source.isPresent() && replaces) {
            letsIn(source.get());
        }
        Optional<Sizes> sizes = source.flatMap(this::sizes);
        Sizes needed = sizes.isPresent() ? sizes.get() : CloneSpace.estimate(dataDir);
        CloneSpace.Room room = CloneSpace.room(config, needed, Basebackup.options(config));
        if (room.lacking().isPresent() && (sizes.isPresent() || replaces)) {
            throw new IOException(room.lacking().get());
        }
        if (replaces && !room.beside() && !purpose.oldMayGoFirst()) {
            throw new IOException(
                    "no room for a copy beside the old data, which is removed first only while another"
                            + " standby streams: make room on the volume of "
                            + dataDir
                            + (purpose.requested()
                                    ? ", or repeat the command when the other standby has its data again"
                                    : ", or order it with \"" + config.reinitCommand() + "\""));
        }
        return new Prepared(source, sizes, purpose, WorkPlace.of(dataDir), room.beside());
    }

    /** A volume may have been mounted since the directory was seen empty. */
    private static void mayFill(Path dataDir, ClonePurpose purpose) throws IOException {
        if (!purpose.requested() && CoveredServerMarker.exists(dataDir)) {
            throw new IOException("no copy is made, because " + CoveredServerMarker.REFUSAL);
        }
        if (!purpose.replaces()
                && UnfinishedMarker.read(dataDir).isEmpty()
                && WorkPlace.systemIdentifier(dataDir).isPresent()) {
            throw new IOException(
                    "no copy is made: a cluster has appeared in "
                            + dataDir
                            + ", which was empty; it is used as it is");
        }
    }

    private void letsIn(Upstream source) throws IOException {
        Source.Identity found;
        try {
            found = new Source(config, source).identify(0);
        } catch (SQLException e) {
            throw new IOException(
                    "clone: "
                            + source
                            + " doesn't answer over the replication protocol, so the data directory stays: "
                            + reason(e),
                    e);
        }
        if (cluster.isPresent() && !cluster.get().equals(found.systemIdentifier())) {
            throw new IOException(
                    "clone: "
                            + source
                            + " belongs to another cluster (system identifier "
                            + found.systemIdentifier()
                            + ", not "
                            + cluster.get()
                            + "), so the data directory stays: see which server has that address");
        }
    }

    private Optional<Sizes> sizes(Upstream source) {
        try {
            return Optional.of(new Source(config, source).sizes());
        } catch (SQLException e) {
            LOG.atWarn()
                    .addKeyValue("source", source)
                    .addKeyValue("error", reason(e))
                    .log(
                            "the size of the source isn't known; assuming that of the old data, if there is any");
            return Optional.empty();
        }
    }

    void reserveSlot(Upstream upstream) {
        if (upstream.slot().isEmpty()) {
            return;
        }
        try {
            Source.ofPrimary(config, upstream).reserveSlot(upstream.slot().get());
        } catch (SQLException e) {
            LOG.atWarn()
                    .addKeyValue("slot", upstream.slot().get())
                    .addKeyValue("upstream", upstream)
                    .addKeyValue("error", reason(e))
                    .log(
                            "the slot can't be reserved before the copy; the upstream creates it in its next loop iteration");
        }
    }

    private static String reason(Exception e) {
        Throwable cause = e.getCause();
        return cause == null ? e.toString() : e.getMessage() + ": " + cause.getMessage();
    }
}
