package io.kumki.ha;

import static io.kumki.ha.Situations.NOW;
import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.standby;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.Lineage;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.history.RemoteWatch;
import io.kumki.ha.lifecycle.Published;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.ClonePurpose;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Divergence;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.OperationOutcome;
import io.kumki.ha.model.Rejoin;
import io.kumki.ha.model.RemoteSeen;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.ha.model.TargetCheck;
import io.kumki.ha.model.Upstream;
import io.kumki.ha.slots.SlotPlan;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What is remembered, and what must be forgotten. */
@Timeout(10)
class MemoryUpdateTest {

    @Test
    void aShortOutageOfEtcdDoesNotRestartTheStartTimeout() {
        Situation s =
                Situations.leader()
                        .mute(LocalServer.Postmaster.STARTING)
                        .crashedFor(Duration.ofSeconds(100))
                        .silent()
                        .get();
        assertThat(MemoryUpdate.refresh(s).leader().crashedSinceNanos())
                .hasValue(Situations.NOW - Duration.ofSeconds(100).toNanos());
    }

    @Test
    void anErrorFromAServerThatIsBeingKilledIsNoRecovery() {
        Situations hung = leader().refuses().crashedFor(ofSeconds(6));
        assertThat(MemoryUpdate.refresh(hung.get()).leader().crashedSinceNanos()).isEmpty();

        Situation killed = hung.doing(new Operation.FenceStop()).get();
        assertThat(MemoryUpdate.refresh(killed).leader().crashedSinceNanos())
                .hasValue(NOW - ofSeconds(6).toNanos());
    }

    @Test
    void theWaitForAStreamBeginsWithTheNewUpstream() {
        Memory stalled = standby().stalledFor(ofSeconds(20)).get().memory();
        var follow =
                new Situation.Ongoing(
                        new Operation.Follow(StandbyTarget.NOBODY), NOW, Optional.empty());

        Memory after =
                AfterOperation.of(
                        stalled, follow, new OperationOutcome.Done(""), ofSeconds(30), NOW);

        assertThat(after.rejoin().stalledSinceNanos()).hasValue(NOW);
    }

    @Test
    void slotStampsOfAnEarlierLeadershipAreForgotten() {
        Situations given =
                standby().memory(m -> m.inSlots(it -> it.withSeenNanos(stamps("n3", 0))));
        assertThat(MemoryUpdate.refresh(given.get()).slots().seenNanos()).isEmpty();
    }

    @Test
    void aNewLeaderKeepsTheSlotsThatTheFormerRetained() {
        ClusterStatus status =
                new ClusterStatus(Optional.empty(), new TreeMap<>(), List.of("gone"));
        assertThat(SlotPlan.seen(leader().status(status).get()))
                .containsOnlyKeys("gone", "n1", "n2", "n3")
                .containsEntry("gone", NOW);
    }

    @Test
    void aSlotIsRetainedUpToTheTimeToLiveAndNotLonger() {
        long ttl = Duration.ofSeconds(1800).toNanos();
        assertThat(
                        SlotPlan.seen(
                                leader().memory(m ->
                                                m.inSlots(it ->
                                                        it.withSeenNanos(
                                                                stamps("gone", NOW - ttl))))
                                        .get()))
                .containsKey("gone");
        assertThat(
                        SlotPlan.seen(
                                leader().memory(m ->
                                                m.inSlots(it ->
                                                        it.withSeenNanos(
                                                                stamps("gone", NOW - ttl - 1))))
                                        .get()))
                .doesNotContainKey("gone");
    }

    @Test
    void aStreamingStandbyForgetsTheWayBackButNotThePauseBeforeTheNextTry() {
        Situations given =
                standby()
                        .rejoining(r -> r.withStart(3, OptionalLong.of(NOW + 5)))
                        .verdict(new Divergence.None(""));
        Rejoin rejoin = MemoryUpdate.refresh(given.get()).rejoin();
        assertThat(rejoin)
                .isEqualTo(
                        Rejoin.FRESH
                                .withRetryAtNanos(OptionalLong.of(NOW + 5))
                                .withTimelineSeen(2));
    }

