package io.kumki.ha;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.ScheduledRestart;
import io.kumki.ha.fencing.FailsafeRules;
import io.kumki.ha.fencing.ShortLeaseRules;
import io.kumki.ha.history.EarlierCopy;
import io.kumki.ha.history.Histories;
import io.kumki.ha.keys.ConfigUpgrade;
import io.kumki.ha.keys.RollbackMark;
import io.kumki.ha.lifecycle.Published;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.LifecycleMemory;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.SlotChange;
import io.kumki.ha.procedure.ReplayWait;
import io.kumki.ha.slots.SlotPlan;
import io.kumki.ha.standby.StandbyWatch;
import io.kumki.ha.sync.PromotionCheckpoint;
import io.kumki.ha.sync.StrictGate;
import io.kumki.ha.sync.SyncPlan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What every turn does besides its decision: renew the lease, publish the state, maintain slots. It
 * is pure, like the rules.
 */
public final class Upkeep {

    private static final int PAUSES_REPLAY = 140_000;

    /** For a change in etcd that may start no turn. */
    private static final Duration LOOK_AGAIN = Duration.ofSeconds(1);

    private Upkeep() {}

    /**
     * @param actions each is tried, even if others fail
     * @param again when to check again if more steps follow
     */
    public record Plan(Memory memory, List<Action> actions, Optional<Duration> again) {}

    /**
     * @param s the situation after the turn's decision
     */
    public static Plan plan(Situation s, Optional<ScheduledRestart> scheduledRestart) {
        Plan usual = usual(s, scheduledRestart);
        if (!EarlierCopy.needsMarker(s)) {
            return usual;
        }
        List<Action> actions = new ArrayList<>(usual.actions());
        actions.addFirst(new Action.MarkEarlierCopy());
        return new Plan(usual.memory(), actions, usual.again());
    }

    private static Plan usual(Situation s, Optional<ScheduledRestart> scheduledRestart) {
        if (s.etcdSilent()) {
            return inSilence(s);
        }
        if (s.namesakeLeads()) {
            return besideNamesake(s, scheduledRestart);
        }
        List<Action> actions = new ArrayList<>();
        Memory memory = s.memory();
        Optional<Duration> again = Optional.empty();
        if (leaseIsDue(s)) {
            actions.add(new Action.RefreshLease());
        }
        RollbackMark.due(s).ifPresent(actions::add);
        ShortLeaseRules.firstClosing(s).ifPresent(actions::add);
        Optional<Action> escape = ShortLeaseRules.escape(s);
        escape.ifPresent(actions::add);
        boolean awaitsLeader =
                s.settings().failsafeMode() && s.otherLeads() && FailsafeRules.mayHavePromised(s);
        if (escape.isPresent() || awaitsLeader) {
            again = Optional.of(LOOK_AGAIN);
        }
        boolean bootstrapping =
                !(memory.lifecycle().bootstrap() instanceof LifecycleMemory.BootstrapStage.None);
        boolean leads = s.server().primary() || s.server().standby() && s.followsRemote();
        // an earlier copy must not overwrite the position that shows what it lacks
        if (s.iHoldKey() && !bootstrapping && leads && EarlierCopy.why(s).isEmpty()) {
            memory = memory.inSlots(it -> it.withSeenNanos(SlotPlan.seen(s)));
            leader(s.withMemory(memory), actions);
            if (s.server().answer().orElse(null) instanceof LocalServer.Answer.Primary primary
                    && s.ongoing().isEmpty()
                    && escape.isEmpty()
                    // a configuration that was replaced without the key keeps its protection
                    && !ConfigUpgrade.turnsSynchronous(s)) {
                SyncPlan.Next next = SyncPlan.next(s.withMemory(memory), primary);
                memory = next.memory();
                next.action().ifPresent(actions::add);
                again = next.again();
            }
        }
        StrictGate.Next gate = StrictGate.next(s.withMemory(memory));
        memory = gate.memory();
        gate.action().ifPresent(actions::add);
        again = sooner(again, gate.again());
        Member own = Published.member(s, scheduledRestart);
        if (!s.cluster().member(s.me()).filter(own::equals).isPresent()) {
            actions.add(new Action.PublishMember(own));
        }
        boolean free = s.ongoing().isEmpty() && !bootstrapping;
        if (free && replayStands(s)) {
            actions.add(new Action.ResumeReplay());
        }
        if (free && (StandbyWatch.replayIsOverdue(s) || ReplayWait.endsReaders(s))) {
            actions.add(new Action.UnblockReplay());
        }
        if (free && StandbyWatch.mayReconnect(s)) {
            actions.add(new Action.Reconnect());
        }
        // as a standby, it archives the rest while it streams
        if (s.finishesStop() && s.otherLeads() && !s.endingAsked()) {
            actions.add(new Action.StopArchiver());
        }
        if (s.server().answer().isPresent() && free) {
            List<SlotChange> changes = SlotPlan.changes(s);
            if (!changes.isEmpty()) {
                actions.add(new Action.ReconcileSlots(changes));
            }
        }
        return new Plan(memory, actions, again);
    }

