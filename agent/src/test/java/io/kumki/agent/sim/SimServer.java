package io.kumki.agent.sim;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.LocalServer.UnfinishedWork;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One PostgreSQL: what is on its disk and what its process does. It lives on whatever becomes of
 * the agent. A crash loses nothing that was flushed, and everything here is flushed at once.
 */
final class SimServer {

    /** What a checkpoint record takes in the log. */
    static final long CHECKPOINT_BYTES = 120;

    /** The process. */
    enum Phase {
        STOPPED,
        STARTING,
        RUNNING,
        STOPPING
    }

    private final SimWorld world;
    private final SimNode node;
    private final List<Runnable> changeListeners = new ArrayList<>();

    private final Sickness sickness;
    private final Workload workload;

    private boolean data;
    private @Nullable SimServer staged;
    private @Nullable UnfinishedWork unfinished;
    private String systemIdentifier = "";
    private Branch branch;
    private long end;
    private long oldest;
    private long generation;
    private long backlog;
    private long replayed;
    private ClusterState state = ClusterState.SHUT_DOWN;
    private int checkpointTimeline = 1;
    private long checkpointAt;
    private int full;
    private boolean fixed;

    private boolean skipsArchive;
    private boolean detached;
    private boolean confirms = true;
    private boolean standbySignal;
    private boolean backupLabel;
    private boolean demoted;
    private boolean earlierCopy;
    private boolean reverted;
    private @Nullable String upstream;
    private final SortedMap<String, Lsn> slots = new TreeMap<>();
    private String syncNames = "";
    private String writtenNames = "";
    private boolean refusesReloads;
    private boolean gate;
    private boolean heldOff;

    /** Up to here a client that gets in sees the log, confirmed or not. */
    private long recovered;

    private Phase process = Phase.STOPPED;
    private boolean primary;
    private boolean closed;
    private boolean plannedStop;
    private int life;
    private long startedAt;
    private long promotionAskedAt;
    private int promotionAskedInLife = -1;
    private String startTime = "";
    private String memoryTime = "";
    private long changedAt;
    private long movedAt;

    SimServer(SimWorld world, SimNode node) {
        this.world = world;
        this.node = node;
        this.sickness = new Sickness(world, this);
        this.workload = new Workload(world, this);
        this.branch = Branch.root(node.name());
    }

    // ---- facts

    String name() {
        return node.name();
    }

    SimNode node() {
        return node;
    }

    Sickness sickness() {
        return sickness;
    }

    Workload workload() {
        return workload;
    }

    boolean initialized() {
        return data && unfinished == null;
    }

    Optional<UnfinishedWork> unfinished() {
        return Optional.ofNullable(unfinished);
    }

    String systemIdentifier() {
        return systemIdentifier;
    }

    Branch branch() {
        return branch;
    }

    long end() {
        return end;
    }

    /** Where the log begins that a standby can still get from here. */
    long oldest() {
        return oldest;
    }

    /** A checkpoint recycles all that no slot and no setting keeps. */
    void removeLog() {
        oldest = end;
        world.trace(() -> name() + " has no log before " + oldest);
    }

    long replayed() {
        return replayed;
    }

    ClusterState state() {
        return state;
    }

    int checkpointTimeline() {
        return checkpointTimeline;
    }

    long checkpointAt() {
        return checkpointAt;
    }

    boolean standbySignal() {
        return standbySignal;
    }

    boolean demoted() {
        return demoted && standbySignal && !backupLabel;
    }

    boolean backupLabel() {
        return backupLabel;
    }

    /** Whether the data directory has the marker of an earlier copy. */
    boolean earlierCopy() {
        return earlierCopy;
    }

    void markEarlierCopy() {
        earlierCopy = true;
    }

    /** {@code synchronous_standby_names}; a standby starts without. */
    String syncNames() {
        return syncNames;
    }

    /** What the next reload or start puts into force. */
    String writtenNames() {
        return writtenNames;
    }

    void setSyncNames(String names) {
        writtenNames = names;
        if (!refusesReloads) {
            reload();
        }
    }

    boolean refusesReloads() {
        return refusesReloads;
    }

    /** The operator who corrects the files also reloads the server. */
    void refuseReloads(boolean now) {
        boolean corrected = refusesReloads && !now;
        refusesReloads = now;
        if (corrected) {
            reload();
        }
    }

    private void reload() {
        world.trace(() -> name() + " synchronous_standby_names = " + writtenNames);
        syncNames = writtenNames;
        workload.reload();
        node.commits().confirm();
    }

