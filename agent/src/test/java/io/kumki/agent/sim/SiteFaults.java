package io.kumki.agent.sim;

import io.kumki.dcs.ClusterStore;
import io.kumki.dcs.cluster.CrossSite;
import io.kumki.dcs.cluster.FastFailover;
import io.kumki.dcs.cluster.Site;
import io.kumki.dcs.cluster.SyncState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A whole site dies or is cut off, or the link between two sites breaks. etcd has servers in three
 * sites, so it keeps its majority, but it may have to elect a leader.
 */
final class SiteFaults {

    /** The detection, elections in etcd and among the members, and a promotion. */
    static final Duration WRITES_RESUME_WITHIN = Duration.ofSeconds(20);

    /** One letter for each member's site, and a dash for a member without one. */
    private static final List<String> LAYOUTS = List.of("abcb", "abab", "abac", "aba-", "ab-c");

    private static final int LAYOUTS_WITH_ALL_SITES = 3;

    private final Cluster cluster;
    private final Chance chance;
    private boolean busy;

    SiteFaults(Cluster cluster, Chance chance) {
        this.cluster = cluster;
        this.chance = chance;
    }

    /**
     * In a quarter of the seeds only sites fail, and writes must go on. The others have all faults
     * and any value of {@code synchronous_cross_site}, with or without {@code fast_failover}.
     */
    static Scenario scenario(Scenario drawn, String mode, long seed) {
        Chance chance = new Chance(~seed);
        if (seed % 4 == 0) {
            return drawn.inSites(
                            layout(drawn, chance.oneOf(LAYOUTS.subList(0, LAYOUTS_WITH_ALL_SITES))),
                            new TreeMap<>(
                                    Map.of(
                                            "synchronous_mode",
                                            mode,
                                            "fast_failover",
                                            true,
                                            "synchronous_cross_site",
                                            chance.oneOf(List.of("prefer_remote", "balanced")))))
                    .withOnly(SimFaults.Kind.SITE_FAILS);
        }
        CrossSite value =
                chance.oneOf(
                        chance.happens(0.5)
                                ? List.of(CrossSite.values())
                                : List.of(CrossSite.PREFER_REMOTE, CrossSite.REMOTE_ONLY));
        Scenario base =
                chance.happens(0.7)
                        ? drawn.withFastFailover(mode, seed / 4)
                        : drawn.withSync(seed / 4);
        return base.inSites(
                layout(drawn, chance.oneOf(LAYOUTS)),
                new TreeMap<>(
                        Map.of("synchronous_mode", mode, "synchronous_cross_site", value.word())));
    }

    private static SortedMap<String, Site> layout(Scenario scenario, String letters) {
        SortedMap<String, Site> sites = new TreeMap<>();
        for (int i = 0; i < scenario.nodes().size(); i++) {
            if (letters.charAt(i) != '-') {
                sites.put(scenario.nodes().get(i), new Site(letters.substring(i, i + 1)));
            }
        }
        return sites;
    }

    static boolean areTheOnlyFaults(Scenario scenario) {
        return scenario.has(SimFaults.Kind.SITE_FAILS) && scenario.weights().size() == 1;
    }

    /** Now and then, a site also fails in the middle of a change of the sync key. */
    void whileSyncChanges(Runnable strike) {
        cluster.etcd()
                .watch(change -> {
                    if (change == ClusterStore.Change.SYNC && chance.happens(0.1)) {
                        cluster.world().after(chance.millis(0, 400), strike);
                    }
                });
    }

    /** A leader that reboots before it is found silent has to wait for its old lease. */
    long shortestMillis() {
        return areTheOnlyFaults(cluster.scenario()) ? 8_000 : 500;
    }

    /** Half of the switchovers name a site. */
    Optional<Site> ofRequest() {
        List<Site> sites = List.copyOf(cluster.scenario().sites().values());
        return !sites.isEmpty() && chance.happens(0.5)
                ? Optional.of(chance.oneOf(sites))
                : Optional.empty();
    }

    /** Hits this node's site. Returns what heals the fault; empty if none began. */
    Optional<Runnable> begin(SimNode node) {
        if (busy || areTheOnlyFaults(cluster.scenario()) && !isPrepared()) {
            return Optional.empty();
        }
        busy = true;
        List<SimNode> site = siteOf(node);
        List<String> outside = new ArrayList<>();
        cluster.nodes().stream()
                .filter(other -> !site.contains(other))
                .forEach(other -> outside.add(other.name()));
        long revision = FastFailover.revision(cluster.etcd().view());
        // for a moment after each change of the sync key, the lease decides
        if (cluster.leader()
                .filter(site::contains)
                .filter(leader -> !leader.shortLease().isBoundTo(revision))
                .isPresent()) {
            cluster.invariants().flow().excuseNextPause();
        }
        int kind = chance.oneOf(List.of(1, 2, 3));
        cluster.world()
                .trace(() ->
                        "the site of "
                                + node.name()
                                + List.of(" dies", " is cut off", " loses its links to the members")
                                        .get(kind - 1));
        Runnable heal =
                switch (kind) {
                    case 1 -> {
                        site.forEach(SimNode::crash);
                        etcdMayElect();
                        yield () -> site.forEach(SimNode::boot);
                    }
                    case 2 -> {
                        outside.add(SimNetwork.STORE);
                        etcdMayElect();
                        yield cut(site, outside);
                    }
                    default -> cut(site, outside);
                };
        return Optional.of(() -> {
            heal.run();
            busy = false;
        });
    }

    /**
     * What the verdict would call ready: enough votes outside the leader's site, and all stream.
     */
    private boolean isPrepared() {
        if (cluster.ailment().isPresent()) {
            return false;
        }
        SimNode leader = cluster.leader().orElseThrow();
        SyncState sync = cluster.etcd().view().sync();
        List<String> local = siteOf(leader).stream().map(SimNode::name).toList();
        long since = cluster.world().now() - 5 * SimWorld.SECOND;
        return sync.standbys().stream()
                                .filter(name -> !local.contains(name.value()))
                                .filter(name ->
                                        cluster.etcd()
                                                .view()
                                                .member(name)
                                                .filter(member -> !member.tags().nofailover())
                                                .isPresent())
                                .count()
                        > sync.syncQuorum()
                && cluster.nodes().stream()
                        .allMatch(node ->
                                node.steadySince() < since
                                        && cluster.network().stableSince(leader.name(), node.name())
                                                < since
                                        && (node == leader
                                                || node.replication().streamsFrom(leader.name())));
    }

    private List<SimNode> siteOf(SimNode node) {
        Map<String, Site> sites = cluster.scenario().sites();
        Site site = sites.get(node.name());
        return cluster.nodes().stream()
                .filter(other ->
                        other == node || site != null && site.equals(sites.get(other.name())))
                .toList();
    }

    private void etcdMayElect() {
        if (chance.happens(0.4)) {
            cluster.etcd().stop();
            cluster.world().after(chance.millis(1_000, 2_000), () -> cluster.etcd().resume(true));
        }
    }

    private Runnable cut(List<SimNode> site, List<String> outside) {
        SimNetwork network = cluster.network();
        for (SimNode node : site) {
            for (String other : outside) {
                network.cut(node.name(), other);
                network.cut(other, node.name());
            }
        }
        return () -> {
            for (SimNode node : site) {
                for (String other : outside) {
                    network.mend(node.name(), other);
                    network.mend(other, node.name());
                }
            }
        };
    }
}
