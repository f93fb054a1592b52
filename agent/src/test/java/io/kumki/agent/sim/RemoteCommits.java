package io.kumki.agent.sim;

import io.kumki.dcs.cluster.Site;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * With a remote value of {@code synchronous_cross_site}, no commit is confirmed inside one site
 * while a remote standby is healthy. With {@code remote_only} in strict mode, none ever is.
 */
final class RemoteCommits {

    /** The leader has chosen a standby that is healthy for this long, plus two loop iterations. */
    private static final long NOTICED = 15 * SimWorld.SECOND;

    private final Cluster cluster;

    /** By the names of the primary and the standby. */
    private final Map<String, Long> healthySince = new TreeMap<>();

    private long lastAcknowledged;

    RemoteCommits(Cluster cluster) {
        this.cluster = cluster;
    }

    void acknowledged(SimServer server, long at) {
        Map<String, Object> settings = cluster.scenario().dynamic();
        Object value = settings.getOrDefault("synchronous_cross_site", "any");
        if (!List.of("remote_only", "prefer_remote", "balanced").contains(value)) {
            return;
        }
        SimNode primary =
                cluster.nodes().stream()
                        .filter(node -> node.server() == server)
                        .findFirst()
                        .orElseThrow();
        Map<String, Site> sites = cluster.scenario().sites();
        Site here = sites.get(primary.name());
        if (here == null) {
            return;
        }
        List<SimNode> remote =
                cluster.nodes().stream()
                        .filter(node -> !sites.getOrDefault(node.name(), here).equals(here))
                        .toList();
        boolean always = value.equals("remote_only") && cluster.settings().synchronousModeStrict();
        boolean due = hasHealthyOne(primary, remote) || always;
        if (due
                && remote.stream()
                        .map(SimNode::server)
                        .noneMatch(
                                other -> other.branch().holds(other.end(), server.branch(), at))) {
            cluster.world()
                    .violate(
                            "no commit is confirmed inside one site: only "
                                    + here
                                    + " has the one at "
                                    + at);
        }
    }

    private boolean hasHealthyOne(SimNode primary, List<SimNode> remote) {
        long now = cluster.world().now();
        if (now - lastAcknowledged > SimWorld.SECOND) {
            healthySince.clear(); // health is only sampled at commits
        }
        lastAcknowledged = now;
        long since =
                now - NOTICED - cluster.settings().timing().loopWait().multipliedBy(2).toNanos();
        boolean found = false;
        for (SimNode node : remote) {
            String pair = primary.name() + " " + node.name();
            if (isHealthy(primary, node)) {
                found |= healthySince.computeIfAbsent(pair, _ -> now) < since;
            } else {
                healthySince.remove(pair);
            }
        }
        return found && primary.server().changedAt() < since;
    }

    private boolean isHealthy(SimNode primary, SimNode standby) {
        SimNetwork network = cluster.network();
        return cluster.leader().filter(primary::equals).isPresent()
                && primary.agentWorks()
                && standby.agentWorks()
                && standby.replication().streamsFrom(primary.name())
                && primary.server().end() - standby.server().end() < 2_000
                && cluster.etcd().view().members().values().stream()
                        .anyMatch(member ->
                                member.name().value().equals(standby.name())
                                        && !member.tags().nosync())
                && !cluster.etcd().down()
                && !network.disturbed()
                && network.openBothWays(primary.name(), standby.name())
                && network.openBothWays(primary.name(), SimNetwork.STORE)
                && network.openBothWays(standby.name(), SimNetwork.STORE);
    }
}
