package io.kumki.ha.lifecycle;

import static io.kumki.ha.Situations.standby;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.Rules;
import io.kumki.ha.RulesTest;
import io.kumki.ha.Situations;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Divergence;
import io.kumki.ha.model.Operation;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** When a new base backup may remove the old data before it has the new. */
class ReinitializeRulesTest {

    private static Situations requested() {
        return standby().command(RulesTest.reinit(false));
    }

    private static boolean mayRemoveFirst(Situations given) {
        Action.Start start = (Action.Start) Rules.decide(given.get()).actions().getFirst();
        return ((Operation.Clone) start.operation()).purpose().oldMayGoFirst();
    }

    @Test
    void theCopyIsPublishedBeforeItBegins() {
        Decision first = Rules.decide(requested().get());
        assertThat(first.actions()).isEmpty();
        assertThat(Published.state(requested().get().withMemory(first.memory())))
                .hasToString("creating replica");
        Decision withdrawn = Rules.decide(standby().get().withMemory(first.memory()));
        assertThat(Published.state(standby().get().withMemory(withdrawn.memory())))
                .hasToString("running");
    }

    private static Situations diverged() {
        return standby()
                .answers(Situations.standbyAnswer(1000, false))
                .stalledFor(ofSeconds(76))
                .verdict(new Divergence.Diverged("other content", true))
                .rejoin(true, false, true);
    }

    @Test
    void anAutomaticCopyIsPublishedBeforeItBegins() {
        Decision first = Rules.decide(diverged().get());

        assertThat(first.actions()).isEmpty();
        assertThat(Published.state(diverged().get().withMemory(first.memory())))
                .hasToString("creating replica");
    }

    @Test
    void anAutomaticCopyRemovesDataOnlyIfItIsPublishedAndAnotherStandbyStreams() {
        OptionalLong since = OptionalLong.of(Situations.NOW - ofSeconds(5).toNanos());

        assertThat(mayRemoveFirst(diverged().copying("n2"))).isTrue();
        assertThat(mayRemoveFirst(diverged().copying("n2").copying("n3"))).isFalse();
        assertThat(
                        mayRemoveFirst(
                                diverged()
                                        .memory(m ->
                                                m.inStandby(
                                                        it -> it.withAnnouncedSinceNanos(since)))))
                .isFalse();
    }

    @Test
    void oneStandbyAloneMayRemoveItsData() {
        assertThat(mayRemoveFirst(requested().copying("n2"))).isTrue();
        assertThat(mayRemoveFirst(requested().copying("n2").without("n3"))).isTrue();
    }

    @Test
    void theLastStandbyWithDataKeepsIt() {
        assertThat(mayRemoveFirst(requested().copying("n2").copying("n3"))).isFalse();
        assertThat(
                        mayRemoveFirst(
                                requested().copying("n2").member("n3", "uninitialized", Tags.NONE)))
                .isFalse();
    }

    @Test
    void twoMayRemoveTheirDataWhileAThirdStreams() {
        assertThat(
                        mayRemoveFirst(
                                requested()
                                        .copying("n2")
                                        .copying("n3")
                                        .member("n4", "replica", Tags.NONE)))
                .isTrue();
    }

    @Test
    void aMemberThatCannotPublishItsCopyKeepsItsData() {
        OptionalLong since = OptionalLong.of(Situations.NOW - ofSeconds(5).toNanos());
        assertThat(
                        mayRemoveFirst(
                                requested()
                                        .memory(m ->
                                                m.inStandby(
                                                        it -> it.withAnnouncedSinceNanos(since)))))
                .isFalse();
    }
}
