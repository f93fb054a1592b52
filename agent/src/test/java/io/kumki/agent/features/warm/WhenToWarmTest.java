package io.kumki.agent.features.warm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import io.kumki.ha.Situations;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class WhenToWarmTest {

    private static Situations asynchronous() {
        return Situations.standby().set("synchronous_mode", false);
    }

    private static Situations synchronous(String standby) {
        return Situations.standby().set("synchronous_mode", true).sync(0, "n1", standby);
    }

    static Stream<Arguments> members() {
        return Stream.of(
                argumentSet("the synchronous standby", synchronous("n2"), true),
                argumentSet("another standby", synchronous("n3"), false),
                argumentSet("any standby of an asynchronous cluster", asynchronous(), true),
                argumentSet("turned off", asynchronous().set("prewarm", false), false),
                argumentSet("nofailover", asynchronous().tagged(Map.of("nofailover", true)), false),
                argumentSet("delayed", asynchronous().answers(Situations.delayedAnswer()), false),
                argumentSet("in maintenance mode", asynchronous().paused(), false),
                argumentSet("without a leader", asynchronous().vacant(), false),
                argumentSet("the leader", Situations.leader(), false));
    }

    @ParameterizedTest
    @MethodSource("members")
    void onlyALikelySuccessorIsKeptWarm(Situations member, boolean warms) {
        assertThat(Prewarm.source(member.get()).isPresent()).isEqualTo(warms);
    }

    @Test
    void theCatchUpBeginsFiveMinutesAfterThePromotionAndNotInMaintenanceMode() {
        AutovacuumCatchUp catchUp =
                new AutovacuumCatchUp(() -> {
                    throw new AssertionError("no pass is started");
                });

        assertThat(catchUp.isDue(at(Situations.standby(), 0))).isFalse();
        assertThat(catchUp.isDue(at(Situations.leader(), 10))).isFalse();
        assertThat(catchUp.isDue(at(Situations.leader(), 14))).isFalse();
        assertThat(catchUp.isDue(at(Situations.leader().paused(), 15))).isFalse();
        assertThat(catchUp.isDue(at(Situations.leader(), 15))).isTrue();
    }

    private static Situation at(Situations member, int minute) {
        return member.at(Duration.ofMinutes(minute).toNanos()).get();
    }
}
