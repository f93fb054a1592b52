package io.kumki.ha.keys;

import static io.kumki.ha.Situations.leader;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.Volumes;
import io.kumki.ha.Situations;
import io.kumki.ha.Upkeep;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.ServerInfo;
import io.kumki.ha.model.LocalServer.SyncSetting;
import io.kumki.ha.model.LocalServer.SyncSetting.Checkpointer;
import io.kumki.ha.model.Situation;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class ConfigUpgradeTest {

    private static final Volumes OF_KUMKI =
            new Volumes(Optional.of(new Volumes.Volume(1, 2)), Optional.empty());

    @Test
    void theLeaderWritesTheAbsentModesAndKeepsAllElse() {
        assertThat(changes(cluster(Map.of("ttl", 30, "unknown", "kept")).get()))
                .singleElement()
                .satisfies(change -> {
                    assertThat(change.values())
                            .containsEntry("ttl", 30)
                            .containsEntry("unknown", "kept")
                            .containsEntry("synchronous_mode", true)
                            .containsEntry("failsafe_mode", true)
                            .hasSize(4);
                    assertThat(change.revision()).isEqualTo(9);
                });
    }

    static Stream<Arguments> unchanged() {
        Map<String, Object> none = Map.of("ttl", 30);
        Map<String, Object> failsafe = Map.of("failsafe_mode", true);
        Map<String, Object> ownNames =
                Map.of(
                        "failsafe_mode",
                        true,
                        "postgresql",
                        Map.of("parameters", Map.of("synchronous_standby_names", "a")));
        Situation usual = cluster(none).get();
        return Stream.of(
                argumentSet(
                        "the user's choices",
                        cluster(Map.of("synchronous_mode", false, "failsafe_mode", false)).get()),
                argumentSet(
                        "a member runs Patroni",
                        cluster(none).change("n3", it -> it.withVolumes(Volumes.UNKNOWN)).get()),
                argumentSet("the user names standbys in etcd", cluster(ownNames).get()),
                argumentSet("or in a file", cluster(failsafe).answers(waitingFor("a")).get()),
                argumentSet("maintenance mode", cluster(none).paused().get()),
                argumentSet("a single server", usual.withSelf(usual.self().withStandalone(true))),
                argumentSet(
                        "the stored configuration is too large",
                        cluster(none)
                                .stored(
                                        new DynamicConfig(
                                                none,
                                                9,
                                                Optional.of(
                                                        new DynamicConfig.TooLarge(
                                                                "size", true, false))))
                                .get()));
    }

    @ParameterizedTest
    @MethodSource("unchanged")
    void itLeavesTheseAlone(Situation s) {
        assertThat(changes(s)).isEmpty();
    }

    @Test
    void aConfigurationThatWasReplacedWithoutTheKeyKeepsItsSynchronousStandby() {
        Situation s =
                cluster(Map.of("ttl", 30)).sync(0, "n1", "n2").answers(waitingFor("n2")).get();

        assertThat(changes(s)).hasSize(1);
        assertThat(Upkeep.plan(s, Optional.empty()).actions())
                .noneMatch(Action.DeleteSync.class::isInstance)
                .noneMatch(Action.SetSyncNames.class::isInstance);
    }

    @Test
    void anAsynchronousClusterGetsFailsafeModeToo() {
        assertThat(changes(cluster(Map.of("synchronous_mode", false)).get()))
                .extracting(Action.ChangeConfig::values)
                .containsExactly(Map.of("synchronous_mode", false, "failsafe_mode", true));
    }

    @Test
    void aStoredEditionIsRemoved() {
        Map<String, Object> stored =
                Map.of("synchronous_mode", false, "failsafe_mode", false, "edition", "0.6");

        assertThat(changes(cluster(stored).get()))
                .extracting(Action.ChangeConfig::values)
                .containsExactly(Map.of("synchronous_mode", false, "failsafe_mode", false));
    }

    private static Situations cluster(Map<String, Object> config) {
        return leader().stored(new DynamicConfig(config, 9))
                .change("n2", it -> it.withVolumes(OF_KUMKI))
                .change("n3", it -> it.withVolumes(OF_KUMKI));
    }

    private static Answer.Primary waitingFor(String names) {
        ServerInfo usual = Situations.INFO;
        return new Answer.Primary(
                new ServerInfo(
                        usual.postmasterStartTime(),
                        usual.version(),
                        List.of(),
                        new SyncSetting(names, Checkpointer.HAS_READ),
                        "",
                        Optional.empty()),
                2,
                Situations.POSITION,
                List.of());
    }

    private static List<Action.ChangeConfig> changes(Situation s) {
        return Upkeep.plan(s, Optional.empty()).actions().stream()
                .filter(Action.ChangeConfig.class::isInstance)
                .map(Action.ChangeConfig.class::cast)
                .toList();
    }
}
