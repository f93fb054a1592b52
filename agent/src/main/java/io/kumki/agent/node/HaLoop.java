package io.kumki.agent.node;

import io.kumki.agent.host.CrashFile;
import io.kumki.agent.lease.GuardDuty;
import io.kumki.agent.lease.LeaseAlarm;
import io.kumki.agent.lease.LeaseNotes;
import io.kumki.agent.peers.PrimaryWatch;
import io.kumki.agent.time.LoopClock;
import io.kumki.dcs.ClusterStore;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.ShortLease;
import io.kumki.ha.model.Situation;
import io.kumki.restapi.NodeSnapshot;
import io.kumki.restapi.events.EventJournal;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The loop of one member. It determines when a {@link Turn} runs, and runs the companions after
 * each.
 *
 * <p>All methods run on one context unless marked otherwise. Only one turn runs at a time, and
 * events wait for the next. The lease alarm fires even while a turn is waiting.
 */
public final class HaLoop {

    private static final Logger LOG = LoggerFactory.getLogger(HaLoop.class);

    /**
     * New members and requests reach a leader at least this late, so that a burst of changes costs
     * one turn.
     */
    private static final Duration MEMBER_CHANGE_DELAY = Duration.ofMillis(200);

    private final LoopParts parts;
    private final LoopClock clock;
    private final MemberName me;
    private final Commitments own;
    private final Knowledge knowledge;
    private final NodePublisher publisher;
    private final LoopRequests requests;
    private final Turn turn;
    private final LoopMeter meter;
    private final TurnPace pace;
    private final LeaseAlarm alarm;
    private final MachineWatch machines;
    private final List<Companion> urgent = new ArrayList<>();
    private final QuietView quiet = new QuietView();
    private final List<Companion> companions = new ArrayList<>();

    private boolean running;
    private boolean turning;
    private boolean wokenMeanwhile;
    private long nextTurnNanos;
    private LoopClock.@Nullable Timer nextTurn;

    public HaLoop(LoopParts parts) {
        this.parts = parts;
        this.clock = parts.clock();
        this.me = parts.config().self(false).name();
        this.meter = new LoopMeter(clock, me);
        this.pace = new TurnPace(clock);
        EventJournal events = new EventJournal(me.value(), clock.wall());
        this.own =
                Commitments.none(
                        me,
                        parts.store(),
                        new OperationRunner(
                                parts.server(), parts.config(), clock, this::wake, events::add),
                        clock);
        this.knowledge = new Knowledge(parts, own);

        ServerLook look = new ServerLook(parts, knowledge, own.operations(), this::tellGuards);

        this.alarm = new LeaseAlarm(clock, knowledge::now, this::leaseComesToItsEnd);
        PrimaryWatch primaries =
                new PrimaryWatch(parts.peers(), clock, knowledge::now, () -> fresh(Duration.ZERO));
        this.publisher =
                new NodePublisher(
                        parts,
                        knowledge,
                        own,
                        look,
                        new NodePublisher.Records(meter, pace, events, primaries));
        this.requests = new LoopRequests(own, knowledge, publisher, this::wake);
        this.turn =
                new Turn(
                        me,
                        parts,
                        new Turn.Shared(own, knowledge, look, publisher, meter, quiet, requests),
                        new Turn.Signals(
                                this::wake,
                                () -> wokenMeanwhile = true,
                                this::tellGuards,
                                this::setLeaseAlarm,
                                this::runUrgent));
        this.machines = new MachineWatch(parts, knowledge, this::wake);
        companions.add(this::reportEndOfLeadership);
        companions.add(this::saveConfiguration);
        companions.add(whileRunning(_ -> primaries.look()));
    }

    /**
     * Before {@link #start}: adds work that runs after each turn, until the loop stops. The rules
     * also see the procedure of a {@link ProcedureDriver}.
     */
    public void accompany(Companion companion) {
        if (companion instanceof ProcedureDriver driver) {
            knowledge.takesPartIn(driver);
        }
        companions.add(whileRunning(companion));
    }