    @Test
    void thePauseAfterFailedComparisonsEndsWithTheirLeader() {
        Situations failed =
                standby()
                        .followsAnother()
                        .verdict(new Divergence.Unknown("timed out"))
                        .rejoining(r -> r.withRetryAtNanos(OptionalLong.of(NOW + 5)));

        assertThat(MemoryUpdate.refresh(failed.get()).rejoin().retryAtNanos()).isPresent();
        assertThat(MemoryUpdate.refresh(failed.held("n3").get()).rejoin().retryAtNanos()).isEmpty();
    }

    @Test
    void itIsRememberedWhoseLogTheOwnOneIs() {
        assertThat(lineage(leader())).contains(new Lineage(new MemberName("n1"), 2));
        assertThat(lineage(standby())).contains(new Lineage(new MemberName("n1"), 2));
        assertThat(lineage(standby().followsAnother()))
                .as("what it streams isn't the leader's")
                .isEmpty();
        assertThat(lineage(standby().wrote("n3", 1)))
                .as("a newer timeline")
                .contains(new Lineage(new MemberName("n1"), 2));
        assertThat(lineage(standby().wrote("n3", 2)))
                .as("the number is another primary's, and nobody has compared")
                .contains(new Lineage(new MemberName("n3"), 2));
        assertThat(lineage(standby().wrote("n3", 2).verdict(new Divergence.None(""))))
                .contains(new Lineage(new MemberName("n1"), 2));
    }

    /** The server may still stream from a former leader, whose timeline has the same number. */
    @Test
    void aStreamProvesNothingWhileItsSettingsAreUnchecked() {
        Situation unchecked =
                standby()
                        .verdict(new Divergence.Diverged("", true))
                        .get()
                        .withTargetCheck(TargetCheck.UNCHECKED);

        Memory memory = MemoryUpdate.refresh(unchecked);

        assertThat(memory.history().lineage()).isEmpty();
        assertThat(memory.rejoin().verdict()).containsInstanceOf(Divergence.Diverged.class);
    }

    @Test
    void aCascadeHasTheLeadersWalOnlyWhileItsUpstreamStreams() {
        Situations cascade = standby().tagged(Map.of("replicatefrom", "n3"));
        assertThat(lineage(cascade)).contains(new Lineage(new MemberName("n1"), 2));

        assertThat(lineage(cascade.streams("n3", Optional.empty(), 2))).isEmpty();
    }

    /** The stream may still come from the former remote. */
    @Test
    void aRemoteIsNotProvenWhileTheSettingsAreUnchecked() {
        Situation proven =
                StandbyClusterRows.leads()
                        .memory(m ->
                                m.inHistory(it ->
                                        it.withRemoteSeen(
                                                Optional.of(new RemoteSeen(3, Situations.NOW)))))
                        .get();
        assertThat(RemoteWatch.refresh(proven)).isPresent();

        assertThat(RemoteWatch.refresh(proven.withTargetCheck(TargetCheck.UNCHECKED))).isEmpty();
    }

    /** Its settings name whom it followed before it was copied from the leader. */
    @Test
    void aLogThatWentOnWithAnotherMembersIsNobodyElses() {
        Answer.Standby fromN3 =
                new Answer.Standby(
                        Situations.INFO,
                        2,
                        new Lsn(1000),
                        new Lsn(1000),
                        Optional.empty(),
                        false,
                        Optional.of(
                                new LocalServer.Receiver("streaming", "n3", 5432, "", Lsn.ZERO)),
                        false,
                        false,
                        List.of(),
                        true);
        Situations silent = standby().silent().answers(fromN3);
        assertThat(lineage(silent.wrote("n1", 2))).contains(new Lineage(new MemberName("n2"), 2));
        assertThat(lineage(silent.wrote("n3", 2))).contains(new Lineage(new MemberName("n3"), 2));
        assertThat(lineage(silent.wrote("n1", 1)))
                .as("only one member ever began timeline 1")
                .contains(new Lineage(new MemberName("n1"), 1));
        assertThat(lineage(silent.wrote("n1", 2).tagged(Map.of("replicatefrom", "n3"))))
                .as("a cascade")
                .contains(new Lineage(new MemberName("n1"), 2));
    }

