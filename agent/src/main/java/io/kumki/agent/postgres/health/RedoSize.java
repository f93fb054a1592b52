package io.kumki.agent.postgres.health;

import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.SegmentFile;
import io.kumki.agent.postgres.files.WalSegment;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.model.LocalServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Measures the WAL since a primary's last checkpoint, also after a crash. Calls block. */
record RedoSize(ServerSetup installation) {
    private static final Logger LOG = LoggerFactory.getLogger(RedoSize.class);

    /** Each turn reads at most this many segments. */
    private static final int SAMPLES = 16;

    /** In bytes; 0 for a standby, after a clean stop, and if it is unknown. */
    long of(LocalServer server) {
        if (server.control()
                .filter(control -> control.state().unclean() && !control.standbySignal())
                .isEmpty()) {
            return 0;
        }
        try {
            ControlFile control = ControlFile.read(installation.programs(), installation.dataDir());
            Lsn end =
                    server.answer().orElse(null) instanceof LocalServer.Answer.Primary primary
                            ? primary.flushedLsn()
                            : server.running() ? Lsn.ZERO : startOfLastSegment(control);
            return withoutPadding(control, Math.max(0, end.bytesBeyond(control.redoLsn())));
        } catch (IOException e) {
            LOG.atDebug()
                    .addKeyValue("error", e.toString())
                    .log("can't measure the WAL since the checkpoint");
            return 0;
        }
    }

    /** {@code archive_timeout} ends segments early, so a nearly idle server's are nearly empty. */
    private long withoutPadding(ControlFile control, long distance) throws IOException {
        long size = control.number("Bytes per WAL segment");
        long segments = distance / size;
        long samples = Math.min(SAMPLES, segments);
        long used = 0;
        for (long i = 0; i < samples; i++) {
            Lsn position = new Lsn(control.redoLsn().bytes() + i * segments / samples * size);
            String name = WalSegment.at(control.timeline(), position, size).name();
            used += SegmentFile.usedBytes(installation.walDirectory().resolve(name)).orElse(size);
        }
        return samples == 0 ? distance : used / samples * segments + distance % size;
    }

    private Lsn startOfLastSegment(ControlFile control) throws IOException {
        List<Path> newestFirst =
                ClusterLinks.entries(installation.walDirectory()).stream()
                        .filter(file -> WalSegment.isName(ClusterLinks.name(file)))
                        .sorted(Comparator.reverseOrder())
                        .toList();
        for (Path file : newestFirst) {
            if (SegmentFile.isWritten(file)) {
                return new Lsn(
                        WalSegment.parse(ClusterLinks.name(file))
                                .start(control.number("Bytes per WAL segment")));
            }
        }
        return Lsn.ZERO;
    }
}
