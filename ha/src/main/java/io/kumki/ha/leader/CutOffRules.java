package io.kumki.ha.leader;

import io.kumki.dcs.cluster.FastFailover;
import io.kumki.dcs.cluster.GuardStatus;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.ha.election.PrimaryElection;
import io.kumki.ha.fencing.FailsafeRules;
import io.kumki.ha.fencing.FencingRules;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** A primary that has lost its synchronous standbys ({@code docs/dev/fence.md}). */
public final class CutOffRules {

    private static final String HELD =
            "too few standbys answer the lease guard, so it has suspended the server";

    /** An agent that must end waits this long for the end of a hold, which allows a clean stop. */
    private static final Duration BEFORE_ENDING = Duration.ofSeconds(3);

    private static final Duration AGAIN = Duration.ofMillis(500);

    private CutOffRules() {}

    /**
     * The guard holds the server. It continues only under the leader key, and is otherwise killed,
     * because a clean stop would let it answer clients. The upkeep ends the hold of a leader.
     */
    public static Optional<Decision> whileHeld(Situation s) {
        if (!s.machines().cutOff() || !s.couldWrite() || FencingRules.fencing(s)) {
            return Optional.empty();
        }
        Duration lasted =
                s.since(s.machines().shortLease().holdChangedNanos().orElse(s.nowNanos()));
        if (s.endingAsked() && lasted.compareTo(BEFORE_ENDING) >= 0) {
            return Optional.of(kills(s, "the agent must end"));
        }
        if (s.iHoldKey() || s.endingAsked()) {
            return FailsafeRules.endsHold(s)
                    .or(() ->
                            Optional.of(
                                    Decision.of("leader.server-held", HELD, s.memory())
                                            .after(AGAIN)
                                            .asWarning()));
        }
        if (s.etcdSilent()) {
            return Optional.empty();
        }
        return Optional.of(
                s.vacant() && s.ongoing().isEmpty() && !s.paused()
                        ? PrimaryElection.whileHeld(s)
                        : kills(s, "this member has lost the leader key"));
    }

    private static Decision kills(Situation s, String why) {
        return Decision.of(
                        "fence.held-server",
                        HELD + ", and " + why,
                        s.memory().withoutStepDown(),
                        new Action.Fence())
                .atOnce();
    }

    /**
     * In strict mode, a leader that reaches etcd but no standby can never commit. Its escape keeps
     * the standbys from freeing the key, so it gives the key up if they report its silence.
     */
    public static Optional<Decision> leavesKeyToStandbys(Situation s) {
        if (!s.iHoldKey()
                || !s.settings().synchronousModeStrict()
                || s.machines().silent().isEmpty()
                || s.ongoing().isPresent()
                || !FastFailover.mayHandOver(s.cluster(), s.settings())
                || !standbysCouldDoBetter(s)) {
            return Optional.empty();
        }
        String why =
                "this leader and its standbys can't reach each other, so no commit is confirmed";
        return Optional.of(
                s.server().ended()
                        ? HandOverRules.givesAway(s, "recovery.hands-over", why, Optional.empty())
                        : FailedLeaderRules.stopsFirst(
                                s, why, Decision.of("recovery.hands-over", why, s.memory())));
    }

    private static boolean standbysCouldDoBetter(Situation s) {
        SyncState sync = s.cluster().sync();
        List<Member> others =
                s.cluster().members().values().stream()
                        .filter(member -> !member.name().equals(s.me()))
                        .toList();
        List<Member> complaining =
                others.stream()
                        .filter(member ->
                                member.status()
                                        .guard()
                                        .flatMap(GuardStatus::silentLeader)
                                        .equals(Optional.of(s.me())))
                        .toList();
        List<Member> voters =
                complaining.stream().filter(member -> sync.namesStandby(member.name())).toList();
        return others.stream().map(Member::name).allMatch(s.machines().silent()::contains)
                && sync.leader().equals(Optional.of(s.me()))
                && complaining.size() > 1
                && voters.size() > sync.syncQuorum()
                && voters.stream().anyMatch(member -> !member.tags().nofailover());
    }
}
