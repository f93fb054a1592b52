package io.kumki.ha.fencing;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.MemoryUpdate;
import io.kumki.ha.Rules;
import io.kumki.ha.Situations;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How a primary without etcd asks the members, and what that means for elections. */
@Timeout(10)
class FailsafeRulesTest {

    /** A slow network must not end what a slow store didn't; the lease ends it all the same. */
    @ParameterizedTest
    @CsvSource({"3, 20000, 2000", "10, 20000, 5000", "14, 20000, 7000", "10, 6000, 1000"})
    void membersHaveTimeToAnswerAsTheNetworkNeedsIt(
            int retryTimeout, long leaseLeftMs, long limitMs) {
        assertThat(
                        limit(
                                primary()
                                        .set("retry_timeout", retryTimeout)
                                        .leaseLeft(ofMillis(leaseLeftMs))))
                .isEqualTo(ofMillis(limitMs));
    }

    /** It agreed to another leader before it was elected: that binds it to nothing by now. */
    @Test
    void aNewPrimaryAsksAfreshAndStepsDownForNothingThatItPromisedBefore() {
        Situations s = primary().memory(_ -> Memory.FRESH);
        assertThat(limit(s)).isPositive();
        assertThat(Rules.decide(s.leaseLeft(ofSeconds(25)).get()).rule())
                .isEqualTo("failsafe.goes-on");
    }

    @Test
    void aMemberIsAskedBeforeTheKeyListsIt() {
        assertThat(
                        Rules.decide(primary().failsafe("n1", "n2").leaseLeft(ofSeconds(20)).get())
                                .reason())
                .contains("each of n2, n3 must confirm");
    }

    @Test
    void aSynchronousStandbyStaysListedWhileItIsAbsent() {
        Situations s = primary().without("n2").without("n3").sync(0, "n1", "n2");

        assertThat(FailsafeRules.members(s.get()).keySet())
                .map(MemberName::value)
                .containsExactly("n1", "n2");
    }

    @Test
    void aNewAgentWaitsUntilTheLeaderHasReadItsStart() {
        Situations s = newStandby().change("n1", it -> Situations.withSeenRevision(it, 49));
        assertThat(FailsafeRules.barsLeadership(observed(s)))
                .map(Decision::rule)
                .contains("election.may-have-promised");

        Memory after = observed(s.change("n1", it -> Situations.withSeenRevision(it, 50))).memory();
        assertThat(
                        FailsafeRules.barsLeadership(
                                observed(s.memory(_ -> after).vacant().without("n1"))))
                .isEmpty();
    }

    @Test
    void onlyTheLeaderPublishesTheStartsOfOthers() {
        Situations s = newStandby().change("n3", it -> Situations.withSeenRevision(it, 60));

        assertThat(FailsafeRules.seenRevision(s.get())).isEqualTo(50);
        assertThat(FailsafeRules.seenRevision(s.held("n2").get())).isEqualTo(60);
    }

    @Test
    void afterAPowerCutOnlyTheLastLeaderMustAnswer() {
        Situations s = newStandby().vacant().sync(0, "n1", "n2");
        assertThat(FailsafeRules.barsLeadership(s.get())).isPresent();

        assertThat(FailsafeRules.barsLeadership(s.heard("n1", Situations.peer(1000)).get()))
                .isEmpty();
    }

    private static Situation observed(Situations given) {
        return given.get().withMemory(MemoryUpdate.refresh(given.get()));
    }

    private static Situations newStandby() {
        return Situations.standby()
                .set("failsafe_mode", true)
                .failsafe("n1", "n2", "n3")
                .heardNobody()
                .memory(m ->
                        m.inLifecycle(it ->
                                it.withFirstRevision(50)
                                        .withBegunNanos(OptionalLong.of(Situations.NOW))));
    }

    private static Situations primary() {
        return Situations.leader().silent().set("failsafe_mode", true).failsafe("n1", "n2", "n3");
    }

    private static Duration limit(Situations s) {
        return Rules.decide(s.get()).actions().stream()
                .filter(Action.AskFailsafe.class::isInstance)
                .map(Action.AskFailsafe.class::cast)
                .findFirst()
                .orElseThrow()
                .limit();
    }
}
