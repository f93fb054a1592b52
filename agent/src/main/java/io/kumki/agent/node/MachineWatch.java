package io.kumki.agent.node;

import io.kumki.agent.peers.Peers.Pulse;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.FastFailover;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.model.Machines;
import io.kumki.ha.model.Situation;
import io.kumki.ha.standby.FastFailoverRules;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps {@link Machines} up to date, also while a turn waits for etcd. A standby watches the
 * leader's machine, and with {@code fast_failover} those of the other standbys too. In a
 * synchronous mode, the leader watches the standbys' machines. Loop's context only.
 */
final class MachineWatch {

    private static final Logger LOG = LoggerFactory.getLogger(MachineWatch.class);

    /**
     * How long a primary without its standbys has to renew its lease, before it turns clients away.
     */
    private static final Duration RENEWAL_LIMIT = Duration.ofMillis(500);

    /** Each probe has a thread. An election waits a second for a dead member beyond these. */
    private static final int MOST_WATCHED_BY_STANDBY = 8;

    /** With a new lease, the same host name may mean another machine. */
    private record Target(MemberName name, Member.Addresses addresses, long leaseId) {}

    private final LoopParts parts;
    private final Knowledge knowledge;
    private final Runnable wake;
    private final Runnable cutOffChanged;
    private final Map<Target, Runnable> probes = new LinkedHashMap<>();
    private final Set<MemberName> silent = new TreeSet<>();

    /** The end of the lease when this primary lost its standbys. Any renewal ends the doubt. */
    private OptionalLong doubtedLease = OptionalLong.empty();

    private boolean awaitsRenewal;
    private boolean cutOff;

    MachineWatch(LoopParts parts, Knowledge knowledge, Runnable wake, Runnable cutOffChanged) {
        this.parts = parts;
        this.knowledge = knowledge;
        this.wake = wake;
        this.cutOffChanged = cutOffChanged;
    }

    void afterTurn(Situation s) {
        watch(wanted(s));
        checkOwnLead(s);
    }

    void stop() {
        watch(List.of());
    }

    /** Never a Patroni member, which would spend a thread on the idle connection. */
    private static List<Member> wanted(Situation s) {
        if (s.leads() || s.vacant() && s.server().primary()) {
            return s.synchronousMode() == ClusterSettings.SynchronousMode.OFF
                    ? List.of()
                    : OtherMembers.toAsk(s, Optional.empty()).stream()
                            .filter(Member::runsKumki)
                            .toList();
        }
        Optional<MemberName> leader = OtherMembers.formerLeader(s);
        Comparator<Member> leaderAndVotersFirst =
                Comparator.comparing((Member member) -> !leader.equals(Optional.of(member.name())))
                        .thenComparing(member -> !s.cluster().sync().names(member.name()));
        return OtherMembers.everKnown(s, false).values().stream()
                .filter(member ->
                        s.settings().fastFailover() || leader.equals(Optional.of(member.name())))
                .filter(Member::runsKumki)
                .sorted(leaderAndVotersFirst)
                .limit(MOST_WATCHED_BY_STANDBY)
                .toList();
    }

    private void watch(List<Member> members) {
        Map<Target, Runnable> obsolete = new LinkedHashMap<>(probes);
        for (Member member : members) {
            Target target =
                    new Target(member.name(), member.addresses().withoutToken(), member.leaseId());
            if (obsolete.remove(target) == null) {
                probes.put(
                        target, parts.peers().watchMachine(member, pulse -> heard(target, pulse)));
            }
        }
        obsolete.forEach((target, end) -> {
            end.run();
            probes.remove(target);
            silent.remove(target.name());
            tell();
        });
    }

    private void heard(Target target, Pulse pulse) {
        if (!probes.containsKey(target)) {
            return;
        }
        if (pulse == Pulse.LATE) {
            // a leader's lease must not depend on short attempts
            if (!knowledge.now().leads()) {
                parts.store().expectLostServer();
            }
            wake.run();
        } else if (pulse == Pulse.SILENT
                ? silent.add(target.name())
                : silent.remove(target.name())) {
            LOG.atInfo()
                    .addKeyValue("machine", target.name())
                    .log(
                            pulse == Pulse.SILENT
                                    ? "neither the agent nor the server of a member accepts connections"
                                    : "a member accepts connections again");
            tell();
            checkOwnLead(knowledge.now());
            wake.run();
        }
    }

    private void checkOwnLead(Situation s) {
        if (cutOff && !doubtedLease.equals(s.lease().leaderUntilNanos())) {
            setCutOff(false);
        }
        if (!cutOff && !awaitsRenewal && couldBeReplaced(s)) {
            awaitsRenewal = true;
            doubtedLease = s.lease().leaderUntilNanos();
            Duration extra = silent.size() > 1 ? Duration.ZERO : FastFailoverRules.ALONE_AFTER;
            parts.clock().schedule(RENEWAL_LIMIT.plus(extra), this::renewalIsDue);
            wake.run();
        }
    }

    /** The silent standbys are enough for an election, so no commit is confirmed here anyway. */
    private boolean couldBeReplaced(Situation s) {
        SyncState sync = s.cluster().sync();
        boolean mayAct =
                silent.size() > 1
                        || silent.stream()
                                .anyMatch(one ->
                                        FastFailover.mayActAlone(s.cluster(), s.settings(), one));
        return mayAct
                && s.leads()
                && FastFailover.applies(s.cluster(), s.settings())
                && silent.stream().filter(sync::namesStandby).count() > sync.syncQuorum();
    }

    private void renewalIsDue() {
        awaitsRenewal = false;
        Situation s = knowledge.now();
        if (doubtedLease.isPresent() && doubtedLease.equals(s.lease().leaderUntilNanos())) {
            LOG.warn(
                    "this primary reaches neither its standbys nor etcd, and may have a successor. It fails /primary and closes its pooler until it has renewed its lease");
            setCutOff(true);
        } else {
            checkOwnLead(s);
        }
    }

    private void setCutOff(boolean now) {
        cutOff = now;
        tell();
        cutOffChanged.run();
    }

    private void tell() {
        knowledge.machinesObserved(new Machines(silent, cutOff));
    }
}