    /**
     * Before {@link #start}: also runs this companion as soon as the primary is cut off or has been
     * promoted, because those turns wait for etcd.
     */
    public void tellAtOnce(Companion companion) {
        urgent.add(whileRunning(companion));
    }

    /** Doesn't wait for a turn, which may itself be waiting for etcd or the suspended server. */
    private void guardReported(ShortLease report) {
        ShortLease before = knowledge.guardReported(report);
        if (!running) {
            return;
        }
        if (report.held() != before.held()) {
            parts.server().isHeld(report.held());
            publisher.publish();
            runUrgent();
        }
        if (report.state() != before.state()) {
            publisher.fresh(Duration.ZERO).onSuccess(_ -> runUrgent());
        }
        if (report.needsTurnAfter(before)) {
            wake();
        }
    }

    private void runUrgent() {
        urgent.forEach(companion -> run(companion, knowledge.now()));
    }

    /** A failure must keep neither the other companions nor the next turn from running. */
    private void run(Companion companion, Situation s) {
        try {
            companion.afterTurn(s);
        } catch (RuntimeException | OutOfMemoryError failure) {
            LOG.atError()
                    .addKeyValue("member", me)
                    .setCause(failure)
                    .log(
                            "work after a loop iteration failed, and the loop continues. Check this machine's limits on threads and memory, or report a defect");
        }
    }

    private Companion whileRunning(Companion companion) {
        return s -> {
            if (running) {
                companion.afterTurn(s);
            }
        };
    }

    private void reportEndOfLeadership(Situation s) {
        if (s.leadershipIsOver()) {
            own.operations().leadershipEnded();
        }
    }

    private void saveConfiguration(Situation s) {
        if (s.ongoing().isEmpty() && knowledge.dataIsOfThisCluster()) {
            parts.config().turnEnded();
        }
    }

    /** Before {@link #start}: continues the crash count of the previous agent. */
    public void keepCrashes(CrashFile file) {
        knowledge.crashesInherited(file.read(clock.nanos()));
        accompany(s -> file.write(s.memory().leader().crashes()));
    }

    /** Before {@link #start}: continues with the leases of the previous agent. */
    public void keepLeases(LeaseNotes notes) {
        own.lease().continueFrom(notes);
    }

    /** Begins to turn. */
    public void start() {
        running = true;
        parts.store().configure(knowledge.settings().timing());
        parts.store().watch(change -> clock.execute(() -> changed(change)));
        parts.guard().shortLease().onReport(this::guardReported);
        parts.server().onProcessChange(() -> clock.execute(this::wake));
        wake();
    }

    /** Ends all turning at once, without touching the server or the store. */
    public void stop() {
        running = false;
        cancelNextTurn();
        alarm.cancel();
        machines.stop();
    }

    /** Like {@link #stop}, but completes when the running turn has written the member key. */
    public Future<Void> stopAfterTurn() {
        stop();
        Promise<Void> ended = Promise.promise();
        companions.add(_ -> ended.tryComplete());
        return turning ? ended.future() : Future.succeededFuture();
    }

    /**
     * Ends this member cleanly: stops the server, releases the leader key, then calls {@code
     * onExit}.
     */
    public void requestShutdown() {
        own.commands().shutdown();
        own.ending().begin();
        wake();
    }

    /** Turns now, or as soon as the running turn has ended. */
    public void wake() {
        if (!running) {
            return;
        }
        quiet.disturbed();
        if (turning) {
            wokenMeanwhile = true;
        } else {
            beginTurn();
        }
    }

    private void changed(ClusterStore.Change change) {
        quiet.disturbed();
        switch (change) {
            case LEADER, CONFIG, FAILOVER, INITIALIZE, ANY -> wake();
            case MEMBER -> {
                boolean soon = nextTurnNanos - clock.nanos() <= MEMBER_CHANGE_DELAY.toNanos();
                if (knowledge.view().leadership().heldBy(me) && !turning && !soon) {
                    scheduleTurn(MEMBER_CHANGE_DELAY);
                }
            }
            case SYNC -> {
                // the guard needs the new revision, and a fast failover waits for that
                if (knowledge.view().leadership().heldBy(me)
                        && knowledge.settings().fastFailover()) {
                    wake();
                }
            }
            case STATUS, OTHER -> {}
        }
    }

