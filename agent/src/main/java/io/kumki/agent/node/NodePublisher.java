package io.kumki.agent.node;

import io.kumki.agent.peers.PrimaryWatch;
import io.kumki.agent.time.LoopClock;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Situation;
import io.kumki.restapi.DecisionEntry;
import io.kumki.restapi.LoopMetrics;
import io.kumki.restapi.NodeSnapshot;
import io.kumki.restapi.WatchdogMetrics;
import io.kumki.restapi.events.EventJournal;
import io.kumki.restapi.events.NodeEvent;
import io.vertx.core.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The one place that publishes what others see of this node: snapshot, decisions, events and
 * metrics.
 */
public final class NodePublisher {

    private final LoopParts parts;
    private final LoopClock clock;
    private final Knowledge knowledge;
    private final Commitments own;
    private final ServerLook look;
    private final LoopMeter meter;
    private final TurnPace pace;
    private final EventJournal events;
    private final DecisionLog decisions;
    private final PrimaryWatch primaries;
    private final SnapshotMaker maker;
    private final KnownMembers members = new KnownMembers();

    private Optional<NodeSnapshot.CloneProgress> reportedProgress = Optional.empty();
    private @Nullable Future<NodeSnapshot> refreshing;
    private @Nullable Future<NodeSnapshot> queued;
    private volatile NodeSnapshot snapshot;

    /** Empty while the snapshot is the initial one, which shows a server that wasn't observed. */
    private volatile OptionalLong snapshotNanos = OptionalLong.empty();

    private volatile Optional<WatchdogMetrics> watchdog = Optional.empty();

    /** What the loop records about its own work. */
    record Records(LoopMeter meter, TurnPace pace, EventJournal events, PrimaryWatch primaries) {}

    NodePublisher(
            LoopParts parts,
            Knowledge knowledge,
            Commitments own,
            ServerLook look,
            Records records) {
        this.parts = parts;
        this.clock = parts.clock();
        this.knowledge = knowledge;
        this.own = own;
        this.look = look;
        this.maker = new SnapshotMaker(parts.scope());
        this.meter = records.meter();
        this.pace = records.pace();
        this.events = records.events();
        this.primaries = records.primaries();
        Situation s = knowledge.now();
        this.decisions = new DecisionLog(s.me());
        this.snapshot =
                maker.snapshot(
                        s,
                        Optional.empty(),
                        Optional.empty(),
                        pace.planned(),
                        OptionalLong.empty(),
                        List.of());
    }

    /** Shows the change at once, without making the rest of the snapshot look newer. */
    void scheduledRestartChanged() {
        snapshot = snapshot.withScheduledRestart(own.restarts().waiting());
    }

    /** Until when failsafe mode is in action here: as a leader that it keeps, or by a promise. */
    private OptionalLong failsafeUntil() {
        return own.lease().keptUntilNanos().isPresent()
                ? own.lease().keptUntilNanos()
                : own.promise().until(clock.nanos());
    }

    void publish() {
        List<String> problems = new ArrayList<>(parts.config().parameterProblems());
        problems.addAll(parts.server().parameterProblems());
        List<String> rejected = new ArrayList<>(parts.config().rejectedParameters());
        rejected.addAll(parts.server().rejectedParameters());
        Situation s = knowledge.now();
        snapshot =
                maker.snapshot(
                                s,
                                knowledge.lastGood(),
                                own.restarts().waiting(),
                                pace.planned(),
                                failsafeUntil(),
                                primaries.primaries())
                        .withParameterProblems(problems, rejected)
                        .withSlotsReady(parts.server().slotsReady())
                        .withRejoin(decisions.rejoin());
        snapshotNanos = OptionalLong.of(clock.nanos());
        members.update(
                Member.nameOnly(s.me()).withAddresses(s.self().addresses()),
                knowledge.lastGood().map(SnapshotMaker.LastGood::view).orElse(ClusterView.EMPTY));
        events.published(clock.wall(), snapshot);
        meter.renewed(own.lease().facts().sentNanos());
        watchdog = parts.guard().watchdog();
    }

    /** See {@link KnownMembers}. On any thread. */
    public List<Member> knownMembers() {
        return members.all();
    }

    /** On any thread. */
    public NodeSnapshot snapshot() {
        return parts.server()
                .cloneProgress()
                .map(clone -> snapshot.withClone(SnapshotMaker.progress(clone)))
                .orElse(snapshot);
    }

    /** The snapshot unless it is older than {@code maxAge}. On any thread. */
    public Optional<NodeSnapshot> recent(Duration maxAge) {
        OptionalLong published = snapshotNanos;
        return published.isPresent() && clock.nanos() - published.getAsLong() < maxAge.toNanos()
                ? Optional.of(snapshot())
                : Optional.empty();
    }

    /** The snapshot, with a fresh look at the server if it is older than {@code maxAge}. */
    public Future<NodeSnapshot> fresh(Duration maxAge) {
        Optional<NodeSnapshot> recent = recent(maxAge);
        if (recent.isPresent()) {
            return Future.succeededFuture(recent.get());
        }
        Future<NodeSnapshot> under = refreshing;
        if (under == null) {
            return refresh();
        }
        return maxAge.isZero() ? after(under) : under;
    }

    /** A vote must not come from an observation that began before the question. */
    private Future<NodeSnapshot> after(Future<NodeSnapshot> under) {
        if (queued == null) {
            queued =
                    under.transform(_ -> {
                        queued = null;
                        return refresh();
                    });
        }
        return queued;
    }

    private Future<NodeSnapshot> refresh() {
        Future<NodeSnapshot> fresh =
                look.observe()
                        .map(_ -> {
                            publish();
                            return snapshot();
                        })
                        .onComplete(_ -> refreshing = null);
        refreshing = fresh.isComplete() ? null : fresh;
        return fresh;
    }

    /** On any thread. */
    public List<DecisionEntry> decisions() {
        return decisions.newestFirst();
    }

    /** On any thread. */
    public EventJournal events() {
        return events;
    }

    /**
     * Reports the progress of a copy at each percent, or else every ten seconds. More events would
     * push all others out of the journal. On the loop's context.
     */
    public void reportProgress() {
        Optional<NodeSnapshot.CloneProgress> now =
                own.operations()
                        .ongoing()
                        .flatMap(_ -> parts.server().cloneProgress())
                        .map(SnapshotMaker::progress);
        if (now.isPresent() && now.get().worthTellingAfter(reportedProgress)) {
            String operation = own.operations().ongoing().orElseThrow().operation().title();
            events.add(clock.wall(), new NodeEvent.OperationProgressed(operation, now.get()));
            reportedProgress = now;
        } else if (now.isEmpty()) {
            reportedProgress = now;
        }
    }

    void note(Situation s, Decision decision, ActionPerformer.Outcome outcome, String leader) {
        Instant now = clock.wall();
        decisions
                .note(now, decision, outcome.text(), leader, s.leaseLeft().toMillis())
                .ifPresent(fresh -> events.add(now, new NodeEvent.Decided(fresh)));
    }

    /** On any thread. */
    public LoopMetrics metrics() {
        return meter.metrics(
                decisions.byRule(),
                parts.server().slotsReady(),
                watchdog,
                parts.guard().leaseGuardRuns());
    }
}
