package io.kumki.agent.node;

import io.kumki.agent.time.LoopClock;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.AfterOperation;
import io.kumki.ha.fencing.ShortLeaseRules;
import io.kumki.ha.history.Following;
import io.kumki.ha.model.Crashes;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Machines;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.OperationOutcome;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Self;
import io.kumki.ha.model.ShortLease;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.ha.model.TargetCheck;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The one owner of what this node has learned: the cluster, its settings, the local server, and the
 * rules' memory. These facts change only through the named events below, on the loop's context.
 */
final class Knowledge {

    private final LoopParts parts;
    private final LoopClock clock;
    private final Commitments own;
    private final List<ProcedureDriver> drivers = new ArrayList<>();

    private ClusterView view = ClusterView.EMPTY.silent();
    private volatile Optional<SnapshotMaker.LastGood> lastGood = Optional.empty();
    private volatile ClusterSettings settings;
    private LocalServer server =
            new LocalServer(
                    new LocalServer.DataDirectory.NotObserved(),
                    LocalServer.Postmaster.RUNNING,
                    Optional.empty(),
                    new TreeMap<>());
    private boolean serverIsStale = true;
    private StandbyTarget comparedTarget = StandbyTarget.NOBODY;
    private TargetCheck targetCheck = TargetCheck.UNCHECKED;
    private Memory memory = Memory.FRESH;
    private int checkpointedTimeline;
    private Machines machines = Machines.ANSWERING;

    Knowledge(LoopParts parts, Commitments own) {
        this.parts = parts;
        this.clock = parts.clock();
        this.own = own;
        this.settings = parts.config().initialSettings();
    }

    /** All facts at this moment, except the check of the target, which only the rules need. */
    Situation now() {
        return situation(Optional.empty());
    }

    /** All facts at this moment. */
    Situation forRules() {
        return withTargetCheck(now());
    }

    /** All facts at this moment, with what other members have just answered. */
    Situation with(SortedMap<MemberName, PeerAnswer> answers) {
        return withTargetCheck(situation(Optional.of(answers)));
    }

    private Situation withTargetCheck(Situation s) {
        return targetCheck != TargetCheck.UNCHECKED && Following.target(s).equals(comparedTarget)
                ? s.withTargetCheck(targetCheck)
                : s;
    }

    private Situation situation(Optional<SortedMap<MemberName, PeerAnswer>> peers) {
        Self self =
                parts.config()
                        .self(parts.server().canRewind())
                        .withUnfit(parts.guard().missing(), parts.guard().unguarded())
                        .withNamesake(own.names().other());
        long now = clock.nanos();
        OptionalLong promised = own.promise().until(now);
        Memory known =
                promised.isPresent()
                        ? memory.inElection(it -> it.leavingLeadUntil(promised.getAsLong()))
                        : memory;
        return new Situation(
                self,
                view,
                settings,
                server.withSlotsReady(parts.server().slotsReady()),
                TargetCheck.UNCHECKED,
                own.lease().facts().withResetAt(parts.guard().resetAtNanos()),
                own.operations().ongoing(),
                own.commands().waiting(),
                drivers.stream().map(ProcedureDriver::now).toList(),
                peers,
                known,
                now,
                clock.wall(),
                machines);
    }

    void takesPartIn(ProcedureDriver driver) {
        drivers.add(driver);
    }

    ClusterView view() {
        return view;
    }

    /** The last answer of etcd; empty before the first. On any thread. */
    Optional<SnapshotMaker.LastGood> lastGood() {
        return lastGood;
    }

    /** On any thread. */
    ClusterSettings settings() {
        return settings;
    }

    LocalServer server() {
        return server;
    }

    /** Whether an operation has ended since the server was last observed. */
    boolean serverIsStale() {
        return serverIsStale;
    }

    boolean dataIsOfThisCluster() {
        return ownIdentifier().isPresent() && ownIdentifier().equals(view.systemIdentifier());
    }

    /**
     * True before the first look too, because the cluster's settings must never be written into
     * foreign data.
     */
    boolean dataMayBeForeign() {
        return server.data() instanceof LocalServer.DataDirectory.NotObserved
                || dataIsOfAnotherCluster();
    }

