package io.kumki.ha;

import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.peer;
import static io.kumki.ha.Situations.standby;
import static io.kumki.ha.Situations.standbyAnswer;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import io.kumki.dcs.cluster.Lineage;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ScheduledRestart.Conditions;
import io.kumki.dcs.cluster.Tags;
import io.kumki.dcs.cluster.TimelineHistory;
import io.kumki.dcs.cluster.WaitLimit;
import io.kumki.ha.election.ElectionRows;
import io.kumki.ha.election.RollbackRows;
import io.kumki.ha.election.VoteRows;
import io.kumki.ha.election.WalFetchRows;
import io.kumki.ha.fencing.FencingRows;
import io.kumki.ha.fencing.LeaseGapRows;
import io.kumki.ha.history.EarlierCopyRows;
import io.kumki.ha.history.TimelineRows;
import io.kumki.ha.leader.CutOffRows;
import io.kumki.ha.leader.DownLeaderRows;
import io.kumki.ha.leader.LeaderRows;
import io.kumki.ha.leader.SlowRecoveryRows;
import io.kumki.ha.leader.StalledLeaderRows;
import io.kumki.ha.leader.SwitchoverWaitRows;
import io.kumki.ha.lifecycle.BootstrapRows;
import io.kumki.ha.lifecycle.OperatorRows;
import io.kumki.ha.lifecycle.OrdinaryDayRows;
import io.kumki.ha.lifecycle.RecoveryRows;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Divergence;
import io.kumki.ha.model.LifecycleMemory.BootstrapStage;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.LocalServer.DataDirectory;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.OperatorCommand;
import io.kumki.ha.model.Rejoin;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.ha.model.Upstream;
import io.kumki.ha.standby.AfterFailoverRows;
import io.kumki.ha.standby.FastFailoverRows;
import io.kumki.ha.standby.FollowerRows;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** The policy as tables: a situation, and the rule that must decide it. */
@Timeout(10)
public class RulesTest {

    public static final DataDirectory EMPTY = new DataDirectory.Empty();
    public static final Divergence FITS = new Divergence.None("its log is a prefix");
    public static final Divergence STRANDED = new Divergence.Stranded("its log is gone");
    public static final Divergence DIVERGED = new Divergence.Diverged("the local WAL has diverged");
    public static final Operation ASSESS =
            new Operation.Assess(
                    new Upstream(Optional.empty(), "n1", 5432, "postgres", Optional.empty()), 2);
    public static final OperatorCommand END = new OperatorCommand.Shutdown();
    public static final OperatorCommand RESTART = new OperatorCommand.RestartNow(Conditions.NONE);

    public static final Answer.Primary PRIMARY =
            new Answer.Primary(Situations.INFO, 2, Situations.POSITION, List.of());
    public static final Answer.Standby STALLED = standbyAnswer(1000, false);
    public static final Rejoin.VerdictLeader ON_NEXT =
            new Rejoin.VerdictLeader(Optional.of(new MemberName("n1")), 3);

    @ParameterizedTest
    @MethodSource("all")
    void decides(Situations given, String rule) {
        Decision decision = Rules.decide(given.get());
        assertThat(decision.rule()).as(decision.reason()).isEqualTo(rule);
    }

    @Test
    void onlyStatesThatDoNotEndByThemselvesNeedAnOperator() {
        assertThat(
                        decisions()
                                .filter(decision ->
                                        decision.severity() == Decision.Severity.NEEDS_OPERATOR)
                                .map(Decision::rule))
                .containsOnly(
                        "data.earlier-copy",
                        "data.half-rewound",
                        "election.cancels-switchover",
                        "election.damaged-wal",
                        "election.foreign-timeline",
                        "election.unpublished-timeline",
                        "election.needs-person",
                        "follower.reads-foreign-timeline",
                        "leader.needs-person",
                        "pause.crash-cancels-switchover",
                        "recovery.crash-loop-everywhere-stays-down",
                        "recovery.storage-stays-down");
    }