    /**
     * Since PostgreSQL 14, replay pauses if the primary has higher limits (connections, workers and
     * the like) than this standby. After resuming, the standby exits and is restarted with the
     * limits in its control file.
     */
    private static boolean replayStands(Situation s) {
        return !s.paused()
                && s.server().answer().orElse(null) instanceof LocalServer.Answer.Standby standby
                && standby.replayPaused()
                && standby.info().version() >= PAUSES_REPLAY;
    }

    /**
     * The leader's lease is renewed by the loop itself before it decides; others refresh theirs
     * three times a ttl.
     */
    private static boolean leaseIsDue(Situation s) {
        return s.lease().sentNanos().isEmpty()
                || s.since(s.lease().sentNanos().getAsLong())
                                .compareTo(s.settings().timing().ttl().dividedBy(3))
                        > 0;
    }

    /**
     * Publishes this member for the election after the foreign lease ends. A key with other
     * addresses is left alone, because standbys would then stream from here.
     */
    private static Plan besideNamesake(Situation s, Optional<ScheduledRestart> scheduledRestart) {
        List<Action> actions = new ArrayList<>();
        if (leaseIsDue(s)) {
            actions.add(new Action.RefreshLease());
        }
        Member own = Published.member(s, scheduledRestart);
        Optional<Member> stored = s.cluster().member(s.me());
        boolean sameAddresses =
                stored.map(member -> member.addresses().withoutToken())
                        .equals(Optional.of(own.addresses().withoutToken()));
        if (stored.isEmpty() || sameAddresses && !stored.get().equals(own)) {
            actions.add(new Action.PublishMember(own));
        }
        return new Plan(s.memory(), actions, Optional.empty());
    }

    /** A leader in failsafe mode continues to write. Idle slots must advance, or WAL piles up. */
    private static Plan inSilence(Situation s) {
        boolean slots =
                s.settings().failsafeMode()
                        && s.onlyStoreSilent()
                        && s.server().answer().isPresent()
                        && s.ongoing().isEmpty()
                        && !s.paused();
        List<SlotChange> moves =
                slots
                        ? SlotPlan.changes(s).stream()
                                .filter(change ->
                                        change instanceof SlotChange.Advance
                                                || change instanceof SlotChange.AdvanceLogical)
                                .toList()
                        : List.of();
        StrictGate.Next gate = StrictGate.next(s);
        List<Action> actions = new ArrayList<>(gate.action().stream().toList());
        if (!moves.isEmpty()) {
            actions.add(new Action.ReconcileSlots(moves));
        }
        return new Plan(gate.memory(), actions, gate.again());
    }

    private static Optional<Duration> sooner(Optional<Duration> one, Optional<Duration> other) {
        if (one.isEmpty() || other.isEmpty()) {
            return one.or(() -> other);
        }
        return other.get().compareTo(one.get()) < 0 ? other : one;
    }

    private static void leader(Situation s, List<Action> actions) {
        if (s.cluster().systemIdentifier().isEmpty() && s.server().control().isPresent()) {
            actions.add(
                    new Action.RecordIdentifier(
                            s.server().control().get().systemIdentifier(),
                            s.cluster().initialize().isEmpty()));
        }
        if (s.cluster().config().isEmpty()) {
            actions.add(new Action.WriteOwnConfig());
        }
        ConfigUpgrade.due(s).ifPresent(actions::add);
        if (s.settings().failsafeMode()
                && !s.cluster().failsafe().equals(Optional.of(FailsafeRules.members(s)))) {
            actions.add(new Action.PublishFailsafe(FailsafeRules.members(s)));
        }
        ClusterStatus status = SlotPlan.status(s);
        if (!status.equals(s.cluster().status())) {
            actions.add(new Action.PublishStatus(status));
        }
        if (s.server().answer().orElse(null) instanceof LocalServer.Answer.Primary primary) {
            primary(s, primary, actions);
        }
    }

    private static void primary(
            Situation s, LocalServer.Answer.Primary primary, List<Action> actions) {
        boolean checkpointDue = PromotionCheckpoint.isDue(s);
        // not in every turn, because a renamed leader's former name stays in the history
        boolean mayReuseNumber =
                checkpointDue && Histories.endsWithAnother(s.cluster().history(), s.me());
        // also on timeline 1: without a history, a member can't detect a foreign timeline
        if (mayReuseNumber || s.cluster().history().clusterTimeline() != primary.timeline()) {
            actions.add(new Action.PublishHistory(primary.timeline()));
        }
        if (checkpointDue && !PromotionCheckpoint.waits(s, primary)) {
            actions.add(new Action.CheckpointAfterPromote(primary.timeline()));
        }
    }
}
