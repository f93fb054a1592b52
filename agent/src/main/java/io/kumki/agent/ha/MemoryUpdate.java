package io.kumki.agent.ha;

import io.kumki.agent.ha.Memory.LastLocked;
import io.kumki.agent.ha.Memory.RequestSeen;
import io.kumki.agent.ha.Memory.Vacancy;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/** Updates the memory with this turn's observations, before any rule runs. */
final class MemoryUpdate {

    private MemoryUpdate() {}

    static Memory refresh(Situation s) {
        StoreTrust trust = StoreTrust.refresh(s);
        Memory memory = s.memory().withStoreTrust(trust);
        if (!trust.doubt().equals(s.memory().storeTrust().doubt())) {
            memory = memory.withElectedOn(OptionalLong.empty());
        }
        if (s.cluster().leadership() instanceof Leadership.Held held) {
            memory =
                    memory.withLastLocked(new LastLocked(held.holder(), members(s, held.holder())));
        }
        memory = SyncLeave.ended(s, memory.withVacancy(vacancy(s)).withRequest(request(s)));
        if (memory.begunNanos().isEmpty()) {
            memory = memory.withBegun(OptionalLong.of(s.nowNanos()));
        }
        memory =
                memory.withCrashes(Crashes.refresh(s))
                        .withLineage(Lineage.refresh(s))
                        .withSlotUse(SlotUse.refresh(s))
                        .withTimelines(Timelines.refresh(s))
                        .withAbsence(Absence.refresh(s))
                        .withRemoteSeen(RemoteSeen.refresh(s));
        memory = memory.withLeaderlessSince(LongVacancy.since(s));
        memory = memory.withPromotions(PromotionTries.refresh(s.withMemory(memory)));
        if (s.iHoldKey() && s.server().primary() && SyncTakeover.mayClaim(s)) {
            memory = memory.withLeadLapsed(false);
        } else if (leadLapses(s.withMemory(memory))) {
            memory = memory.withLeadLapsed(true);
        }
        if (!s.iHoldKey() || !s.server().standby()) {
            memory = memory.withArchiveChecked(false);
        }
        if (s.server().answer().isPresent()) {
            memory = memory.withWasPrimary(s.server().primary());
        }
        // in maintenance mode, this distinguishes a stop for a hand-over from an operator's stop
        boolean staysStopped =
                s.paused() && s.server().postmaster() == LocalServer.Postmaster.STOPPED;
        if (s.yieldIsOver() && !staysStopped) {
            memory = memory.withYieldUntil(OptionalLong.empty());
        }
        // a hung server that is being killed gives errors, which mustn't count as its recovery
        boolean responds = s.server().running() && !s.server().silent() && !FencingRules.fencing(s);
        if (responds || !s.iHoldKey() && !s.etcdSilent()) {
            memory = memory.withCrashedSince(OptionalLong.empty());
        } else if (s.iHoldKey() && s.server().silent() && memory.crashedSinceNanos().isEmpty()) {
            memory = memory.withCrashedSince(OptionalLong.of(s.nowNanos()));
        }
        if (!s.iHoldKey() && !s.etcdSilent()) {
            memory = memory.withStepDown(Optional.empty()).withSlotsSeen(new TreeMap<>());
        }
        if (s.ongoing().isPresent()) {
            memory = AfterOperation.withShutdown(memory, s.ongoing().get(), s.nowNanos());
        }
        return memory.withStandstill(Standstill.look(s))
                .withRejoin(rejoin(s, Comparison.withoutStalePause(s, memory.rejoin())));
    }

    /** An agent that hangs within a turn may renew an ended lease before any rule sees that end. */
    private static boolean leadLapses(Situation s) {
        return s.leaseRanOut() || Absence.happened(s) || !s.iHoldKey() && !s.etcdSilent();
    }

    private static Optional<RequestSeen> request(Situation s) {
        if (!s.cluster().failover().present()) {
            return Optional.empty();
        }
        long revision = s.cluster().failover().modRevision();
        return s.memory()
                .request()
                .filter(seen -> seen.modRevision() == revision)
                .or(() -> Optional.of(new RequestSeen(revision, s.nowNanos())));
    }

