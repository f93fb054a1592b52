package io.kumki.ha.history;

import io.kumki.dcs.cluster.ClusterSettings.StandbyCluster;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.SlotNames;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.StandbyTarget;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * When a standby cluster may be rewound to its remote, which discards what only this cluster has.
 *
 * <p>The standby leader goes first, and only if the remote is the one that it followed before or
 * that an operator has named for this. The others keep their data until the leader streams: if the
 * link breaks while pg_rewind copies, one member is unusable, not all. For the same reason the last
 * member with data isn't rewound.
 */
public final class StandbyClusterData {

    private static final Duration LOOK_AGAIN = Duration.ofSeconds(1);

    private StandbyClusterData() {}

    /** Why this member's data is kept for now; empty if it may be rewound or replaced. */
    public static Optional<String> keptBecause(Situation s) {
        if (s.otherLeads()) {
            return leaderStreams(s)
                    ? Optional.empty()
                    : Optional.of(
                            "this member keeps its data until the standby leader streams from the remote");
        }
        if (!s.iHoldKey()) {
            return Optional.of("this member keeps its data while the cluster has no leader");
        }
        if (!followedBefore(s) && !confirmed(s)) {
            String remote = address(s).orElse("");
            return Optional.of(
                    "what only this cluster has would be lost, so its data is kept; to discard it, set"
                            + " standby_cluster.overwrite_from to \""
                            + remote
                            + "\"; to take writes again, run \"kumkictl promote-cluster\"");
        }
        return isLastCopy(s)
                ? Optional.of(
                        "no other running member has data, so this one isn't rewound. Start one, or run \"kumkictl reinit "
                                + s.self().cluster()
                                + " MEMBER\" for another member first")
                : Optional.empty();
    }

    /** The remote that the configuration names, as it is written in {@code status}. */
    public static Optional<String> address(Situation s) {
        return s.settings().standbyCluster().flatMap(StandbyCluster::address);
    }

    /** Whether this cluster's WAL is known to be a part of this remote's. */
    public static boolean followedBefore(Situation s) {
        return address(s).isPresent() && address(s).equals(s.cluster().status().remote());
    }

    private static boolean confirmed(Situation s) {
        return address(s).isPresent()
                && address(s)
                        .equals(
                                s.settings()
                                        .standbyCluster()
                                        .flatMap(StandbyCluster::overwriteFrom));
    }

    private static boolean leaderStreams(Situation s) {
        return s.cluster()
                .leaderMember()
                .filter(leader -> leader.status().role().is(ServerRole.STANDBY_LEADER))
                .filter(leader -> leader.status().running())
                .filter(Member::streams)
                .isPresent();
    }

    private static boolean isLastCopy(Situation s) {
        List<Member> others =
                s.cluster().members().values().stream()
                        .filter(member -> !member.name().equals(s.me()))
                        .toList();
        // a member that is down has no key, but its slot is retained
        boolean hasOthers =
                !others.isEmpty()
                        || s.cluster().status().retainSlots().stream()
                                .anyMatch(slot -> !slot.equals(SlotNames.of(s.me())));
        return hasOthers
                && others.stream()
                        .allMatch(member -> member.status().role().is(ServerRole.UNINITIALIZED));
    }

    /**
     * Continues with the data as it is. A stopped server is started on its own timeline, so that it
     * serves reads and no history file of the remote's archive stops it.
     */
    public static Decision keeps(Situation s, String why) {
        if (s.server().postmaster() != LocalServer.Postmaster.STOPPED) {
            return Decision.of("rejoin.keeps-data", why, s.memory()).after(LOOK_AGAIN);
        }
        StandbyTarget target = s.otherLeads() ? Following.target(s) : StandbyTarget.NOBODY;
        return Decision.of(
                "rejoin.starts-with-own-data",
                why,
                s.memory(),
                new Action.Start(
                        new Operation.StartStandby(
                                target, OptionalInt.of(Comparison.newestTimeline(s)))));
    }
}
