package io.kumki.agent.features.backup.verify;

import io.kumki.agent.config.BackupSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.features.backup.BackupFiles;
import io.kumki.agent.features.backup.PgBackRest;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.isolated.ServerHome;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.programs.RepeatedStep;
import io.kumki.agent.time.Deadline;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.ha.model.Situation;
import io.kumki.restapi.Verification;
import io.kumki.restapi.Verification.Outcome;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One verification: choose the backup, copy it, replay the WAL, check the data, and remove it. */
final class VerifyRun {

    private static final Logger LOG = LoggerFactory.getLogger(VerifyRun.class);

    /** The schedule waits for a backup on the cluster's timeline, because one is due anyway. */
    enum Cause {
        REQUEST,
        SCHEDULE
    }

    private final Situation s;
    private final PgBackRest tool;
    private final InstantSource clock;
    private final Cancellation cancellation = new Cancellation();
    private final AtomicReference<@Nullable String> stopReason = new AtomicReference<>();
    private volatile String step = "reading the repository";

    // the working thread only
    private final List<String> faults = new ArrayList<>();
    private final List<String> proven = new ArrayList<>();
    private long segmentBytes;
    private Optional<String> label = Optional.empty();
    private Optional<Duration> restoreTime = Optional.empty();
    private Optional<Instant> reached = Optional.empty();

    VerifyRun(Situation s, BackupSettings settings, PostgresConfig postgres, InstantSource clock) {
        this.s = s;
        this.tool = new PgBackRest(settings, postgres, cancellation);
        this.clock = clock;
    }

    /** Any thread may call it. */
    String step() {
        return step;
    }

    boolean leaderChanged(Situation now) {
        return now.cluster().leader().isPresent()
                && !now.cluster().leader().equals(s.cluster().leader());
    }

    /** Doesn't block. Any thread may call it. */
    void stop(String reason) {
        if (stopReason.compareAndSet(null, reason)) {
            Thread.ofVirtual().name("verify-stop").start(cancellation::cancel);
        }
    }

    /** Blocks. Empty if the schedule has to wait for a backup. */
    Optional<Verification> run(Cause cause) {
        try {
            Optional<Subject> subject = newest();
            if (cause == Cause.SCHEDULE && (subject.isEmpty() || awaitsNextBackup(subject.get()))) {
                return Optional.empty();
            }
            verify(
                    subject.orElseThrow(() ->
                            new CannotVerify(
                                    "the repository has no backup of this cluster; run kumkictl backup run")));
        } catch (IOException | InterruptedException | RuntimeException e) {
            if (e instanceof RuntimeException) {
                LOG.atError().setCause(e).log("the verification ended with an unexpected error");
            }
            if (faults.isEmpty()) {
                String stopped = stopReason.get();
                return result(
                        Outcome.COULD_NOT_RUN,
                        stopped == null
                                ? String.valueOf(e.getMessage())
                                : "it was stopped, because " + stopped);
            }
        }
        return faults.isEmpty()
                ? result(Outcome.PASSED, String.join("; ", proven))
                : result(Outcome.FAILED, String.join("; ", faults));
    }

    private Optional<Verification> result(Outcome outcome, String reason) {
        return Optional.of(
                new Verification(
                        clock.instant().truncatedTo(ChronoUnit.MILLIS),
                        outcome,
                        reason,
                        label,
                        restoreTime,
                        reached));
    }

    private Optional<Subject> newest() throws IOException {
        return Subject.newest(tool.infoUpTo(timeline()), s.cluster().systemIdentifier().orElse(""));
    }

    /** After a change of the timeline, the leader takes a backup if the archive has a gap. */
    private boolean awaitsNextBackup(Subject subject) throws IOException {
        return subject.backup().timeline() < timeline()
                && (subject.timeline() < timeline()
                        || !new BackupFiles(
                                        tool,
                                        tool.infoUpTo(timeline()),
                                        subject.backup().label(),
                                        subject.repository())
                                .leadsTo(timeline()));
    }

    private int timeline() {
        return Math.max(
                s.timeline(),
                s.cluster().leaderMember().map(leader -> leader.wal().timeline()).orElse(0));
    }

    private void verify(Subject subject) throws IOException, InterruptedException {
        label = Optional.of(subject.backup().label());
        LOG.atInfo()
                .addKeyValue("label", subject.backup().label())
                .log("the verification of a backup begins");
        Deadline patience = Deadline.in(ArchiveLag.PATIENCE);
        requirePossible(subject);
        Scratch scratch = Scratch.of(tool.postgres(), tool.settings().verify().directory());
        try {
            ServerHome home = scratch.create();
            Room.in(scratch.path()).require(subject.backup().databaseBytes());
            try (RepeatedStep _ =
                    new RepeatedStep(
                            () -> Room.in(scratch.path()).require(0),
                            e -> stop(String.valueOf(e.getMessage())))) {
                restore(new Replay(scratch, home, subject));
            } catch (CannotVerify e) {
                throw e;
            } catch (IOException | SQLException e) {
                blame(subject, String.valueOf(e.getMessage()));
            }
        } finally {
            step = "removing the restored data";
            remove(scratch);
        }
        if (faults.isEmpty() && !s.followsRemote()) {
            checkArchiving(subject, patience);
        }
    }