    private static Optional<Lineage> lineage(Situations given) {
        return MemoryUpdate.refresh(given.get()).history().lineage();
    }

    @Test
    void aStandbyThatReplaysFromAnArchiveIsNotStalled() {
        Situations given =
                standby()
                        .answers(Situations.standbyAnswer(900, false))
                        .stalledFor(ofSeconds(200))
                        .rejoining(r -> r.withReplayedLast(new Lsn(800)));
        Memory moved = MemoryUpdate.refresh(given.get());
        assertThat(moved.rejoin().stalledSinceNanos()).hasValue(NOW);

        Memory stands =
                MemoryUpdate.refresh(given.memory(_ -> moved).stalledFor(ofSeconds(9)).get());
        assertThat(stands.rejoin().stalledSinceNanos()).hasValue(NOW - ofSeconds(9).toNanos());
    }

    @Test
    void aStandbyInStartIsTimed() {
        Memory memory = MemoryUpdate.refresh(standby().mute(Postmaster.STARTING).get());
        assertThat(memory.rejoin().stalledSinceNanos()).hasValue(NOW);
    }

    @Test
    void aComparisonEndsIfTheServerWasAPrimarySince() {
        Divergence fits = new Divergence.None("a prefix");
        Situations promoted =
                standby().verdict(fits).stopped(LocalServer.ClusterState.IN_PRODUCTION, false);
        Situations stopped =
                standby().verdict(fits).stopped(LocalServer.ClusterState.IN_ARCHIVE_RECOVERY, true);

        assertThat(MemoryUpdate.refresh(promoted.get()).rejoin().verdict()).isEmpty();
        assertThat(MemoryUpdate.refresh(promoted.vacant().get()).rejoin().verdict()).isEmpty();
        assertThat(MemoryUpdate.refresh(stopped.get()).rejoin().verdict()).contains(fits);
    }

    @Test
    void aHandOverEndsWithTheKey() {
        Situations given =
                leader().steppingDown(Optional.of(ofSeconds(1)), Optional.empty()).held("n2");
        assertThat(MemoryUpdate.refresh(given.get()).leader().stepDown()).isEmpty();
        Situations silent =
                leader().steppingDown(Optional.of(ofSeconds(1)), Optional.empty()).silent();
        assertThat(MemoryUpdate.refresh(silent.get()).leader().stepDown()).isPresent();
    }

    @Test
    void aFailedFollowIsNotRepeatedAtOnce() {
        Situation.Ongoing follow =
                new Situation.Ongoing(
                        new Operation.Follow(StandbyTarget.NOBODY), NOW, Optional.empty());
        Memory memory =
                AfterOperation.of(
                        Memory.FRESH,
                        follow,
                        new OperationOutcome.Failed("disk full"),
                        ofSeconds(30),
                        NOW);
        assertThat(memory.rejoin().retryAtNanos()).hasValue(NOW + ofSeconds(1).toNanos());
    }

    /** Else a copy of another log with the same number would pass for the one before. */
    @Test
    void whoseLogItWouldBeIsForgottenWhenTheCopyFails() {
        Upstream leader =
                new Upstream(Optional.empty(), "127.0.0.1", 5432, "postgres", Optional.empty());
        Memory known =
                Memory.FRESH.inHistory(
                        it -> it.withLineage(Optional.of(new Lineage(new MemberName("n1"), 2))));
        for (Operation operation :
                List.of(
                        new Operation.Clone(
                                Optional.of(leader), Optional.empty(), false, ClonePurpose.FILL),
                        new Operation.Rewind(leader))) {
            Memory after =
                    AfterOperation.of(
                            known,
                            new Situation.Ongoing(operation, NOW, Optional.empty()),
                            new OperationOutcome.Failed("disk full"),
                            ofSeconds(30),
                            NOW);
            assertThat(after.history().lineage()).as(operation.title()).isEmpty();
        }
    }

