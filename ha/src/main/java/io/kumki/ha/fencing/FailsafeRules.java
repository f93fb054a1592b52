package io.kumki.ha.fencing;

import io.kumki.dcs.cluster.Durations;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.ha.history.CleanRelease;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LifecycleMemory;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.slots.SlotPlan;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * {@code failsafe_mode}: while etcd is unreachable, a primary continues as long as every member
 * that could be promoted confirms it.
 *
 * <p>The key {@code failsafe} lists these members, and only a leader writes it. A member that
 * confirms promises not to run for leader for one {@code ttl}, counted from before the request. A
 * majority isn't enough, because most members may be on the side without etcd. The mode covers
 * neither a refused renewal nor a deadline that has passed.
 */
public final class FailsafeRules {

    /** Enough for a healthy network. */
    private static final Duration ROUND = Duration.ofSeconds(2);

    private static final Duration RETRY = Duration.ofMillis(500);

    private FailsafeRules() {}

    /** A primary with a lease; empty if the mode can't keep it. */
    public static Optional<Decision> goesOn(Situation s) {
        Duration left = s.leaseLeft().minus(s.stopMargin());
        if (!applies(s) || !left.isPositive()) {
            return Optional.empty();
        }
        Duration loopWait = s.settings().timing().loopWait();
        boolean due = s.leaseLeft().plus(loopWait).compareTo(s.settings().timing().ttl()) <= 0;
        if (!due) {
            return Optional.of(
                    Decision.of(
                                    "failsafe.goes-on",
                                    "continue to run as a leader because failsafe mode is enabled and all members"
                                            + " are accessible",
                                    s.memory())
                            .after(Durations.shorter(left.dividedBy(2), loopWait)));
        }
        return Optional.of(
                asks(s, s.silence() + ", " + s.leaseLeft().toMillis() + " ms of lease left"));
    }

    /**
     * The promises also end the hold of a leader that etcd doesn't let write. Empty if the mode
     * can't.
     */
    public static Optional<Decision> endsHold(Situation s) {
        return ShortLeaseRules.cannotEscape(s)
                        && names(s, s.me())
                        && s.leaseLeft().compareTo(s.stopMargin()) > 0
                ? Optional.of(
                        asks(s, "the lease guard holds the server, and etcd refuses writes")
                                .asWarning())
                : Optional.empty();
    }

    private static Decision asks(Situation s, String why) {
        SortedMap<MemberName, String> others = others(s);
        Duration left = s.leaseLeft().minus(s.stopMargin());
        return Decision.of(
                        "failsafe.asks-members",
                        why
                                + ": "
                                + (others.isEmpty()
                                        ? "no other member may be promoted"
                                        : "each of "
                                                + names(others)
                                                + " must confirm that this member stays"
                                                + " leader"),
                        s.memory(),
                        new Action.AskFailsafe(others, SlotPlan.status(s).slots(), limit(s, left)))
                .after(RETRY);
    }

    private static boolean applies(Situation s) {
        return s.settings().failsafeMode()
                && s.onlyStoreSilent()
                && (s.server().primary()
                        || s.machines().cutOff() && s.memory().lifecycle().wasPrimary())
                && s.memory().leader().stepDown().isEmpty()
                && s.cluster().failsafe().filter(map -> map.containsKey(s.me())).isPresent();
    }

    /** Allows for a slow network, within what is left of the lease. */
    private static Duration limit(Situation s, Duration left) {
        Duration half = s.settings().timing().retryTimeout().dividedBy(2);
        Duration patient = Durations.longer(half, ROUND);
        return Durations.shorter(patient, left);
    }

    /**
     * The members to call. They include members that the key doesn't list yet, because a write that
     * adds them may still arrive.
     */
    private static SortedMap<MemberName, String> others(Situation s) {
        SortedMap<MemberName, String> others = members(s);
        others.putAll(s.cluster().failsafe().orElseThrow());
        others.remove(s.me());
        return others;
    }

    private static String names(SortedMap<MemberName, String> members) {
        return String.join(", ", members.keySet().stream().map(MemberName::value).toList());
    }

    /**
     * The members that may be promoted from now on: all with a REST address, and this leader. A
     * synchronous standby stays while it is absent, because it may return to a dead leader.
     */
    public static SortedMap<MemberName, String> members(Situation s) {
        SortedMap<MemberName, String> members =
                new TreeMap<>(s.cluster().failsafe().orElse(new TreeMap<>()));
        members.keySet().removeIf(name -> !s.cluster().sync().namesStandby(name));
        s.cluster()
                .members()
                .values()
                .forEach(member ->
                        member.addresses()
                                .apiUrl()
                                .ifPresent(url -> members.put(member.name(), url)));
        members.put(s.me(), s.self().addresses().apiUrl().orElse(""));
        return members;
    }

    /**
     * Why this standby may not take a free key; empty if it may. A leader that continues without
     * etcd is listed in the key {@code failsafe}. So there is none if all listed members answer and
     * none is a primary.
     */
    public static Optional<Decision> barsLeadership(Situation s) {
        return barsLeadership(s, s.me());
    }

