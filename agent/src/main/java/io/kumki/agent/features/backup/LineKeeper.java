package io.kumki.agent.features.backup;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.agent.postgres.programs.PgBackRestOptions;
import io.kumki.agent.postgres.rejoin.HistoryFile;
import io.kumki.dcs.cluster.LineRecord;
import io.kumki.dcs.cluster.LineRecord.Survivor;
import io.kumki.health.SelfTest;
import io.kumki.health.SelfTest.Foreign;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Keeps the cluster's {@link LineRecord} in the repository. Calls block. */
public final class LineKeeper {

    private static final Logger LOG = LoggerFactory.getLogger(LineKeeper.class);

    /** Why this member's timeline should count as the cluster's. */
    enum Claim {
        /** It leads. If another leader claims the same, that is only recorded. */
        AS_LEADER,
        /** An operator has requested a backup of it, which settles the matter. */
        BY_OPERATOR
    }

    private LineKeeper() {}

    /**
     * Needs a backup of the present database. A failure only counts while {@code kumkictl survive}
     * waits for the record.
     */
    static void record(PgBackRest tool, Duty duty, Claim claim) throws IOException {
        int timeline = duty.timeline();
        Path request = tool.postgres().files().dataDir().resolve(LineRecord.SURVIVOR_REQUEST);
        // a standby may have copied the request with the survivor's data
        boolean survives = duty.leads() && Files.exists(request);
        try {
            Branches branches = Branches.of(tool, tool.info());
            Optional<LineRecord> old = branches.recorded();
            LineRecord own =
                    new LineRecord(
                            tool.postgres().clusterName(),
                            timeline,
                            branches.highest() > timeline ? branches.highest() : 0,
                            0,
                            survives
                                    ? Optional.of(
                                            new Survivor(tool.postgres().memberName(), timeline))
                                    : old.flatMap(LineRecord::survivor));
            LineRecord next =
                    old.isEmpty() || survives
                            ? own
                            : next(old.get(), own, claim, beganByRecovery(tool, timeline));
            if (!old.equals(Optional.of(next))) {
                push(tool, next);
            }
            if (survives) {
                Files.delete(request);
            }
        } catch (IOException e) {
            if (survives) {
                throw new IOException(
                        "can't record in the repository that the old members mustn't lead: "
                                + e.getMessage(),
                        e);
            }
            LOG.atLevel(tool.cancellation().cancelled() ? Level.DEBUG : Level.WARN)
                    .addKeyValue("error", e.getMessage())
                    .log(
                            "can't record the cluster's timeline in the repository, so a recovery may have to ask for it");
        }
    }

    /**
     * A dispute lasts until an operator ends it, by a backup or by the choice in a recovery. Pure.
     */
    static LineRecord next(LineRecord old, LineRecord own, Claim claim, boolean recovered) {
        if (old.survivor().filter(survivor -> survivor.timeline() > own.timeline()).isPresent()) {
            return old;
        }
        if (claim == Claim.BY_OPERATOR
                || recovered && old.timeline() < own.timeline() && !old.dismisses(own.timeline())) {
            return own;
        }
        return old.timeline() > own.timeline()
                        || old.dismisses(own.timeline())
                        || old.rival() == own.timeline()
                ? old.disputedBy(own.timeline())
                : own.disputedBy(old.rival());
    }

    private static boolean beganByRecovery(PgBackRest tool, int timeline) {
        return HistoryFile.entries(tool.postgres().files().dataDir(), timeline)
                .filter(entries -> !entries.isEmpty() && entries.getLast().endedByRecovery())
                .isPresent();
    }

    /**
     * pgBackRest stores any file that isn't a segment beside the history files, and replaces it.
     */
    private static void push(PgBackRest tool, LineRecord line) throws IOException {
        Path directory = Files.createTempDirectory("kumki-line");
        try {
            Path file = Files.writeString(directory.resolve(LineRecord.FILE), line.text());
            tool.lines(
                    List.of(
                            "archive-push",
                            "--pg1-path=" + tool.postgres().files().dataDir().toAbsolutePath(),
                            PgBackRestOptions.NO_QUEUE_LIMIT,
                            file.toString()),
                    Stream::count);
        } finally {
            DataRemoval.deleteTree(directory);
        }
        LOG.atInfo()
                .addKeyValue("timeline", line.timeline())
                .log("recorded the cluster's timeline in the repository");
    }

    /**
     * A failed test if the archive has a later timeline than the primary's, or another leader's. It
     * makes the same choice as a recovery.
     */
    public static Optional<SelfTest> foreign(PgBackRest tool, int timeline) throws IOException {
        JsonNode stanza = tool.info();
        if (PgBackRest.list(stanza).isEmpty()) {
            return Optional.empty();
        }
        Branches branches = Branches.of(tool, stanza);
        Optional<Integer> rival =
                branches.recorded()
                        .filter(line -> line.rival() > 0)
                        .map(line -> line.rival() == timeline ? line.timeline() : line.rival());
        if (rival.isEmpty() && branches.highest() <= timeline) {
            return Optional.empty();
        }
        Optional<String> backup = Branches.laterFullBackup(stanza, timeline);
        Foreign meaning =
                rival.isPresent() || branches.likely() > timeline
                        ? Foreign.competes
                        : backup.isPresent() ? Foreign.has_backup : Foreign.ignored;
        return Optional.of(
                SelfTest.failed(
                        SelfTest.Kind.line,
                        meaning.name(),
                        branches.describe(rival.orElse(branches.highest()))
                                + backup.map(label -> ", and the full backup " + label).orElse("")
                                + ", but the cluster is on timeline "
                                + timeline));
    }
}