    @Test
    void anEndingAgentPublishesTheLaterCheckpointIfItsServerRanAgain() {
        Situations ranAgain =
                leader().stopped(ClusterState.SHUT_DOWN, false)
                        .steppingDown(new Lsn(900), Optional.of(Duration.ZERO), Optional.empty())
                        .command(END);

        assertThat(Rules.decide(ranAgain.get()).actions())
                .containsExactly(new Action.ReleaseLeadership(Optional.of(Situations.POSITION)));
    }

    @Test
    void aLeaderStoppedByHandPublishesItsLastRecordForAPendingSwitchover() {
        Situations stopped =
                leader().paused().stopped(ClusterState.SHUT_DOWN, false).request("n1", "n2", "");

        assertThat(Rules.decide(stopped.get()).actions())
                .containsExactly(new Action.ReleaseLeadership(Optional.of(Situations.POSITION)));
    }

    @Test
    void aRemedyNamesTheClusterAndTheMember() {
        assertThat(
                        decisions()
                                .map(Decision::reason)
                                .filter(reason -> reason.matches(".*kumkictl (reinit|restart).*")))
                .isNotEmpty()
                .allMatch(reason ->
                        reason.matches(".*kumkictl (reinit|restart) shop (n[12]|MEMBER).*"));
    }

    @Test
    void onlyALoneMemberWithoutDataSuggestsRemovingTheCluster() {
        assertThat(Rules.decide(race().without(EMPTY).get()).reason()).doesNotContain("remove");
        assertThat(Rules.decide(race().without(EMPTY).without("n1").without("n3").get()).reason())
                .contains("kumkictl remove shop");
    }

    private static Stream<Decision> decisions() {
        return all().map(row ->
                Rules.decide(Objects.requireNonNull((Situations) row.get()[0]).get()));
    }

    static Stream<Arguments> all() {
        return Stream.of(
                        FencingRows.all(),
                        BootstrapRows.all(),
                        OperatorRows.all(),
                        RecoveryRows.all(),
                        SlowRecoveryRows.all(),
                        LeaderRows.all(),
                        CutOffRows.all(),
                        SwitchoverWaitRows.all(),
                        DownLeaderRows.all(),
                        EarlierCopyRows.all(),
                        LastingRows.all(),
                        FollowerRows.all(),
                        AfterFailoverRows.all(),
                        FastFailoverRows.all(),
                        ElectionRows.all(),
                        VoteRows.all(),
                        WalFetchRows.all(),
                        StalledLeaderRows.all(),
                        PauseRows.all(),
                        RollbackRows.all(),
                        LeaseGapRows.all(),
                        OrdinaryDayRows.all(),
                        TimelineRows.all(),
                        StandbyClusterRows.all())
                .flatMap(rows -> rows);
    }

    public static Arguments row(String name, Situations given, String rule) {
        return argumentSet(name, given, rule);
    }

    public static OperatorCommand restart(String version) {
        return new OperatorCommand.RestartNow(
                new Conditions(
                        Optional.empty(),
                        Optional.of(version),
                        OptionalInt.empty(),
                        false,
                        WaitLimit.DEFAULT));
    }

    public static OperatorCommand restartOf(String role) {
        return new OperatorCommand.RestartNow(
                new Conditions(
                        Optional.of(role),
                        Optional.empty(),
                        OptionalInt.empty(),
                        false,
                        WaitLimit.DEFAULT));
    }

    public static OperatorCommand reinit(boolean force) {
        return new OperatorCommand.Reinitialize(force, false);
    }

    public static Situations formerPrimary() {
        return standby().stopped(ClusterState.SHUT_DOWN, false);
    }

    public static Situations stoppedStandby() {
        return standby().stopped(ClusterState.SHUT_DOWN_IN_RECOVERY, true);
    }

    public static Situations stoppedLeader() {
        return leader().stopped(ClusterState.IN_PRODUCTION, false);
    }

    public static Situations asked() {
        return leader().request("n1", "", "").heard("n2", peer(1000)).heard("n3", peer(1000));
    }

    public static Situations race() {
        return standby().vacant();
    }

