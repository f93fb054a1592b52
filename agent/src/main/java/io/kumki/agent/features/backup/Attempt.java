package io.kumki.agent.features.backup;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.agent.features.backup.LineKeeper.Claim;
import io.kumki.restapi.BackupControl.BackupType;
import io.kumki.restapi.BackupControl.Repository;
import io.kumki.restapi.BackupControl.Stored;
import io.kumki.restapi.BackupStatus;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the repository once, and takes at most one backup. Any thread may read its progress. */
final class Attempt {

    private static final Logger LOG = LoggerFactory.getLogger(Attempt.class);

    /** Each question about progress reads the repository, so the pauses grow up to this. */
    private static final int LONGEST_PAUSE_SECONDS = 30;

    /** What to do after reading the repository. */
    sealed interface Order {
        record TakeWhatIsDue() implements Order {}

        record OnlyWatch() implements Order {}

        /** After a promotion, a backup's checkpoint would delay the protection of commits. */
        record OnlyRead() implements Order {}

        /** A backup that an operator has requested. */
        record Take(BackupType type, Repository repository) implements Order {}
    }

    sealed interface Outcome {
        record NothingDue() implements Outcome {}

        /** Another member or process takes the backup. */
        record Elsewhere() implements Outcome {}

        record Complete(Stored backup) implements Outcome {}

        record Failed(String error) implements Outcome {}

        record Cancelled() implements Outcome {}
    }

    private final PgBackRest tool;
    private final Duty duty;
    private final RepositoryMemory memory;
    private final InstantSource clock;
    private volatile Optional<Stored> newest;
    private volatile Optional<String> gap = Optional.empty();
    private volatile Optional<Instant> runningSince = Optional.empty();
    private volatile OptionalInt percent = OptionalInt.empty();

    /**
     * @param newest reported until the repository has been read
     */
    Attempt(
            PgBackRest tool,
            Duty duty,
            RepositoryMemory memory,
            InstantSource clock,
            Optional<Stored> newest) {
        this.memory = memory;
        this.tool = tool;
        this.duty = duty;
        this.clock = clock;
        this.newest = newest;
    }

    Optional<Stored> newest() {
        return newest;
    }

    Optional<BackupStatus.Running> running() {
        return runningSince.map(since -> new BackupStatus.Running(since, percent));
    }

    void cancel() {
        tool.cancellation().cancel();
    }

    /** Blocks. */
    Outcome run(Order order, boolean createsStanza, ArchiveCompletion.State completion) {
        try {
            boolean renews =
                    order instanceof Order.Take take && take.repository() == Repository.MAY_BE_NEW;
            if (duty.leads() && !renews) {
                memory.requirePresent(tool);
            }
            if ((createsStanza || renews) && !createStanza()) {
                read(tool.info());
                return new Outcome.Elsewhere();
            }
            JsonNode stanza = tool.infoUpTo(duty.timeline());
            Optional<BackupType> due = Schedule.due(duty.settings(), read(stanza), clock.instant());
            if (newest.isPresent() && duty.leads()) {
                record(Claim.AS_LEADER);
            }
            boolean judges =
                    order instanceof Order.TakeWhatIsDue || order instanceof Order.OnlyWatch;
            if (due.isEmpty() && judges && duty.leads() && needsNewStart(stanza, completion)) {
                return take(BackupType.DIFF, stanza, Claim.AS_LEADER);
            }
            return switch (order) {
                case Order.Take(BackupType type, _) -> take(type, stanza, Claim.BY_OPERATOR);
                case Order.TakeWhatIsDue() ->
                        due.isPresent()
                                ? take(due.get(), stanza, Claim.AS_LEADER)
                                : new Outcome.NothingDue();
                case Order.OnlyRead() -> new Outcome.NothingDue();
                case Order.OnlyWatch() ->
                        due.isPresent() ? new Outcome.Elsewhere() : new Outcome.NothingDue();
            };
        } catch (IOException | RuntimeException e) {
            return tool.cancellation().cancelled()
                    ? new Outcome.Cancelled()
                    : new Outcome.Failed(String.valueOf(e.getMessage()));
        }
    }

    private void record(Claim claim) throws IOException {
        LineKeeper.record(tool, duty, claim);
        memory.remember(tool);
    }

