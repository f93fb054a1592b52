package io.kumki.dcs.cluster;

import java.util.List;
import java.util.Optional;

/** What a cluster needs for {@code fast_failover}. The rules and the verdict both use it. */
public final class FastFailover {

    /** The leader and its successor. */
    public static final int FEWEST_MEMBERS = 2;

    private FastFailover() {}

    /** Why only the lease can end a leadership, and what an operator can do about it. */
    public record Obstacle(String problem, String remedy) {}

    /** Whether the standbys may free the leader key of a silent machine. */
    public static boolean applies(ClusterView cluster, ClusterSettings settings) {
        return settings.fastFailover()
                && !settings.pause()
                && cluster.procedure().isEmpty()
                && obstacle(cluster, settings).isEmpty();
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
                && leader.flatMap(cluster::member)
                        .filter(member -> member.status().fastFailoverAlone())
                        .isPresent()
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
                        .anyMatch(member -> member.status().fastFailover());
    }

    /** Empty if the cluster's settings and members allow a fast failover. */
    public static Optional<Obstacle> obstacle(ClusterView cluster, ClusterSettings settings) {
        if (settings.standbyCluster().isPresent()) {
            return Optional.of(
                    new Obstacle(
                            "this is a standby cluster",
                            "Switch it off until the cluster is promoted."));
        }
        if (settings.synchronousMode() == ClusterSettings.SynchronousMode.OFF) {
            return Optional.of(
                    new Obstacle(
                            "replication is asynchronous",
                            "Set synchronous_mode to on or quorum."));
        }
        boolean strict = settings.synchronousModeStrict();
        if (cluster.members().size() < FEWEST_MEMBERS + (strict ? 1 : 0)) {
            return Optional.of(
                    new Obstacle(
                            (strict ? "in strict mode it needs three" : "it needs two")
                                    + " members, and the cluster has "
                                    + cluster.members().size(),
                            "Start or add a member."));
        }
        List<String> without =
                cluster.members().values().stream()
                        .filter(member ->
                                cluster.members().size() > FEWEST_MEMBERS
                                        ? !member.status().fastFailover()
                                        : !member.status().fastFailoverAlone())
                        .map(member -> member.name().value())
                        .toList();
        if (!without.isEmpty()) {
            return Optional.of(
                    new Obstacle(
                            "it isn't supported by " + String.join(", ", without),
                            "Run this version of Kumki on every member."));
        }
        return cluster.sync().standbys().isEmpty()
                ? Optional.of(
                        new Obstacle(
                                "there is no synchronous standby",
                                "Check that a standby streams, and has neither the tag nosync nor nofailover."))
                : Optional.empty();
    }
}