    /** A leader without a live member key keeps the addresses it was last known by. */
    private static SortedMap<MemberName, Member> members(Situation s, MemberName holder) {
        if (s.cluster().members().containsKey(holder)) {
            return s.cluster().members();
        }
        SortedMap<MemberName, Member> members = new TreeMap<>(s.cluster().members());
        s.memory()
                .lastLocked()
                .map(last -> last.members().get(holder))
                .ifPresent(member -> members.put(holder, member));
        return members;
    }

    private static Optional<Vacancy> vacancy(Situation s) {
        if (!s.vacant()) {
            return Optional.empty();
        }
        Optional<Lsn> leaderLsn = s.cluster().status().leaderLsn();
        return s.memory()
                .vacancy()
                .filter(known -> known.leaderLsn().equals(leaderLsn))
                .or(() -> Optional.of(new Vacancy(s.nowNanos(), s.position(), leaderLsn)));
    }

    private static Rejoin rejoin(Situation s, Rejoin rejoin) {
        if (s.server().primary()) {
            return Rejoin.FRESH;
        }
        // a late promotion may have come and gone between two looks
        boolean wrote =
                s.server()
                        .control()
                        .filter(control -> control.state().unclean() && !control.standbySignal())
                        .isPresent();
        if (wrote && !s.server().standby() && rejoin.verdict().isPresent()) {
            return rejoin.withoutVerdict();
        }
        if (s.server().postmaster() == LocalServer.Postmaster.STARTING) {
            return waitsForStream(s, rejoin);
        }
        if (!(s.server().answer().orElse(null) instanceof LocalServer.Answer.Standby standby)) {
            return rejoin;
        }
        // a match says nothing about a timeline that arrived after the comparison
        boolean moved = rejoin.timelineLast() != 0 && standby.timeline() > rejoin.timelineLast();
        boolean matched = rejoin.verdict().filter(Comparison::isMatch).isPresent();
        Rejoin current = moved && matched ? rejoin.withoutVerdict() : rejoin;
        return ofStandby(s, standby, current).withTimelineLast(standby.timeline());
    }

    private static Rejoin ofStandby(
            Situation s, LocalServer.Answer.Standby standby, Rejoin rejoin) {
        boolean streams = standby.receiver().filter(LocalServer.Receiver::streaming).isPresent();
        // a WAL receiver briefly reports "streaming" before each error about missing WAL
        boolean stands =
                Standstill.look(s).filter(still -> still.sinceNanos() < s.nowNanos()).isPresent();
        if (streams && !stands) {
            // while it streams from the wrong upstream, the last comparison remains valid
            return s.surelyFollowsTarget()
                    ? Rejoin.FRESH.withRetryAt(rejoin.retryAtNanos())
                    : rejoin.withStalledSince(OptionalLong.empty());
        }
        Rejoin looked = rejoin.withReplayed(standby.replayedLsn());
        boolean progress =
                rejoin.stalledSinceNanos().isPresent()
                        && standby.replayedLsn().compareTo(rejoin.replayedLast()) > 0;
        return waitsForStream(
                s, progress ? looked.withStalledSince(OptionalLong.of(s.nowNanos())) : looked);
    }

    /**
     * Records when progress stopped. A standby that still replays local or archived segments isn't
     * stalled, even after hours.
     */
    private static Rejoin waitsForStream(Situation s, Rejoin rejoin) {
        boolean remote = s.iHoldKey() && s.followsRemote() && Following.reference(s).isPresent();
        boolean hasUpstream = (s.otherLeads() || remote) && !s.self().tags().nostream();
        if (!hasUpstream) {
            return rejoin.withStalledSince(OptionalLong.empty());
        }
        return rejoin.stalledSinceNanos().isPresent()
                ? rejoin
                : rejoin.withStalledSince(OptionalLong.of(s.nowNanos()));
    }
}