    private boolean createStanza() throws IOException {
        try {
            tool.createStanza(duty.formerIdentifier());
            return true;
        } catch (PgBackRest.Locked _) {
            return false;
        }
    }

    /** The segment whose loss made this backup necessary. */
    Optional<String> gap() {
        return gap;
    }

    /** Whether the newest backup and the archive don't lead to the present data. */
    private boolean needsNewStart(JsonNode stanza, ArchiveCompletion.State completion)
            throws IOException {
        String label = newest.orElseThrow().label();
        if (completion == ArchiveCompletion.State.NEEDS_BACKUP
                || !ArchiveGap.precedesFailoversOnly(tool, stanza, label, duty.timeline())) {
            return true;
        }
        if (completion == ArchiveCompletion.State.UNDER_WAY) {
            return false;
        }
        gap = ArchiveGap.find(tool, stanza, label, duty.timeline());
        gap.ifPresent(segment ->
                LOG.atError()
                        .addKeyValue("segment", segment)
                        .log(
                                "the archived WAL has a gap, so later commits can't be restored until a new backup is complete"));
        return gap.isPresent();
    }

    private List<Stored> read(JsonNode stanza) throws IOException {
        List<Stored> backups = PgBackRest.list(stanza);
        newest = Schedule.newest(backups);
        return backups;
    }

    /** A backup that builds on lost files would be useless too. */
    private BackupType whole(BackupType wanted, JsonNode stanza) throws IOException {
        if (wanted == BackupType.FULL || newest.isEmpty()) {
            return wanted;
        }
        if (newest.get().timeline() > duty.timeline()) {
            return BackupType.FULL; // the operator will remove the foreign one
        }
        Optional<String> problem;
        try {
            problem =
                    new BackupFiles(
                                    tool,
                                    stanza,
                                    newest.get().label(),
                                    stanza.at("/repo/0/key").asInt())
                            .missingFile()
                            .map(file -> "it lacks " + file);
        } catch (IOException e) {
            problem = Optional.of(String.valueOf(e.getMessage()));
        }
        problem.filter(_ -> !tool.cancellation().cancelled())
                .ifPresent(reason ->
                        LOG.atWarn()
                                .addKeyValue("reason", reason)
                                .log(
                                        "the newest backup can't be built on, so the next one is a full backup"));
        return problem.isPresent() ? BackupType.FULL : wanted;
    }

    private Outcome take(BackupType wanted, JsonNode stanza, Claim claim) throws IOException {
        runningSince = Optional.of(clock.instant());
        BackupType type = whole(wanted, stanza);
        LOG.atInfo().addKeyValue("type", type).log("a backup begins");
        CountDownLatch ended = new CountDownLatch(1);
        Thread.ofVirtual().name("backup-progress").start(() -> followProgress(ended));
        try {
            tool.backup(type, duty.source());
        } catch (PgBackRest.Locked _) {
            LOG.atInfo().log("the backup didn't begin, because another one is running");
            return new Outcome.Elsewhere();
        } finally {
            ended.countDown();
        }
        Stored backup =
                Schedule.newest(read(tool.info()))
                        .orElseThrow(() ->
                                new IOException("pgbackrest info doesn't list the new backup"));
        record(claim);
        if (Branches.laterFullBackup(stanza, duty.timeline()).isPresent()) {
            LOG.warn(
                    "no backup expires, because the repository has a full backup of a foreign timeline; kumkictl doctor has the remedy");
        } else if (duty.keepsAll()) {
            LOG.atInfo().log(
                    "no backup expires, because a restore or recovery is unconfirmed or less than a day old, or an upgrade is unconfirmed");
        } else if (!backup.damaged()) {
            tool.expire();
        }
        return new Outcome.Complete(backup);
    }

    private void followProgress(CountDownLatch ended) {
        try {
            for (int round = 0;
                    !ended.await(Math.min(1 + round / 5, LONGEST_PAUSE_SECONDS), TimeUnit.SECONDS);
                    round++) {
                askForProgress();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private void askForProgress() {
        try {
            tool.percentCopied().ifPresent(copied -> percent = OptionalInt.of(copied));
        } catch (IOException e) {
            LOG.atDebug()
                    .addKeyValue("error", e.getMessage())
                    .log("the backup's progress is unknown");
        }
    }
}