    /** Its look at the logs may take half an hour: tried without end, the member never returns. */
    @Test
    void aRewindThatRanOutOfTimeGivesWayToACopyWhereThatIsAllowed() {
        Upstream leader =
                new Upstream(Optional.empty(), "127.0.0.1", 5432, "postgres", Optional.empty());
        Situations given =
                RulesTest.formerPrimary()
                        .verdict(new Divergence.Diverged("it has more"))
                        .rejoin(true, true, false);
        assertThat(Rules.decide(given.get()).rule()).isEqualTo("rejoin.rewinds");
        Memory after =
                AfterOperation.of(
                        given.get().memory(),
                        new Situation.Ongoing(new Operation.Rewind(leader), NOW, Optional.empty()),
                        new OperationOutcome.Failed("no end within 30 min"),
                        ofSeconds(30),
                        NOW);
        given.memory(_ -> after).at(after.rejoin().retryAtNanos().orElseThrow());
        assertThat(Rules.decide(given.copying("n2").get()).rule()).isEqualTo("rejoin.clones");
    }

    @Test
    void aComparisonThatKeepsFailingIsRepeatedLessAndLessOften() {
        Upstream leader =
                new Upstream(
                        Optional.of(new MemberName("n1")),
                        "127.0.0.1",
                        5432,
                        "postgres",
                        Optional.empty());
        Situation.Ongoing assess =
                new Situation.Ongoing(new Operation.Assess(leader, 2), NOW, Optional.empty());
        Memory memory = Memory.FRESH;
        for (int pause : List.of(1, 2, 4, 8, 16, 30, 30)) {
            memory =
                    AfterOperation.of(
                            memory,
                            assess,
                            new OperationOutcome.Failed("refused"),
                            ofSeconds(30),
                            NOW);
            assertThat(memory.rejoin().retryAtNanos()).hasValue(NOW + ofSeconds(pause).toNanos());
        }
        assertThat(memory.rejoin().verdict())
                .hasValue(new Divergence.Unknown("failed: refused", 7, false));
    }

    @Test
    void aScheduledSwitchoverWakesTheLeaderInTime() {
        Decision soon = Rules.decide(leader().request("n1", "", "2026-01-02T03:04:09Z").get());
        assertThat(soon.next()).isEqualTo(new Decision.Next.After(ofSeconds(4)));
        Decision later = Rules.decide(leader().request("n1", "", "2026-01-02T03:04:15Z").get());
        assertThat(later.next()).isEqualTo(new Decision.Next.LoopWait());
    }

    @Test
    void aQuietTurnOfAPublishedMemberWritesNothing() {
        Situation s = standby().leaseLeft(ofSeconds(20)).get();
        var own = Published.member(s, Optional.empty());
        Situation published = standby().leaseLeft(ofSeconds(20)).change("n2", _ -> own).get();
        List<Action> actions = Upkeep.plan(published, Optional.empty()).actions();
        assertThat(actions).noneMatch(Action.PublishMember.class::isInstance);
    }

    private static SortedMap<String, Long> stamps(String name, long nanos) {
        TreeMap<String, Long> stamps = new TreeMap<>();
        stamps.put(name, nanos);
        return stamps;
    }

    /** A major upgrade begins with timeline 1 again. */
    @Test
    void aPromotionNeedsItsCheckpointEvenIfTheTimelinesNumberWasUsedBefore() {
        Memory after =
                AfterOperation.of(
                        Memory.FRESH.inLeader(it -> it.withCheckpointedTimeline(2)),
                        new Situation.Ongoing(new Operation.Promote(), NOW, Optional.empty()),
                        new OperationOutcome.Done(""),
                        ofSeconds(30),
                        NOW);

        assertThat(after.leader().checkpointedTimeline()).isZero();
    }
}