    /** Whether clients are held off from the next start on. */
    boolean gate() {
        return gate;
    }

    void holdOff() {
        gate = true;
    }

    void admit() {
        world.trace(() -> name() + " lets clients in");
        gate = false;
        heldOff = false;
    }

    /** What stood in the log when this primary began. */
    long recovered() {
        return recovered;
    }

    Optional<String> upstream() {
        return Optional.ofNullable(upstream);
    }

    SortedMap<String, Lsn> slots() {
        return slots;
    }

    Phase process() {
        return process;
    }

    boolean runs(Phase wanted) {
        return process == wanted;
    }

    boolean primary() {
        return primary;
    }

    /** Takes writes: up, a primary, not closing, its machine not asleep. */
    boolean writable() {
        return process == Phase.RUNNING
                && primary
                && !closed
                && !node.machine().frozen()
                && !sickness.stalls()
                && !hangs()
                && !held();
    }

    /** The lease guard has suspended its processes. */
    boolean held() {
        return node.shortLease().holds();
    }

    boolean runningStandby() {
        return process == Phase.RUNNING && !primary;
    }

    /** Changes with every start and end: what was begun in another life doesn't go on. */
    int life() {
        return life;
    }

    long startedAt() {
        return startedAt;
    }

    /** Since when process and role are as they are. */
    long changedAt() {
        return changedAt;
    }

    /** When the log last grew. */
    long movedAt() {
        return movedAt;
    }

    // ---- events

    void onChange(Runnable listener) {
        changeListeners.add(listener);
    }

    void forgetListeners() {
        changeListeners.clear();
    }

    /**
     * Goes on in the same life only, and only while the machine runs and nothing holds the server.
     */
    void later(long delay, Runnable action) {
        int then = life;
        world.after(
                delay,
                node.machine(),
                () -> {
                    if (life == then && held()) {
                        later(50 * SimWorld.MILLI, action);
                    } else if (life == then) {
                        action.run();
                    }
                });
    }

    private void become(Phase now) {
        process = now;
        changedAt = world.now();
        world.trace(() -> name() + " server " + this);
        tellListeners();
    }

    void tellListeners() {
        List.copyOf(changeListeners).forEach(Runnable::run);
    }

    /** Its disk doesn't answer. */
    boolean hangs() {
        return node.has(Lasting.SERVER_HANGS);
    }

    /** What was to happen in this life doesn't. */
    void hang() {
        life++;
        changedAt = world.now();
    }

    /** The process begins. */
    void begin(boolean asPrimary) {
        if (node.upgrade().disk().barsStart()) {
            world.violate("linked data is never started: " + name());
        }
        end = Math.min(end, sickness.readableUpTo());
        sickness.serverStarts();
        life++;
        if (branch.isOfSnapshot()) {
            world.violate("a snapshot that ran as a primary is never started again: " + name());
        }
        if (reverted && asPrimary) {
            branch = branch.child(end, name(), branch.timeline());
        }
        reverted = false;
        primary = asPrimary;
        demoted = !asPrimary && upstream == null && !backupLabel && (demoted || !standbySignal);
        standbySignal = !asPrimary;
        writtenNames = asPrimary ? writtenNames : "";
        syncNames = writtenNames;
        workload.serverStarts();
        gate &= asPrimary;
        heldOff = gate;
        recovered = end;
        closed = false;
        plannedStop = false;
        startedAt = world.now();
        startTime = Observation.time(startedAt);
        memoryTime = startTime;
        become(Phase.STARTING);
    }

    /** A backend crashed: the same postmaster starts all its processes anew. */
    void beginAnew(long recovery) {
        life++;
        workload.serverStarts();
        memoryTime = Observation.time(world.now());
        become(Phase.STARTING);
        later(recovery, this::accept);
    }

    /** When its processes began. */
    String memoryTime() {
        return memoryTime;
    }

    String startTime() {
        return startTime;
    }

    /** Whether it was started so that it looks for no later timeline, and follows to none. */
    boolean fixed() {
        return fixed;
    }

    boolean skipsArchive() {
        return skipsArchive;
    }

    void skipArchive(boolean now) {
        skipsArchive = now;
    }

    void fix(boolean now) {
        fixed = now;
    }

    /** Accepts connections. */
    void accept() {
        state = primary ? ClusterState.IN_PRODUCTION : ClusterState.IN_ARCHIVE_RECOVERY;
        backupLabel = false;
        become(Phase.RUNNING);
    }

    /** Takes no commits any more, and still runs. */
    void close() {
        closed = true;
        life++;
        become(Phase.STOPPING);
    }

