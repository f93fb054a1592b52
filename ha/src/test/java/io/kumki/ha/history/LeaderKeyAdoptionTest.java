package io.kumki.ha.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.Situations;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.Sender;
import io.kumki.ha.model.LocalServer.ServerInfo;
import io.kumki.ha.model.LocalServer.SyncSetting;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** This member is n1, which the leader key names on a lease that this machine hasn't had. */
class LeaderKeyAdoptionTest {

    static Stream<Arguments> rows() {
        return Stream.of(
                argumentSet("a standby streams from here", primary("n2", "streaming"), true),
                argumentSet(
                        "it does so in maintenance mode",
                        primary("n2", "streaming").paused(),
                        true),
                argumentSet("it catches up", primary("n2", "catchup").paused(), true),
                argumentSet("no standby does", primary("n2", "startup"), false),
                argumentSet("a copy of itself does", primary("n1", "streaming"), false),
                argumentSet("a voter does", primary("voting/n2", "streaming"), false),
                argumentSet("a stranger does", primary("pg_receivewal", "streaming"), false),
                argumentSet(
                        "the standbys are down for maintenance",
                        alone(primary("", "")).paused(),
                        true),
                argumentSet(
                        "in maintenance mode a standby streams, but not from here",
                        primary("", "").paused(),
                        false),
                argumentSet("a standby", Situations.standby().named("n1").paused(), false),
                argumentSet(
                        "the leader of a standby cluster",
                        Situations.standby()
                                .named("n1")
                                .set("standby_cluster", Map.of("host", "remote"))
                                .paused(),
                        true),
                argumentSet(
                        "a stopped server",
                        Situations.leader()
                                .stopped(LocalServer.ClusterState.IN_PRODUCTION, false)
                                .paused(),
                        false));
    }

    @ParameterizedTest
    @MethodSource("rows")
    void theServerThatTheStandbysKnowIsTheLeaders(Situations situation, boolean ours) {
        assertThat(LeaderKeyAdoption.isOurs(situation.get())).isEqualTo(ours);
    }

    private static Situations primary(String standby, String state) {
        Sender sender =
                new Sender(
                        "replicator",
                        standby,
                        Optional.empty(),
                        state,
                        "async",
                        0,
                        Lsn.ZERO,
                        Lsn.ZERO,
                        Lsn.ZERO,
                        "");
        ServerInfo info =
                new ServerInfo(
                        "2026-01-01 00:00:00.000000+00:00",
                        150_000,
                        standby.isEmpty() ? List.of() : List.of(sender),
                        SyncSetting.NONE,
                        "",
                        Optional.empty());
        return Situations.leader().answers(new Answer.Primary(info, 2, new Lsn(1000), List.of()));
    }

    private static Situations alone(Situations situation) {
        return situation.without("n2").without("n3");
    }
}
