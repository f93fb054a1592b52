package io.kumki.dcs.cluster;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What a cluster needs for a fast failover. The rules and the verdict both use it. */
public final class FastFailover {

    /** The leader and its successor. */
    public static final int FEWEST_MEMBERS = 2;

    private FastFailover() {}

    /** Why only the lease can end a leadership, and what an operator can do about it. */
    public record Obstacle(Kind kind, String problem, String remedy) {}

    /** Where an obstacle comes from. */
    public enum Kind {
        /** No synchronous standby could take over. */
        NO_SUCCESSOR,
        /** The members are too few, or run other programs. */
        MEMBERS,
        /** A lease guard is missing, or can't be reached. */
        FENCE
    }

    /** Whether a dead machine would be replaced within seconds. */
    public static boolean applies(ClusterView cluster, ClusterSettings settings) {
        return isPrepared(cluster, settings) && unansweredBeats(cluster).isEmpty();
    }

    /** Whether the guards shall exchange beats, and the standbys may then free the leader key. */
    public static boolean isPrepared(ClusterView cluster, ClusterSettings settings) {
        return mayHandOver(cluster, settings) && missingGuards(cluster).isEmpty();
    }

    /** Whether a leader may leave a failed server to a successor early. That needs no fence. */
    public static boolean mayHandOver(ClusterView cluster, ClusterSettings settings) {
        return settings.fastFailover()
                && !settings.pause()
                && cluster.procedure().isEmpty()
                && ofMembers(cluster, settings).isEmpty();
    }

    /**
     * The revision for which the short lease is granted; 0 without a leader. Freeing the leader key
     * fails after a write to any of these keys, so a new revision defeats all earlier attempts.
     */
    public static long revision(ClusterView cluster) {
        if (!(cluster.leadership() instanceof Leadership.Held held) || held.isByFailsafeCall()) {
            return 0;
        }
        long config = cluster.config().map(DynamicConfig::modRevision).orElse(0L);
        return Math.max(held.modRevision(), Math.max(cluster.sync().modRevision(), config));
    }

    /** The grants that a short lease needs. Any set of members that may elect includes one. */
    public static int grantsNeeded(SyncState sync) {
        return Math.max(1, sync.standbys().size() - sync.syncQuorum());
    }

    /**
     * Whether a standby may free the leader key without another standby's confirmation. All others
     * must share the leader's site, so that one fault can silence them too. In strict mode such a
     * successor couldn't commit.
     */
    public static boolean mayActAlone(
            ClusterView cluster, ClusterSettings settings, MemberName standby) {
        Optional<MemberName> leader = cluster.sync().leader();
        Optional<Site> site = leader.flatMap(cluster::siteOf);
        return !settings.synchronousModeStrict()
                && cluster.sync().syncQuorum() == 0
                && cluster.members().values().stream()
                        .filter(member -> !member.name().equals(standby))
                        .filter(member -> !leader.equals(Optional.of(member.name())))
                        .allMatch(member -> site.isPresent() && member.site().equals(site));
    }

    /**
     * Whether a leader may have lost its key but not its lease. Its member key shows that even
     * after the option was switched off.
     */
    public static boolean keyMayBeFreed(ClusterView cluster, ClusterSettings settings) {
        return settings.fastFailover()
                || cluster.members().values().stream()
                        .anyMatch(member -> member.status().guard().isPresent());
    }

    /** Empty if the cluster's settings and members allow a fast failover. */
    public static Optional<Obstacle> obstacle(ClusterView cluster, ClusterSettings settings) {
        return ofMembers(cluster, settings)
                .or(() -> missingGuards(cluster))
                .or(() -> unansweredBeats(cluster));
    }

    private static Optional<Obstacle> ofMembers(ClusterView cluster, ClusterSettings settings) {
        if (settings.standbyCluster().isPresent()) {
            return obstacle(
                    Kind.NO_SUCCESSOR,
                    "this is a standby cluster",
                    "Remove fast_failover until the cluster is promoted.");
        }
        if (settings.synchronousMode() == ClusterSettings.SynchronousMode.OFF) {
            return obstacle(
                    Kind.NO_SUCCESSOR,
                    "replication is asynchronous",
                    "Set synchronous_mode to on or quorum.");
        }
        boolean strict = settings.synchronousModeStrict();
        int members = cluster.members().size();
        if (members < FEWEST_MEMBERS + (strict ? 1 : 0)) {
            return obstacle(
                    members < FEWEST_MEMBERS ? Kind.NO_SUCCESSOR : Kind.MEMBERS,
                    (strict ? "in strict mode it needs three" : "it needs two")
                            + " members, and the cluster has "
                            + members,
                    "Start or add a member.");
        }
        String older =
                joined(
                        cluster.members().values().stream()
                                .filter(member -> member.status().guard().isEmpty())
                                .map(Member::name));
        if (!older.isEmpty()) {
            return obstacle(
                    Kind.MEMBERS,
                    "it isn't supported by " + older,
                    "Run this version of Kumki on every member.");
        }
        return cluster.sync().standbys().isEmpty()
                ? obstacle(
                        Kind.NO_SUCCESSOR,
                        "there is no synchronous standby",
                        "Check that a standby streams, and has neither the tag nosync nor nofailover.")
                : Optional.empty();
    }

    private static Optional<Obstacle> missingGuards(ClusterView cluster) {
        String without =
                joined(
                        cluster.members().values().stream()
                                .filter(member -> cluster.sync().names(member.name()))
                                .filter(member -> member.guardKey().isEmpty())
                                .map(Member::name));
        return without.isEmpty()
                ? Optional.empty()
                : obstacle(
                        Kind.FENCE,
                        "no lease guard is ready on " + without,
                        "Check there that lease_guard isn't off, and that no other program uses the REST port's number for UDP. The agent's log has the cause.");
    }

    private static Optional<Obstacle> unansweredBeats(ClusterView cluster) {
        SyncState sync = cluster.sync();
        List<MemberName> unanswered =
                sync.leader()
                        .flatMap(cluster::member)
                        .flatMap(leader -> leader.status().guard())
                        .map(GuardStatus::unanswered)
                        .orElse(List.of());
        return unanswered.size() <= sync.syncQuorum()
                ? Optional.empty()
                : obstacle(
                        Kind.FENCE,
                        "the leader's lease guard gets no answer from "
                                + joined(unanswered.stream()),
                        "Let UDP packets pass between the members, on the REST port's number. Check firewalls and published ports.");
    }

    private static String joined(Stream<MemberName> names) {
        return names.map(MemberName::value).collect(Collectors.joining(", "));
    }

    private static Optional<Obstacle> obstacle(Kind kind, String problem, String remedy) {
        return Optional.of(new Obstacle(kind, problem, remedy));
    }
}
