package io.kumki.agent.node;

import io.kumki.agent.peers.Peers.Pulse;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.model.Machines;
import io.kumki.ha.model.Situation;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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

    /** Each probe has a thread. An election waits a second for a dead member beyond these. */
    private static final int MOST_WATCHED_BY_STANDBY = 8;

    /** With a new lease, the same host name may mean another machine. */
    private record Target(MemberName name, Member.Addresses addresses, long leaseId) {}

    private final LoopParts parts;
    private final Knowledge knowledge;
    private final Runnable wake;
    private final Map<Target, Runnable> probes = new LinkedHashMap<>();
    private final Set<MemberName> silent = new TreeSet<>();

    MachineWatch(LoopParts parts, Knowledge knowledge, Runnable wake) {
        this.parts = parts;
        this.knowledge = knowledge;
        this.wake = wake;
    }

    void afterTurn(Situation s) {
        watch(wanted(s));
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
            knowledge.machinesObserved(silent);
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
            knowledge.machinesObserved(silent);
            wake.run();
        }
    }
}