    private void beginTurn() {
        turning = true;
        wokenMeanwhile = false;
        cancelNextTurn();
        long begun = pace.begins();
        turn.run()
                .onComplete(result -> {
                    if (running) {
                        run(machines::afterTurn, knowledge.now());
                    }
                    turning = false;
                    meter.turned(clock.nanos() - begun);
                    Decision.Next next =
                            result.succeeded() ? result.result() : failed(result.cause());
                    endTurn(next);
                });
    }

    /**
     * The loop continues after a defect, because a primary without a loop loses its lease and then
     * its server.
     */
    private Decision.Next failed(Throwable cause) {
        LOG.atError()
                .addKeyValue("member", me)
                .setCause(cause)
                .log("a loop iteration failed because of a defect; please report it");
        return new Decision.Next.After(Duration.ofSeconds(1));
    }

    /** A watchdog is disarmed as soon as the server is seen to have ended, not a turn later. */
    private void tellGuards() {
        if (running) {
            GuardDuty.tell(parts.guard(), knowledge.now());
        }
    }

    private void endTurn(Decision.Next next) {
        Situation s = knowledge.now();
        companions.forEach(companion -> run(companion, s));
        if (!running) {
            return;
        }
        boolean follows =
                knowledge.view().leader().filter(leader -> !leader.equals(me)).isPresent();
        scheduleTurn(
                pace.afterTurn(
                        next,
                        wokenMeanwhile,
                        follows && own.operations().ongoing().isEmpty(),
                        knowledge.settings().timing().loopWait(),
                        knowledge.settings().pause()
                                ? Optional.empty()
                                : own.restarts().untilDue(clock.wall())));
    }

    private void scheduleTurn(Duration wait) {
        cancelNextTurn();
        nextTurnNanos = clock.nanos() + wait.toNanos();
        nextTurn =
                clock.schedule(
                        wait,
                        () -> {
                            if (running && !turning) {
                                beginTurn();
                            }
                        });
    }

    /** The agent ends in good order. */
    public void endGuard() {
        GuardDuty.end(parts.guard(), knowledge.now());
    }

    /** The guard's keep-alive may move the end, so it comes first. */
    private void setLeaseAlarm() {
        GuardDuty.tell(parts.guard(), knowledge.now());
        alarm.set();
    }

    private void leaseComesToItsEnd() {
        if (!running || own.lease().facts().leaderUntilNanos().isEmpty()) {
            return;
        }
        if (!turning) {
            alarm.ringAgain();
            beginTurn();
            return;
        }
        turn.stopIfLeaseEnds();
        alarm.ringAgain();
    }

    public LoopRequests requests() {
        return requests;
    }

    public NodePublisher publisher() {
        return publisher;
    }

    /** On any thread. */
    public NodeSnapshot snapshot() {
        return publisher.snapshot();
    }

    /** The snapshot, with a fresh look at the server if it is older than {@code maxAge}. */
    public Future<NodeSnapshot> fresh(Duration maxAge) {
        return publisher.fresh(maxAge);
    }

    /** The last view that the store gave; empty before the first. On any thread. */
    public Optional<ClusterView> lastGoodView() {
        return knowledge.lastGood().map(SnapshotMaker.LastGood::view);
    }

    public ClusterSettings settings() {
        return knowledge.settings();
    }

    /** How late the loop's thread runs what is due, in nanoseconds; on the loop's context. */
    public void lagged(long nanos) {
        meter.lagged(nanos);
    }

    private void cancelNextTurn() {
        if (nextTurn != null) {
            nextTurn.cancel();
        }
    }
}
