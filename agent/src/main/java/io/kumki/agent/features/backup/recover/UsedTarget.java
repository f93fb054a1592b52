package io.kumki.agent.features.backup.recover;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.agent.config.FromBackup;
import io.kumki.agent.features.backup.Branches;
import io.kumki.agent.features.backup.PgBackRest;
import io.kumki.dcs.cluster.TimelineHistory;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a recovery use its target only once. A target that stays in the file would otherwise discard
 * all later commits in the next recovery. Only the repository outlasts the machines, so the new
 * timeline's history records it.
 */
final class UsedTarget {
    private static final Logger LOG = LoggerFactory.getLogger(UsedTarget.class);

    private UsedTarget() {}

    /** The end of the history's line. Repositories store it, so it must stay. */
    static String mark(FromBackup from) {
        String timeline =
                from.timeline().isPresent() ? " on timeline " + from.timeline().getAsLong() : "";
        return from.target()
                        .map(target -> ", for the target " + target + timeline)
                        .orElse(timeline.isEmpty() ? "" : "," + timeline)
                + TimelineHistory.FROM_BACKUP;
    }

    /**
     * Leaves out the target and the timeline if the cluster's newest timeline descends from a
     * recovery to it. Blocks.
     */
    static FromBackup dropFrom(FromBackup from, PgBackRest tool) throws IOException {
        if (from.isClone()
                || from.target().isEmpty() && from.timeline().isEmpty()
                || !newestHistory(tool).contains(mark(from))) {
            return from;
        }
        LOG.atWarn()
                .addKeyValue(
                        "target",
                        from.target()
                                .map(Instant::toString)
                                .orElseGet(() -> "timeline " + from.timeline().getAsLong()))
                .log(
                        "an earlier recovery has used this target, so the whole archive is replayed; to use it again, add or remove bootstrap.from_backup.timeline or time");
        return new FromBackup(
                from.mode(),
                from.source(),
                Optional.empty(),
                Optional.empty(),
                OptionalLong.empty(),
                from.acceptGap());
    }

    private static String newestHistory(PgBackRest tool) throws IOException {
        JsonNode stanza = tool.stanza();
        if (stanza.path("backup").isEmpty()) {
            return "";
        }
        Branches branches = Branches.of(tool, stanza);
        return branches.historyText(branches.likely());
    }
}