    private void checkArchiving(Subject subject, Deadline patience)
            throws IOException, InterruptedException {
        step = "waiting for the archiver";
        Optional<Member> leader = s.cluster().leaderMember();
        Lsn written =
                leader.flatMap(member -> member.wal().location())
                        .orElseThrow(() ->
                                new CannotVerify(
                                        "the primary's WAL position is unknown; verify again"));
        boolean stuck = leader.flatMap(member -> member.volumes().archiverStuck()).isPresent();
        new ArchiveLag(subject.lastSegment(), written, segmentBytes)
                .stall(
                        () -> newest().orElse(subject).lastSegment(),
                        stuck ? Deadline.in(Duration.ZERO) : patience)
                .ifPresent(faults::add);
    }

    private void requirePossible(Subject subject) throws CannotVerify {
        if (subject.timeline() > timeline()) {
            throw new CannotVerify(
                    "the newest backup is on timeline "
                            + subject.timeline()
                            + ", but the cluster is on timeline "
                            + timeline()
                            + "; stop the other server that writes to this stanza, and run kumkictl backup run");
        }
        ProgramRun version =
                Programs.run(new PgPrograms(tool.postgres()::files).call("postgres", "--version"));
        if (!version.succeeded()) {
            throw new CannotVerify("postgres --version failed: " + version.summary());
        }
        Confinement.requireSafeRelease(version.stdout());
    }

    private void restore(Replay replay) throws IOException, SQLException, InterruptedException {
        Scratch scratch = replay.scratch();
        Subject subject = replay.subject();
        Deadline stopwatch = Deadline.in(Duration.ZERO);
        step = "copying backup " + subject.backup().label();
        tool.restore(subject.backup().label(), subject.repository(), scratch.data());
        Confinement.impose(scratch);
        segmentBytes =
                ControlFile.print(new PgPrograms(tool.postgres()::files), scratch.data())
                        .number("Bytes per WAL segment");
        step = "replaying WAL";
        reached =
                Optional.of(
                        replay.run(
                                tool.settings(),
                                cancellation,
                                () -> {
                                    restoreTime = Optional.of(stopwatch.elapsed());
                                    Optional<String> gap = replay.gap();
                                    if (gap.isPresent()) {
                                        blame(subject, gap.get());
                                    } else {
                                        check(
                                                subject,
                                                new DataChecks(
                                                        scratch, replay.home(), cancellation));
                                    }
                                }));
    }

    private void check(Subject subject, DataChecks checks) throws CannotVerify {
        proven.add("the WAL is complete up to " + subject.lastSegment());
        if (subject.backup().damaged()) {
            faults.add(
                    "the backup has pages with wrong checksums, which pgbackrest info --set="
                            + subject.backup().label()
                            + " lists");
        }
        if (checks.hasAmcheck()) {
            step = "running pg_amcheck";
            checks.amcheck()
                    .ifPresentOrElse(faults::add, () -> proven.add("pg_amcheck found no damage"));
        } else {
            proven.add("this version of PostgreSQL has no pg_amcheck");
        }
        BackupSettings.Verify settings = tool.settings().verify();
        if (settings.query().isPresent()) {
            step = "running the query";
            checks.query(settings.query().get(), settings.database())
                    .ifPresentOrElse(faults::add, () -> proven.add("the query returned true"));
        }
    }

    /** Records a fault of the backup, unless a stop, the retention or an outage explains it. */
    private void blame(Subject subject, String fault) throws CannotVerify {
        if (stopReason.get() != null || fault.contains("No space left on device")) {
            throw new CannotVerify(fault);
        }
        boolean listed;
        try {
            listed = PgBackRest.list(tool.info()).contains(subject.backup());
        } catch (IOException e) {
            throw new CannotVerify("the repository became unreadable: " + e.getMessage());
        }
        if (!listed) {
            throw new CannotVerify("the backup expired meanwhile; verify again");
        }
        faults.add(fault);
    }

    private static void remove(Scratch scratch) throws CannotVerify {
        try {
            scratch.remove();
        } catch (IOException e) {
            String reason = "can't remove " + scratch.path() + ": " + e.getMessage();
            LOG.atError()
                    .addKeyValue("error", reason)
                    .log("a verification has left its data behind; delete it");
            throw new CannotVerify(reason);
        }
    }
}
