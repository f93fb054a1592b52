package io.kumki.agent.sim;

import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The archive, as far as it matters which timelines it has: those of all promotions, and that of a
 * restored copy that somebody tried out with the cluster's settings. What the members write they
 * get from each other; only the copy's log comes from here.
 */
final class SimArchive {

    private static final String COPY = "a restored copy";

    private static final long WRITTEN = 2_000;

    private final SimWorld world;
    private final boolean used;
    private final SortedSet<Integer> timelines = new TreeSet<>();
    private final SortedSet<Integer> ofCopies = new TreeSet<>();
    private @Nullable Branch copy;
    private boolean copyAccepted;

    /**
     * @param used whether the members have a {@code restore_command}
     */
    SimArchive(SimWorld world, boolean used) {
        this.world = world;
        this.used = used;
    }

    boolean used() {
        return used;
    }

    static boolean isOfCopy(Branch branch) {
        for (@Nullable Branch step = branch; step != null; step = step.parent()) {
            if (step.writer().equals(COPY)) {
                return true;
            }
        }
        return false;
    }

    /** Every complete copy has replayed the test restore's timeline, so no other data is left. */
    void operatorAcceptsCopy() {
        world.trace(() -> "operator: accepts the restored copy's timeline");
        copyAccepted = true;
    }

    boolean copyAccepted() {
        return copyAccepted;
    }

    /** The copy has all that this server has, and is promoted. */
    void restoredFrom(SimServer server) {
        Branch begun = server.branch().child(server.end(), COPY, next(server.branch().timeline()));
        copy = begun;
        ofCopies.add(begun.timeline());
        world.trace(() -> "a copy of " + server.name() + " writes timeline " + begun);
    }

    /** As PostgreSQL chooses it: the first number after the own one that the archive hasn't. */
    int next(int timeline) {
        int next = freeAfter(timeline);
        timelines.add(next);
        return next;
    }

    /** A promotion without the archive takes the next number. */
    int nextUnseen(int timeline) {

        if (!timelines.add(timeline + 1) && !ofCopies.contains(timeline + 1)) {
            world.violate("no two leaders share a timeline: " + (timeline + 1) + " is reused");
        }
        return timeline + 1;
    }

    /** A dead archive hides a copy's number from any promotion, which is a known limit. */
    boolean mayDieAfter(int timeline) {
        return !ofCopies.contains(timeline + 1);
    }

    int freeAfter(int timeline) {
        int next = timeline + 1;
        while (used && timelines.contains(next)) {
            next++;
        }
        return next;
    }

    /** Restored data also archives the history files of the timelines that it skipped. */
    void addUpTo(int timeline) {
        for (int number = 2; number <= timeline; number++) {
            timelines.add(number);
        }
    }

    /** Whether a server on this timeline finds a later one. */
    boolean hasAfter(int timeline) {
        return used && timelines.contains(timeline + 1);
    }

    /** A standby without a stream replays the newest timeline, if its log leads there. */
    void feed(SimServer standby) {
        Branch newest = copy;
        if (newest != null
                && newest.timeline() == timelines.last()
                && newest != standby.branch()
                && newest.continues(standby.branch(), standby.end())) {
            world.trace(() -> standby.name() + " replays timeline " + newest);
            standby.receive(newest, newest.begins() + WRITTEN);
        }
    }
}