    /** Whether the last clean stop was one without haste, for a hand-over. */
    boolean plannedStop() {
        return plannedStop;
    }

    void stoppedFor(boolean planned) {
        plannedStop = planned;
    }

    /** The last record of a clean shutdown is written; returns where it begins. */
    long shutDownRecord() {
        long begins = end;
        if (primary) {
            checkpointAt = end;
            branch.shutdownAt = end;
            end += CHECKPOINT_BYTES;
            replayed = end;
            checkpointTimeline = branch.timeline();
            state = ClusterState.SHUT_DOWN;
        } else {
            state = ClusterState.SHUT_DOWN_IN_RECOVERY;
            // only an upgrade looks at a standby's restartpoint
            if (node.parts().scenario().upgrades()
                    && replayed == branch.shutdownAt + CHECKPOINT_BYTES) {
                checkpointAt = branch.shutdownAt;
                checkpointTimeline = branch.timeline();
            }
        }
        return begins;
    }

    /** The process is gone, however. */
    boolean diskFull() {
        return full > 0;
    }

    /** Two faults may fill it at once. */
    void diskFull(boolean now) {
        full += now ? 1 : -1;
    }

    void gone() {
        if (process == Phase.STOPPED) {
            return;
        }
        life++;
        become(Phase.STOPPED);
    }

    /**
     * Whether a standby with another log would get this server's as the continuation of its own:
     * PostgreSQL looks at numbers and places alone.
     */
    boolean takesForItsOwn(SimServer standby) {
        return initialized()
                && systemIdentifier.equals(standby.systemIdentifier)
                && !branch.continues(standby.branch, standby.end)
                && branch.reaches(standby.branch.timeline(), standby.end);
    }

    /** A commit; false if it is refused. */
    boolean commit(long bytes) {
        // no standby connects to a snapshot, so none of its commits is acknowledged
        if (!writable() || heldOff || branch.isOfSnapshot()) {
            return false;
        }
        end += bytes;
        replayed = end;
        movedAt = world.now();
        node.commits().written();
        return true;
    }

    void askForPromotion() {
        promotionAskedAt = world.now();
        promotionAskedInLife = life();
    }

    boolean awaitsPromotion() {
        return runningStandby() && promotionAskedInLife == life();
    }

    /** A promotion can end long after this, even if its agent is gone. */
    long promotionAskedAt() {
        return promotionAskedAt;
    }

    /** Ends recovery: everything that is on disk is replayed, a new timeline begins. */
    void promoted() {
        end = Math.min(end, sickness.readableUpTo());
        sickness.heal();
        recovered = end;
        SimArchive archive = node.parts().cluster().archive();
        int number =
                skipsArchive
                        ? archive.nextUnseen(branch.timeline())
                        : archive.next(branch.timeline());
        branch = branch.child(end, name(), number);
        end += CHECKPOINT_BYTES;
        replayed = end;
        primary = true;
        standbySignal = false;
        upstream = null;
        state = ClusterState.IN_PRODUCTION;
        become(Phase.RUNNING);
    }

    void checkpoint() {
        checkpointTimeline = branch.timeline();
        checkpointAt = end;
        end += CHECKPOINT_BYTES;
        replayed = end;
    }

    /** Crash recovery that ends in a shutdown checkpoint. */
    void recoverAlone() {
        checkpointTimeline = branch.timeline();
        checkpointAt = end;
        end += CHECKPOINT_BYTES;
        state = ClusterState.SHUT_DOWN;
    }

    /** Log from an upstream. */
    void receive(Branch from, long to) {
        if (to == end && from == branch) {
            return;
        }
        branch = from;
        end = to;
        movedAt = world.now();
        node.replication()
                .streamingFrom()
                .map(name -> node.parts().cluster().node(name))
                .ifPresent(source -> source.commits().confirm());
    }

    void replay(long to) {
        replayed = Math.min(Math.min(end, sickness.readableUpTo()), Math.max(replayed, to));
    }

    void replayFrom(long position) {
        replayed = Math.min(end, position);
    }

    void follow(@Nullable String name) {
        upstream = name;
        demoted &= name == null;
        confirms = true;
        detached = false;
    }

    /** Its upstream refuses the stream, until the agent sets an upstream again. */
    void detach() {
        detached = true;
    }

    boolean detached() {
        return detached;
    }

    /** Whether it connects under its member's name, which commits can wait for. */
    boolean confirms() {
        return confirms && upstream != null;
    }

    void stopConfirming() {
        confirms = false;
    }