    @ParameterizedTest
    @CsvSource({"true, ASKED_FOR", "false, FATAL"})
    void anAgentThatWasAskedToEndMakesNoFailureOfItsUnfinishedCluster(
            boolean asked, Action.ExitKind kind) {
        Situations discarded =
                race().without(EMPTY).stage(new BootstrapStage.Discarded("it was broken off"));

        Decision decision = Rules.decide((asked ? discarded.command(END) : discarded).get());

        assertThat(decision.actions())
                .contains(new Action.CancelBootstrap())
                .last()
                .isInstanceOfSatisfying(
                        Action.Exit.class, exit -> assertThat(exit.kind()).isEqualTo(kind));
    }

    public static Situations synchronous(String leader, String standby) {
        return standby().set("synchronous_mode", true).sync(0, leader, standby);
    }

    /** The stop for a hand-over was ended by its limit. */
    public static Situations cutShort(int syncQuorum, String leader, String... standbys) {
        return stoppedLeader()
                .stopped(ClusterState.IN_PRODUCTION, false)
                .request("n1", "", "")
                .steppingDown(Optional.empty(), Optional.empty())
                .set("synchronous_mode", true)
                .sync(syncQuorum, leader, standbys);
    }

    @ParameterizedTest
    @CsvSource({"300, 0, PT5M", "0, 0, PT10S", "300, 7, PT7S", "0, 7, PT7S"})
    void aRestartsStartHasTheLimitAskedFor(int usual, int asked, String limit) {
        OptionalInt timeout = asked == 0 ? OptionalInt.empty() : OptionalInt.of(asked);
        OperatorCommand restart =
                new OperatorCommand.RestartNow(
                        new Conditions(
                                Optional.empty(),
                                Optional.empty(),
                                timeout,
                                false,
                                WaitLimit.DEFAULT));

        Decision decision =
                Rules.decide(leader().set("primary_start_timeout", usual).command(restart).get());

        assertThat(decision.actions())
                .containsExactly(new Action.Start(new Operation.Restart(Duration.parse(limit))));
    }

    @ParameterizedTest
    @CsvSource({"false, 30, ''", "true, 0, ''", "true, 30, PT30S", "quorum, 7, PT7S"})
    void aStopHasALimitOnlyWhereStandbysConfirm(String mode, int seconds, String limit) {
        Optional<Duration> expected =
                limit.isEmpty() ? Optional.empty() : Optional.of(Duration.parse(limit));
        UnaryOperator<Situations> settings =
                s -> s.set("synchronous_mode", mode).set("primary_stop_timeout", seconds);
        Action.Start stop = new Action.Start(new Operation.StepDown(expected));

        assertThat(Rules.decide(settings.apply(asked()).get()).actions()).contains(stop);
        assertThat(
                        Rules.decide(
                                        settings.apply(leader().sync(0, "n1", "n2").command(END))
                                                .get())
                                .actions())
                .contains(stop);
    }

    @Test
    void aNewStrictClusterDemandsAStandbyBeforeClientsCommit() {
        assertThat(
                        Rules.decide(
                                        leader().vacant()
                                                .noLease()
                                                .initialize("")
                                                .stage(new BootstrapStage.Ready())
                                                .set("synchronous_mode", true)
                                                .set("synchronous_mode_strict", true)
                                                .get())
                                .actions())
                .first()
                .isEqualTo(
                        new Action.SetSyncNames(
                                Optional.of(
                                        "1 (__patroni_strict_sync_replica_placeholder__,n2,n3)")));
    }

    /** What the candidate lacks can't be had any more, so the member with most takes over. */
    @Test
    void aCrashTurnsASwitchoverIntoAFailover() {
        Situations crashed =
                stoppedLeader()
                        .crashedFor(ofSeconds(301))
                        .heard("n2", peer(1000))
                        .heard("n3", peer(1000));
        assertThat(Rules.decide(crashed.request("n1", "n2", "").get()).actions())
                .containsExactly(
                        new Action.ClearRequest(OptionalLong.of(Situations.REQUEST_REVISION)),
                        new Action.ReleaseLeadership(Optional.empty()));
        assertThat(Rules.decide(crashed.request("n1", "n2", "2030-01-01T00:00Z").get()).actions())
                .containsExactly(new Action.ReleaseLeadership(Optional.empty()));
        assertThat(Rules.decide(crashed.request("", "n2", "").get()).actions())
                .containsExactly(new Action.ReleaseLeadership(Optional.empty()));
    }

