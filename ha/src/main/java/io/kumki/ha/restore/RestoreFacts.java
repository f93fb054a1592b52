package io.kumki.ha.restore;

import io.kumki.dcs.cluster.RestoreState.Generation;
import io.kumki.dcs.cluster.RestoreState.Report;
import io.kumki.dcs.cluster.RestoreState.Stage;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobFacts;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What a restore decides from, besides the loop's situation.
 *
 * @param disk empty if it can't be read
 * @param progress what the running task is doing
 */
public record RestoreFacts(Optional<Disk> disk, JobFacts<Job> jobs, String progress) {

    /** Work that runs beside the loop, one at a time. */
    public enum Job {
        /** Finds out whether this member can take part. */
        CHECK,
        /** Makes the new data ready, without touching the data directory. */
        PREPARE,
        /** Puts the new data in place on its first leader. */
        INSTALL,
        /** Moves the replaced data out of the way on the other members. */
        FOLLOW,
        /** Marks data that has joined the confirmed generation without an exchange. */
        MARK,
        /** Deletes prepared data that wasn't used. */
        DISCARD,
        /** Deletes the kept data. */
        DELETE;

        boolean movesData() {
            return this == INSTALL || this == FOLLOW;
        }
    }

    /**
     * @param live the generation in the data directory; empty without a control file
     * @param shelf the names of the directories in {@code DATA_DIR.kumki-restore}
     * @param missing the data directory was renamed, and no other has taken its place
     * @param historyPending a timeline history file waits for the archiver
     * @param freeBytes on the volume of the data or of the WAL, whichever has less
     */
    public record Disk(
            OptionalLong live,
            List<String> shelf,
            boolean missing,
            boolean historyPending,
            long freeBytes) {

        public static final String SUFFIX = ".kumki-restore";
        public static final String PREPARED = "prepared";
        public static final String KEPT = "generation-";

        public Disk {
            shelf = List.copyOf(shelf);
        }

        public boolean keeps(long number) {
            return shelf.contains(KEPT + number);
        }

        public boolean keepsAny() {
            return shelf.stream().anyMatch(name -> name.startsWith(KEPT));
        }
    }

    Optional<Report> report(Job job, long number) {
        return jobs.result(job, number).map(result -> new Report(result.ok(), result.text()));
    }

    Optional<String> failure(Job job, long number) {
        return report(job, number).filter(report -> !report.ok()).map(Report::text);
    }

    OptionalLong live() {
        return disk.map(Disk::live).orElse(OptionalLong.empty());
    }

    boolean has(Generation generation) {
        return live().equals(OptionalLong.of(generation.number()));
    }

    /** The generation that binds this member. Newer local data shows that etcd was rolled back. */
    Optional<Generation> binding(Situation s) {
        Optional<String> cluster = s.cluster().systemIdentifier();
        boolean foreign =
                s.server()
                        .control()
                        .filter(control -> !cluster.equals(Optional.of(control.systemIdentifier())))
                        .isPresent();
        return s.cluster()
                .restore()
                .currentOf(cluster)
                .filter(current -> !foreign && live().orElse(0) <= current.number());
    }

    /** Whether the data directory must be exchanged before a server may run or be cloned there. */
    boolean outdated(Situation s, Generation current) {
        if (live().isEmpty()) {
            return current.stage() == Stage.SWITCHING
                    || disk.filter(known ->
                                    known.missing
                                            || reusesKept(current)
                                                    && known.keeps(current.origin().number()))
                            .isPresent();
        }
        // an older backup has no mark, but it can replay its way onto the new timeline
        boolean arrived =
                current.stage() == Stage.CONFIRMED
                        && live().getAsLong() <= current.origin().number()
                        && !onEarlierTimeline(s, current);
        // a replica method may write the mark last
        boolean copying =
                current.stage() == Stage.CONFIRMED
                        && s.ongoing()
                                .filter(work -> work.operation() instanceof Operation.Clone)
                                .isPresent();
        return !has(current) && !arrived && !copying;
    }

    /** A failed read proves nothing, and the usual rules don't start unreadable data. */
    private static boolean onEarlierTimeline(Situation s, Generation current) {
        if (s.server().notObserved()
                || s.server().data() instanceof LocalServer.DataDirectory.Unreadable) {
            return s.server().answer().isPresent() && s.timeline() < current.timeline();
        }
        return s.server()
                .control()
                .filter(control -> control.timeline() >= current.timeline())
                .isEmpty();
    }

    /** Only the former leader's data is sure to contain all that the other members kept. */
    public static boolean reusesKept(Generation current) {
        return current.undoes()
                && current.origin().reusable()
                && current.member().equals(current.origin().leader());
    }
}