    /**
     * @param listedAs the name that this member had when the key was written
     */
    public static Optional<Decision> barsLeadership(Situation s, MemberName listedAs) {
        SortedMap<MemberName, String> map =
                new TreeMap<>(s.cluster().failsafe().orElse(new TreeMap<>()));
        Optional.ofNullable(map.remove(listedAs)).ifPresent(url -> map.put(s.me(), url));
        boolean settled =
                !s.settings().failsafeMode()
                        || map.isEmpty()
                        || s.peers().isEmpty()
                        || noOtherLeads(s, map)
                        || lastLeaderIsDown(s, listedAs);
        if (settled) {
            return Optional.empty();
        }
        if (!map.containsKey(s.me())) {
            return Optional.of(
                    Decision.of(
                                    "election.not-in-failsafe",
                                    "failsafe_mode is on and the key \"failsafe\" doesn't name this member: a leader may continue without asking it. If that leader is off for good, see docs/options/failsafe.md",
                                    s.memory())
                            .after(RETRY));
        }
        Duration runs = s.since(s.memory().lifecycle().begunNanos().orElse(s.nowNanos()));
        Duration ttl = s.settings().timing().ttl();
        if (!mayHavePromised(s)) {
            return Optional.empty();
        }
        return Optional.of(
                Decision.of(
                                "election.may-have-promised",
                                "failsafe_mode is on, and before its start this agent may have confirmed a leader"
                                        + " that doesn't answer now; waiting for another "
                                        + ttl.minus(runs).toMillis()
                                        + " ms",
                                s.memory())
                        .after(RETRY));
    }

    /**
     * Whether etcd names the only member that could be running as a primary, and it isn't one. A
     * successor removes the clean stop and writes the sync key before it takes writes.
     */
    private static boolean lastLeaderIsDown(Situation s, MemberName me) {
        if (!s.vacant() || s.memory().history().storeTrust().doubt().isPresent()) {
            return false;
        }
        return CleanRelease.leader(s).isPresent()
                || s.cluster()
                        .sync()
                        .leader()
                        .filter(last ->
                                last.equals(me) || isNoPrimary(s.peers().orElseThrow().get(last)))
                        .isPresent();
    }

    /**
     * Whether a leader may still rely on a promise of the agent before this one. It doesn't once it
     * has reached etcd since this agent's start.
     */
    public static boolean mayHavePromised(Situation s) {
        LifecycleMemory known = s.memory().lifecycle();
        Duration runs = s.since(known.begunNanos().orElse(s.nowNanos()));
        return !known.leaderReachedEtcd() && runs.compareTo(s.settings().timing().ttl()) < 0;
    }

    /** Notes etcd's revision at this agent's start, and whether a leader has read it. */
    public static LifecycleMemory observe(Situation s, LifecycleMemory known) {
        if (s.etcdSilent()) {
            return known;
        }
        // a restore of etcd makes the revisions smaller
        long revision = s.cluster().revision();
        long first =
                known.firstRevision() == 0 ? revision : Math.min(known.firstRevision(), revision);
        boolean read =
                s.cluster()
                        .leaderMember()
                        .map(leader -> leader.status().seenRevision())
                        .filter(seen -> seen >= first && seen < revision)
                        .isPresent();
        return known.withFirstRevision(first)
                .withLeaderReachedEtcd(known.leaderReachedEtcd() || read);
    }

    /** See {@link Member.Status#seenRevision}. */
    public static long seenRevision(Situation s) {
        long own = s.memory().lifecycle().firstRevision();
        if (!s.settings().failsafeMode()) {
            return 0;
        }
        // a restarted agent takes a newer revision as the end of its promise
        boolean reliesOnPromises = ShortLeaseRules.promisedUntil(s).isPresent();
        return s.cluster().members().values().stream()
                .filter(member -> !reliesOnPromises || member.name().equals(s.me()))
                .mapToLong(member -> member.status().seenRevision())
                .filter(seen -> s.iHoldKey() && seen < s.cluster().revision())
                .reduce(own, Math::max);
    }

    /** Whether failsafe mode keeps another member from the key, so that this one needn't defer. */
    public static boolean keepsOther(Situation s, MemberName name) {
        SortedMap<MemberName, String> map = s.cluster().failsafe().orElse(new TreeMap<>());
        return s.settings().failsafeMode()
                && !map.isEmpty()
                && !map.containsKey(name)
                && !noOtherLeads(s, map);
    }

    /** Whether a leader in failsafe mode would ask this member. */
    public static boolean names(Situation s, MemberName name) {
        return s.settings().failsafeMode()
                && s.cluster().failsafe().filter(map -> map.containsKey(name)).isPresent();
    }

    private static boolean noOtherLeads(Situation s, Map<MemberName, String> map) {
        return map.keySet().stream()
                .filter(name -> !name.equals(s.me()))
                .allMatch(name -> isNoPrimary(s.peers().orElseThrow().get(name)));
    }

    /** A standby, or a member that has nothing that it could have led with. */
    private static boolean isNoPrimary(@Nullable PeerAnswer answer) {
        return switch (answer) {
            case PeerAnswer.Reached reached -> !reached.primary();
            case PeerAnswer.NoPosition(ServerState state, ServerRole role, _) ->
                    role.is(ServerRole.UNINITIALIZED)
                            && state.is(ServerState.STOPPED, ServerState.CREATING_REPLICA);
            case PeerAnswer.Unreachable _ -> false;
            case null -> false;
        };
    }
}