    /** Another one may lead by now, on a timeline of the same number. */
    @Test
    void whatWasCopiedFollowsAtOnceOnlyWhomItIsACopyOf() {
        Situations copied =
                stoppedStandby()
                        .recoveredOn(2)
                        .rejoining(r -> r.withClone(0, OptionalLong.empty()));
        assertThat(Rules.decide(copied.wrote("n3", 2).get()).actions())
                .containsExactly(
                        new Action.Start(
                                new Operation.StartStandby(
                                        new StandbyTarget(
                                                StandbyTarget.Source.ARCHIVE,
                                                Optional.empty(),
                                                Optional.empty()),
                                        OptionalInt.of(2))));
        assertThat(Rules.decide(copied.wrote("n1", 2).get()).actions())
                .singleElement()
                .asString()
                .contains("source=MEMBER");
    }

    @Test
    void aCopyIsKnownToBeOfItsSourceFromTheBeginning() {
        assertThat(
                        Rules.decide(standby().without(new DataDirectory.Empty()).get())
                                .memory()
                                .history()
                                .lineage())
                .contains(new Lineage(new MemberName("n1"), 2));
        assertThat(
                        Rules.decide(
                                        standby()
                                                .member(
                                                        "n3",
                                                        "replica",
                                                        Tags.of(Map.of("clonefrom", true)))
                                                .without(new DataDirectory.Empty())
                                                .get())
                                .memory()
                                .history()
                                .lineage())
                .isEmpty();
    }

    /** Whom it followed before it may follow at once; the leader only after a comparison. */
    @Test
    void aStoppedStandbyOfWhichNothingIsKnownBeginsWithItsOwnSettings() {
        assertThat(Rules.decide(stoppedStandby().recoveredOn(2).get()).actions())
                .containsExactly(
                        new Action.Start(
                                new Operation.StartStandby(
                                        StandbyTarget.NOBODY, OptionalInt.of(2))));
        assertThat(Rules.decide(stoppedStandby().recoveredOn(2).wrote("n1", 2).get()).actions())
                .singleElement()
                .asString()
                .contains("source=MEMBER");
    }

    @Test
    void aRejoinStepSaysHowLongItMayTakeAndWhyItIsTaken() {
        assertThat(Rules.decide(formerPrimary().verdict(DIVERGED).get()).reason())
                .isEqualTo(
                        "the local WAL has diverged. This is step 3 of 4 to rejoin (pg_rewind), which takes at most 30 min for the dry run and 4 h to copy");
        assertThat(
                        Rules.decide(
                                        stalled(STRANDED)
                                                .stalledFor(ofSeconds(76))
                                                .rejoin(true, false, true)
                                                .copying("n2")
                                                .get())
                                .reason())
                .endsWith(
                        "its log is gone. This is step 4 of 4 to rejoin (new base backup), which takes at most 7 days for each replica method");
        assertThat(Rules.decide(stoppedStandby().get()).reason())
                .startsWith("it was a standby. This is step 1 of 4 to rejoin");
    }

    public static Situations stalled(Divergence verdict) {
        return standby()
                .answers(STALLED)
                .verdict(verdict)
                .rejoining(r -> r.withCompareAtNanos(OptionalLong.of(Situations.NOW + 1)));
    }

    public static TimelineHistory clusterOnTimeline(int timeline) {
        return new TimelineHistory(
                true,
                List.of(
                        new TimelineHistory.Entry(
                                timeline - 1,
                                new Lsn(900),
                                "",
                                Optional.empty(),
                                Optional.empty())));
    }
}
