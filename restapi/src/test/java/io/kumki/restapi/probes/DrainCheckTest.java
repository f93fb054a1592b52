package io.kumki.restapi.probes;

import static io.kumki.restapi.Nodes.leader;
import static io.kumki.restapi.Nodes.with;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.restapi.Balancers;
import io.kumki.restapi.NodeSnapshot;
import io.kumki.restapi.http.Query;
import io.kumki.restapi.http.Refusal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class DrainCheckTest {

    private static final Query DRAIN = Query.parse("drain=2s");

    private final NodeSnapshot handsOver =
            with(
                    leader(),
                    new NodeSnapshot.Leadership(OptionalLong.empty(), OptionalLong.of(5), false));
    private final Probes inTime = new Probes(handsOver, 4);

    @Test
    void aLeaderThatHandsOverTakesConnectionsUntilItsDrainOrTheEndOfItsLease() {
        assertThat(inTime.healthy("/primary", Query.NONE)).isFalse();
        assertThat(DrainCheck.status(inTime, DRAIN, (_, primary) -> primary)).isEqualTo(200);
        assertThat(DrainCheck.status(inTime, DRAIN, (_, _) -> false)).isEqualTo(404);
        assertThat(DrainCheck.status(new Probes(handsOver, 5), DRAIN, (_, primary) -> primary))
                .isEqualTo(503);
    }

    @Test
    void aHeldPrimaryNeitherLeadsNorGivesUpItsSessions() {
        Probes held =
                new Probes(
                        with(
                                leader(),
                                new NodeSnapshot.Leadership(
                                        OptionalLong.empty(), OptionalLong.empty(), true)),
                        4);

        assertThat(held.healthy("/primary", Query.NONE)).isFalse();
        assertThat(DrainCheck.status(held, DRAIN, (_, primary) -> primary)).isEqualTo(502);
    }

    @Test
    void onlyANamedBalancerCanReportItsDrain() {
        List<Balancers.Check> checks = new ArrayList<>();
        for (String name : List.of("a", "", "a".repeat(1000))) {
            DrainCheck.status(
                    inTime,
                    Query.parse("drain=1s&drained=true&balancer=" + name),
                    (check, _) -> checks.add(check));
        }

        Balancers.Check nameless = new Balancers.Check("", Duration.ofSeconds(1), false);
        assertThat(checks)
                .containsExactly(
                        new Balancers.Check("a", Duration.ofSeconds(1), true), nameless, nameless);
    }

    @Test
    void aLongDrainIsRefused() {
        assertThatThrownBy(
                        () -> DrainCheck.status(inTime, Query.parse("drain=11s"), (_, _) -> true))
                .isInstanceOf(Refusal.class);
    }
}
