package io.kumki.ha.fencing;

import static io.kumki.ha.Situations.NOW;
import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.standby;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import io.kumki.dcs.cluster.FastFailover;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.ha.Rules;
import io.kumki.ha.Situations;
import io.kumki.ha.Upkeep;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.ShortLease;
import io.kumki.ha.model.ShortLease.Beats;
import io.kumki.ha.model.ShortLease.State;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class ShortLeaseRulesTest {

    private static final long REVISION = FastFailover.revision(primary().get().cluster());

    @Test
    void theGuardAsksAsManyStandbysAsEveryElectionMustMeet() {
        Beats one = ShortLeaseRules.beats(primary().get()).orElseThrow();
        assertThat(one.revision()).isEqualTo(REVISION);
        assertThat(one.grantors())
                .extracting(member -> member.name().value())
                .containsExactly("n2");

        assertThat(ShortLeaseRules.beats(primary().sync(0, "n1", "n2", "n3").get()))
                .map(Beats::needed)
                .contains(2);
        assertThat(ShortLeaseRules.beats(primary().sync(1, "n1", "n2", "n3").get()))
                .map(Beats::needed)
                .contains(1);
    }

    static Stream<Arguments> withoutProof() {
        return Stream.of(
                argumentSet("etcd is silent", primary().silent()),
                argumentSet("the key is free", primary().vacant()),
                argumentSet("another member has it", primary().held("n2")),
                argumentSet("it hangs on another lease", primary().noLease()));
    }

    @ParameterizedTest
    @MethodSource("withoutProof")
    void aPrimaryStaysBoundUntilItHasTheLeaderKey(Situations given) {
        Situation s = given.guard(it -> it.withBound(REVISION).withState(State.HELD)).get();

        assertThat(ShortLeaseRules.beats(s)).isEmpty();
        assertThat(ShortLeaseRules.escape(s)).isEmpty();
    }

    @Test
    void aStoppedServerWithoutTheKeyIsReleased() {
        Situation s = primary().held("n2").stopped(ClusterState.IN_PRODUCTION, false).get();

        assertThat(ShortLeaseRules.beats(s)).contains(Beats.NONE);
    }

    static Stream<Arguments> escapes() {
        return Stream.of(
                argumentSet("all is well", bound(), false),
                argumentSet("grants are late", bound().guard(it -> it.withState(State.LATE)), true),
                argumentSet(
                        "the server is held", bound().guard(it -> it.withState(State.HELD)), true),
                argumentSet(
                        "a standby refuses", primary().guard(it -> it.withState(State.LATE)), true),
                argumentSet(
                        "the revision is new already",
                        primary().guard(it -> it.withBound(REVISION - 1).withState(State.HELD)),
                        false),
                argumentSet(
                        "a standby has lost its guard",
                        bound().change("n2", Situations::withoutGuardKey),
                        true),
                argumentSet(
                        "the guard is new", primary().guard(it -> it.withClosed(REVISION)), true));
    }

    @ParameterizedTest
    @MethodSource("escapes")
    void theLeaderRewritesTheSyncKeyToEndItsPromise(Situations given, boolean due) {
        Situation s = given.get();
        Action unchanged =
                new Action.WriteSync(s.cluster().sync(), s.cluster().sync().modRevision());

        assertThat(Upkeep.plan(s, Optional.empty()).actions().contains(unchanged)).isEqualTo(due);
    }

    @Test
    void beatsContinueUntilTheEscapeHasSucceeded() {
        assertThat(ShortLeaseRules.beats(bound().paused().get()).orElseThrow().grantors())
                .hasSize(1);
        assertThat(ShortLeaseRules.beats(primary().paused().get()).orElseThrow().grantors())
                .isEmpty();
    }

    @Test
    void aHeldServerIsKilledInsteadOfStopped() {
        Situation s =
                primary()
                        .silent()
                        .refuses()
                        .leaseLeft(Duration.ofSeconds(4))
                        .guard(it -> it.withState(State.HELD))
                        .get();

        assertThat(Rules.decide(s).actions()).containsExactly(new Action.Fence());
    }

    @Test
    void onlyAStopThatHasEndedTheSessionsIsSparedTheHold() {
        Operation stop = new Operation.StopInTime(Duration.ofSeconds(2));

        assertThat(
                        ShortLeaseRules.waivedUntil(
                                primary().doing(stop).mute(Postmaster.STOPPING).get()))
                .hasValue(NOW + Duration.ofSeconds(20).toNanos());
        assertThat(ShortLeaseRules.waivedUntil(primary().doing(stop).get())).isEmpty();
        assertThat(ShortLeaseRules.waivedUntil(primary().mute(Postmaster.STOPPING).get()))
                .isEmpty();
    }

    @Test
    void promisesAfterARefusedEscapeOutlastARenewalButNotTheRevision() {
        Situation asked = bound().get();
        Situation.Lease renewed = asked.lease();
        Situation.Lease kept =
                new Situation.Lease(
                        renewed.leaseId(),
                        renewed.sentNanos(),
                        renewed.leaderUntilNanos(),
                        renewed.provenNanos(),
                        renewed.resetAtNanos(),
                        OptionalLong.of(NOW + 7));
        Memory first = ShortLeaseRules.afterRefusedWrite(asked.withLease(kept));
        Memory memory = ShortLeaseRules.afterRefusedWrite(asked.withMemory(first));

        assertThat(ShortLeaseRules.waivedUntil(asked.withMemory(memory))).hasValue(NOW + 7);
        assertThat(ShortLeaseRules.waivedUntil(bound().silent().get().withMemory(memory)))
                .hasValue(NOW + 7);
        SyncState sync = asked.cluster().sync();
        Situation escaped =
                asked.withMemory(memory)
                        .withCluster(
                                asked.cluster()
                                        .withSync(
                                                new SyncState(
                                                        sync.leader(),
                                                        0,
                                                        sync.standbys(),
                                                        REVISION + 1)));
        assertThat(ShortLeaseRules.waivedUntil(escaped)).isEmpty();
    }

    @Test
    void aNewGuardAndARestoredEtcdCloseThePresentRevision() {
        Action present = new Action.EndGrants(standby().get().cluster().revision());

        assertThat(
                        ShortLeaseRules.firstClosing(
                                standby().guard(it -> it.withClosed(ShortLease.NEW)).get()))
                .contains(present);
        assertThat(
                        ShortLeaseRules.firstClosing(
                                standby().guard(it -> it.withClosed(1_000_000)).get()))
                .contains(present);
        assertThat(ShortLeaseRules.firstClosing(standby().guard(it -> it.withClosed(5)).get()))
                .isEmpty();
    }

    @Test
    void theLeaderNamesTheStandbysThatDoNotAnswer() {
        Situation s =
                primary().guard(it -> it.withMissingKeys(Set.of(Situations.guardKey("n2")))).get();

        assertThat(ShortLeaseRules.status(s, Optional.empty()).orElseThrow().unanswered())
                .containsExactly(new MemberName("n2"));
    }

    private static Situations bound() {
        return primary().guard(it -> it.withBound(REVISION));
    }

    private static Situations primary() {
        return leader().fastFailover().set("synchronous_mode", true).sync(0, "n1", "n2");
    }
}
