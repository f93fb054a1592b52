package io.kumki.agent.features.backup;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.dcs.cluster.LineRecord;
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

/** Keeps the cluster's {@link LineRecord} in the repository. Calls block. */
public final class LineKeeper {

    private static final Logger LOG = LoggerFactory.getLogger(LineKeeper.class);

    /** What shows that this member still leads. */
    enum Proof {
        /**
         * The last turn, which may be long ago. That can't replace the record of a later timeline.
         */
        DUTY,
        /** A backup has just ended. */
        BACKUP
    }

    private LineKeeper() {}

    /**
     * Needs a backup of the present database. A failure only counts while {@code kumkictl survive}
     * waits for the record.
     */
    static void record(PgBackRest tool, int timeline, Proof proof) throws IOException {
        Path request = tool.postgres().files().dataDir().resolve(LineRecord.SURVIVOR_REQUEST);
        boolean survives = Files.exists(request);
        try {
            Branches branches = Branches.of(tool, tool.info());
            Optional<LineRecord> old = branches.recorded();
            int survivor = old.map(LineRecord::survivor).orElse(0);
            if (survivor > timeline
                    || proof == Proof.DUTY
                            && !survives
                            && old.filter(line -> line.timeline() > timeline).isPresent()) {
                return;
            }
            LineRecord now =
                    new LineRecord(
                            tool.postgres().clusterName(),
                            timeline,
                            branches.highest() > timeline ? branches.highest() : 0,
                            survives ? timeline : survivor);
            if (!old.equals(Optional.of(now))) {
                push(tool, now);
            }
            if (survives) {
                Files.delete(request);
            }
        } catch (IOException e) {
            if (survives || tool.cancellation().cancelled()) {
                throw new IOException(
                        "can't record in the repository that the old members mustn't lead: "
                                + e.getMessage(),
                        e);
            }
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log(
                            "can't record the cluster's timeline in the repository, so a recovery may have to ask for it");
        }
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
                            "--no-archive-async",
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
     * A failed test if the archive has a later timeline than the primary's. It makes the same
     * choice as a recovery.
     */
    public static Optional<SelfTest> foreign(PgBackRest tool, int timeline) throws IOException {
        JsonNode stanza = tool.info();
        if (PgBackRest.list(stanza).isEmpty()) {
            return Optional.empty();
        }
        Branches branches = Branches.of(tool, stanza);
        if (branches.highest() <= timeline) {
            return Optional.empty();
        }
        Optional<String> backup = Branches.laterFullBackup(stanza, timeline);
        Foreign meaning =
                branches.likely() > timeline
                        ? Foreign.competes
                        : backup.isPresent() ? Foreign.has_backup : Foreign.ignored;
        return Optional.of(
                SelfTest.failed(
                        SelfTest.Kind.line,
                        meaning.name(),
                        branches.describe(branches.highest())
                                + backup.map(label -> ", and the full backup " + label).orElse("")
                                + ", but the cluster is on timeline "
                                + timeline));
    }
}