    private boolean dataIsOfAnotherCluster() {
        return ownIdentifier().isPresent()
                && view.systemIdentifier().isPresent()
                && !dataIsOfThisCluster()
                && !view.hasReplaced(ownIdentifier().get());
    }

    private Optional<String> ownIdentifier() {
        return server.control().map(LocalServer.ControlData::systemIdentifier);
    }

    void etcdAnswered(ClusterView fresh) {
        view = own.promise().complete(fresh, clock.nanos());
        lastGood = Optional.of(new SnapshotMaker.LastGood(fresh, clock.nanos(), clock.wall()));
    }

    void etcdFellSilent() {
        view = own.promise().complete(view.silent(), clock.nanos());
    }

    void settingsChanged(ClusterSettings accepted) {
        settings = accepted;
    }

    /** The last view no longer proves which member leads. */
    void leadInDoubt(String why) {
        view = view.unreachable(why);
    }

    /** Another agent holds the leader key under this member's name. */
    void namesakeLeads(long leaseId) {
        view = view.withLeadership(new Leadership.Namesake(leaseId));
    }

    void leaderKeyReleased() {
        view = view.withLeadership(new Leadership.Vacant());
    }

    /**
     * The write may or may not be applied, so old and new members both count until the next read.
     */
    void failsafeWriteSent(SortedMap<MemberName, String> members) {
        SortedMap<MemberName, String> either =
                new TreeMap<>(view.failsafe().orElse(new TreeMap<>()));
        either.putAll(members);
        view = view.withFailsafe(Optional.of(either));
    }

    /** Members reported their WAL positions directly, while etcd is silent. */
    void positionsReported(SortedMap<MemberName, Lsn> positions) {
        SortedMap<MemberName, Member> members = new TreeMap<>(view.members());
        positions.forEach(
                (name, lsn) -> members.computeIfPresent(name, (_, member) -> member.at(lsn)));
        view = view.withMembers(members);
    }

    void machinesObserved(Set<MemberName> silent) {
        machines = new Machines(silent, machines.shortLease());
    }

    /** Returns the report before this one. */
    ShortLease guardReported(ShortLease report) {
        ShortLease before = machines.shortLease();
        machines = new Machines(machines.silent(), report);
        return before;
    }

    void serverObserved(LocalServer observed) {
        server = observed;
        serverIsStale = false;
    }

    void targetCompared(StandbyTarget target, TargetCheck result) {
        comparedTarget = target;
        targetCheck = result;
    }

    /** An operation may change the settings. A known difference counts until the next check. */
    void targetNotCompared() {
        if (targetCheck == TargetCheck.FOLLOWS) {
            targetCheck = TargetCheck.UNCHECKED;
        }
    }

    /** A decision or the upkeep has produced the memory for the next turn. */
    void remember(Memory next) {
        memory = next;
    }

    void crashesInherited(Crashes crashes) {
        memory = memory.inLeader(it -> it.withCrashes(crashes));
    }

    void syncWriteUnanswered(long revision) {
        memory = memory.inSync(it -> it.withSyncUnanswered(revision));
    }

    void syncWriteRefused(Situation s) {
        memory = ShortLeaseRules.afterRefusedWrite(s.withMemory(memory));
    }

    void syncNamesRefused() {
        memory = memory.inSync(it -> it.withSyncNamesUnknown());
    }

    /** Only between turns: a decision in progress would overwrite the memory. */
    void operationEnded(Situation.Ongoing ended, OperationOutcome outcome) {
        memory = AfterOperation.of(memory, ended, outcome, settings.timing().ttl(), clock.nanos());
        if (ended.operation() instanceof Operation.Bootstrap) {
            // synchronous mode must apply to the first commit
            parts.config().recoveredSettings().ifPresent(this::settingsChanged);
        }
        server = server.unseenSince(ended.operation());
        serverIsStale = true;
    }

    /** At any time; the rules see it from the next turn on. */
    void checkpointed(int timeline) {
        checkpointedTimeline = timeline;
    }

    void turnBegins() {
        if (checkpointedTimeline != 0) {
            memory = memory.inLeader(it -> it.withCheckpointedTimeline(checkpointedTimeline));
            checkpointedTimeline = 0;
        }
    }
}
