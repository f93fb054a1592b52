package io.kumki.agent.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The distance between the sites of a {@link ChaosLayout}, their loss, and what the verdict says of
 * it.
 */
final class Sites {

    /** A round trip takes twice as long. */
    private static final int ONE_WAY_MILLIS = 15;

    private static final Duration LIMIT = Duration.ofSeconds(90);

    private final ChaosCluster cluster;
    private final ChaosLayout layout;
    private final Path delay;
    private final ChaosArchive archive;
    private final List<Runnable> undo = new ArrayList<>();

    Sites(ChaosCluster cluster, Options options) {
        this.cluster = cluster;
        this.layout = options.layout();
        this.archive = ChaosArchive.of(options);
        this.delay = options.home().resolve("delay-packets");
    }

    /** Does nothing in a layout without sites. */
    void moveApart() {
        if (!layout.hasSites()) {
            return;
        }
        Hosts.compile("delay-packets", delay.toString(), "-lnetfilter_queue", "-lnfnetlink");
        for (String host : layout.hosts()) {
            List<String> near = layout.beside(host);
            List<String> far =
                    layout.hosts().stream().filter(other -> !near.contains(other)).toList();
            undo.add(cluster.hosts.queue(host, far));
            startDelay(host);
        }
    }

    /** Without this program, the queue drops all packets between the sites. */
    private void startDelay(String host) {
        cluster.hosts.startAsRoot(
                host, List.of(delay.toString(), Integer.toString(ONE_WAY_MILLIS)));
    }

    /** Ends all programs, so that the next cluster can use the hosts. */
    void clear() {
        layout.hosts().forEach(cluster.hosts::powerOff);
        undo.forEach(Runnable::run);
    }

    /** Kills this host's site, and returns what connects it again. */
    Runnable kill(String host) {
        List<String> site = layout.beside(host);
        site.parallelStream().forEach(cluster.hosts::unplug);
        site.forEach(cluster.hosts::powerOff);
        return () -> {
            site.forEach(this::startDelay);
            site.forEach(cluster.hosts::plug);
        };
    }

    Runnable killWithArchive(String host) {
        List<Runnable> back = List.of(archive.lose(), kill(host));
        return () -> back.forEach(Runnable::run);
    }

    /** Drops packets only on arrival, so that their sender backs off as on a real link. */
    void split(ChaosNode primary, ChaosNode standby, Duration time) {
        long beganNanos = System.nanoTime();
        cluster.hosts.cut(primary.name, List.of(standby.name), Hosts.Direction.IN);
        cluster.hosts.cut(standby.name, List.of(primary.name), Hosts.Direction.IN);
        ChaosCluster.require(
                "the end of the pooler that is cut off", time, () -> !standby.poolerRuns());
        Duration passed = Duration.ofNanos(System.nanoTime() - beganNanos);
        System.out.println(
                "a split of " + time + "; no pooler on " + standby.name + " after " + passed);
        ChaosCluster.pause(time.minus(passed));
        cluster.hosts.heal(primary.name, List.of(standby.name), Hosts.Direction.IN);
        cluster.hosts.heal(standby.name, List.of(primary.name), Hosts.Direction.IN);
    }

    /** Waits until the verdict says that any site can be lost. */
    void prepare() {
        if (layout == ChaosLayout.TWO_AND_ONE) {
            ChaosNode leader = cluster.awaitComplete();
            if (layout.beside(leader.name).size() == 1) {
                String answer =
                        leader.request(
                                "POST",
                                "/switchover",
                                "{\"leader\": \"" + leader.name + "\", \"site\": \"a\"}");
                if (!answer.startsWith("200")) {
                    throw new IllegalStateException("no switchover to the site a: " + answer);
                }
            }
            cluster.awaitComplete().configure("\"synchronous_cross_site\": \"prefer_local\"");
            awaitAnswer("no");
            cluster.awaitComplete().configure("\"synchronous_cross_site\": \"prefer_remote\"");
        }
        if (layout.hasSites()) {
            awaitAnswer("yes|at_risk"); // the small volumes can be a risk
        }
    }

    private void awaitAnswer(String expected) {
        ChaosNode node = cluster.nodes.getFirst();
        if (!ChaosCluster.await(
                LIMIT, () -> answer(node).path("answer").asText().matches(expected))) {
            throw new IllegalStateException(
                    "the verdict on the loss of a site isn't " + expected + ": " + node.verdict());
        }
        System.out.println("the verdict on the loss of a site: " + answer(node));
    }

    private static JsonNode answer(ChaosNode node) {
        return node.verdict().at("/answers/site_loss");
    }
}