    void create(String identifier) {
        data = true;
        unfinished = null;
        systemIdentifier = identifier;
        branch = Branch.root(name());
        end = 50_331_648;
        oldest = 0;
        replayed = end;
        checkpointTimeline = 1;
        checkpointAt = end - CHECKPOINT_BYTES;
        state = ClusterState.SHUT_DOWN;
        standbySignal = false;
        slots.clear();
    }

    void mark(UnfinishedWork work) {
        data = true;
        unfinished = work;
        changedAt = world.now();
        LastCopies.afterLoss(node);
    }

    /** What a finished clone or rewind leaves: the source's log, to be started as a standby. */
    void copyOf(SimServer source, ClusterState copied) {
        data = true;
        unfinished = null;
        systemIdentifier = source.systemIdentifier;
        branch = source.branch;
        end = source.end;
        oldest = source.oldest;
        generation = source.generation;
        replayed = end;
        checkpointTimeline = source.checkpointTimeline;
        checkpointAt = source.checkpointAt;
        state = copied;
        standbySignal = false;
        backupLabel = true;
        earlierCopy = false;
        reverted = false;
        slots.clear();
        movedAt = world.now();
    }

    /** A complete copy is on the disk, and the marker lists the renames that install it. */
    void stage(SimServer source) {
        staged = new SimServer(world, node);
        staged.copyOf(source, source.state);
    }

    void installStaged() {
        if (staged != null) {
            copyOf(staged, staged.state);
            standbySignal = true;
            staged = null;
        }
    }

    void signalStandby() {
        standbySignal = true;
    }

    boolean hasCompleteCopy() {
        return initialized() || staged != null;
    }

    /** The disk of a running server, copied at one instant. */
    void snapshotOf(SimServer source) {
        copyOf(source, source.state);
        backupLabel = false;
    }

    SimServer snapshot() {
        SimServer disk = new SimServer(world, node);
        disk.snapshotOf(this);
        disk.standbySignal = standbySignal;
        return disk;
    }

    /** The process ends, and the disk is as it was when the snapshot was taken. */
    void revertTo(SimServer disk) {
        world.trace(() -> name() + " is reverted to a snapshot at " + disk.end);
        gone();
        snapshotOf(disk);
        standbySignal = disk.standbySignal;
        reverted = true;
    }

    /** What the last restore or undo marked this data with; 0 without one. */
    long generation() {
        return generation;
    }

    void markGeneration(long number) {
        generation = number;
    }

    /** Renames the data directory, and leaves none here. */
    void moveTo(SimServer place) {
        if (!runs(Phase.STOPPED) || place.data) {
            world.violate("only stopped data is moved, and never over other data: " + name());
        }
        place.copyOf(this, state);
        place.unfinished = unfinished;
        place.standbySignal = standbySignal;
        place.backupLabel = backupLabel;
        place.earlierCopy = earlierCopy;
        place.demoted = demoted;
        place.upstream = upstream;
        place.slots.putAll(slots);
        data = false;
        unfinished = null;
        upstream = null;
        demoted = false;
    }

    /** A server without clients replays this data up to a position, is promoted and stops. */
    void promotePrivately(long target, int timeline) {
        branch = branch.at(target).child(target, name(), timeline);
        end = target;
        standbySignal = false;
        backupLabel = false;
        upstream = null;
        recoverAlone();
    }

    /** What pg_upgrade makes of this data. */
    SimServer upgraded(String identifier) {
        SimServer next = new SimServer(world, node);
        next.create(identifier);
        next.end = end + (1 << 24);
        next.oldest = next.end;
        next.recoverAlone();
        return next;
    }

    /** The role and the configuration stay. */
    void install(SimServer next) {
        boolean standby = standbySignal;
        snapshotOf(next);
        standbySignal = standby;
    }

    void writeWithoutCommit(long bytes) {
        end += bytes;
        replayed = end;
    }

    /** Nanoseconds of replay before a promotion can end. After a stop, replay begins again. */
    long backlog() {
        return backlog;
    }

    void backlog(long nanos) {
        backlog = nanos;
    }

    void discard() {
        data = false;
        unfinished = null;
        LastCopies.afterLoss(node);
    }

    Lsn position() {
        return new Lsn(end);
    }

    @Override
    public String toString() {
        return process
                + (process == Phase.STOPPED
                        ? " " + (initialized() ? state.toString() : "unusable " + unfinished)
                        : primary ? (closed ? " closed primary" : " primary") : " standby")
                + " timeline "
                + branch
                + " at "
                + end;
    }
}
