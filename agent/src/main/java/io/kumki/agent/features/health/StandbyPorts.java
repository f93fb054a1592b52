package io.kumki.agent.features.health;

import io.kumki.agent.features.health.Rechecks.Plan;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.FastFailover;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.UrlPlace;
import io.kumki.health.SelfTest;
import io.kumki.health.SelfTest.Kind;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Tests whether a synchronous standby reaches the other standbys' agents. It needs them only in a
 * fast failover, so nothing else would show a firewall between them.
 */
final class StandbyPorts {

    private static final Duration PASS_LIFE = Duration.ofSeconds(20);

    /** Long enough for one lost packet, and shorter than a reader waits. */
    private static final int LIMIT_MILLIS = 2_000;

    private StandbyPorts() {}

    static List<Plan> plans(ClusterView cluster, MemberName me) {
        if (!cluster.sync().namesStandby(me)
                || !FastFailover.isPrepared(cluster, cluster.settings())) {
            return List.of();
        }
        return cluster.members().values().stream()
                .filter(other ->
                        !other.name().equals(me) && !cluster.leadership().heldBy(other.name()))
                .flatMap(other -> plan(other).stream())
                .toList();
    }

    /** The addresses include the agent's token, so a failure doesn't outlast that agent. */
    private static Optional<Plan> plan(Member other) {
        String name = other.name().value();
        String url = other.addresses().apiUrl().orElse("");
        return UrlPlace.parse(url)
                .map(place ->
                        new Plan(
                                Kind.rest_port,
                                name,
                                List.of(other.addresses()),
                                PASS_LIFE,
                                Duration.ZERO,
                                () ->
                                        connect(
                                                name,
                                                place.host(),
                                                place.port()
                                                        .orElse(UrlPlace.standardHttpPort(url)))));
    }

    private static List<SelfTest> connect(String name, String host, int port) throws IOException {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(host, port), LIMIT_MILLIS);
            return List.of(SelfTest.passed(Kind.rest_port, name));
        }
    }
}
