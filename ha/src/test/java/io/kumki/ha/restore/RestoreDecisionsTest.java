package io.kumki.ha.restore;

import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.standby;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.RestoreState.Generation;
import io.kumki.dcs.cluster.RestoreState.Origin;
import io.kumki.dcs.cluster.RestoreState.Phase;
import io.kumki.dcs.cluster.RestoreState.Request;
import io.kumki.dcs.cluster.RestoreState.Stage;
import io.kumki.ha.Rules;
import io.kumki.ha.Situations;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.ClonePurpose;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.OperatorCommand;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobFacts;
import io.kumki.ha.procedure.JobFacts.Ended;
import io.kumki.ha.procedure.JobFacts.Task;
import io.kumki.ha.procedure.JobResult;
import io.kumki.ha.restore.RestoreFacts.Disk;
import io.kumki.ha.restore.RestoreFacts.Job;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * For each state of a restore: the loop's rule, the task that starts, and what is written to etcd.
 */
public class RestoreDecisionsTest {

    private static final long NEW = 7;
    private static final long EMPTY = -1;

    /** A member with data from before the restore, unless a row says otherwise. */
    static final class Given {
        final Situation s;
        final Map<Job, Ended> results = new TreeMap<>();
        MemberName member;
        Optional<Instant> target = Optional.of(Instant.EPOCH);
        RestoreState state = RestoreState.NONE;
        Optional<Task<Job>> running = Optional.empty();
        Optional<Disk> disk = Optional.empty();

        Given(Situations situation) {
            s = situation.get();
            member = s.me();
            data(0);
        }

        Given by(String name) {
            member = new MemberName(name);
            return this;
        }

        Given undo() {
            at(Stage.KEPT);
            target = Optional.empty();
            return this;
        }

        Given in(Phase phase) {
            state = state.with(new Request(NEW + 1, target, member, phase, Map.of(), ""));
            return this;
        }

        Given at(Stage stage) {
            return at(stage, s.cluster().systemIdentifier().orElseThrow());
        }

        Given at(Stage stage, String cluster) {
            state =
                    state.with(
                            new Generation(
                                    NEW,
                                    target,
                                    member,
                                    new Origin(0, member, cluster, true),
                                    stage,
                                    9,
                                    ""));
            return this;
        }

        Given data(long live, String... shelf) {
            return disk(
                    new Disk(
                            live == EMPTY ? OptionalLong.empty() : OptionalLong.of(live),
                            List.of(shelf),
                            false,
                            false,
                            Long.MAX_VALUE));
        }

        Given disk(Disk other) {
            disk = Optional.of(other);
            return this;
        }

        Given onOwnTimeline() {
            Generation current = state.current().orElseThrow();
            state =
                    state.with(
                            current.at(
                                    current.stage(),
                                    s.server().control().orElseThrow().timeline(),
                                    ""));
            return this;
        }

        Given unreadable() {
            disk = Optional.empty();
            return this;
        }

        Given checked() {
            return ended(Job.CHECK, true);
        }

        Given prepared() {
            return checked().ended(Job.PREPARE, true);
        }

        Given failed(Job job) {
            return ended(job, false);
        }

        Given ended(Job job, boolean ok) {
            results.put(
                    job,
                    new Ended(
                            state.request().map(Request::number).orElse(NEW),
                            new JobResult(ok, "text", Map.of()),
                            s.nowNanos()));
            return this;
        }

        Given runs(Job job) {
            running = Optional.of(new Task<>(job, NEW));
            return this;
        }

        Situation situation() {
            return s.withCluster(s.cluster().withRestore(state))
                    .withProcedures(List.of(new RestoreRules(facts())));
        }

        RestoreFacts facts() {
            return new RestoreFacts(disk, new JobFacts<>(running, results, 0, 0), "");
        }
    }

    private static Given on(Situations situation) {
        return new Given(situation);
    }

    private static Situations stoppedLeader() {
        return leader().stopped(LocalServer.ClusterState.SHUT_DOWN, false);
    }

    private static Situations lastLeader() {
        return stoppedLeader().without("n2").without("n3");
    }

    private static Situations stoppedStandby() {
        return standby().stopped(LocalServer.ClusterState.SHUT_DOWN_IN_RECOVERY, true);
    }

    private static Situations emptyStandby() {
        return standby().without(new LocalServer.DataDirectory.Empty());
    }

    public static Stream<Situation> situations() {
        return rows().map(row -> Objects.requireNonNull((Given) row.get()[0]).situation());
    }

    static Stream<Arguments> rows() {
        return Stream.of(
                argumentSet("no restore", on(leader()), "usual"),
                argumentSet(
                        "a request is checked",
                        on(standby()).by("n3").in(Phase.CHECKING),
                        "usual CHECK"),
                argumentSet(
                        "a check is reported",
                        on(leader()).in(Phase.CHECKING).checked(),
                        "usual CHECKING"),
                argumentSet(
                        "the leader prepares",
                        on(leader()).in(Phase.PREPARING).checked(),
                        "usual PREPARE"),
                argumentSet(
                        "a slow answer only delays it",
                        on(leader().mute(LocalServer.Postmaster.RUNNING))
                                .in(Phase.PREPARING)
                                .checked(),
                        "usual"),
                argumentSet(
                        "a new agent drops the request",
                        on(leader()).in(Phase.PREPARING),
                        "usual FAILED"),
                argumentSet(
                        "a failover drops it",
                        on(leader()).by("n3").in(Phase.PREPARING),
                        "usual FAILED"),
                argumentSet(
                        "maintenance mode drops it",
                        on(leader().paused()).in(Phase.PREPARING).checked(),
                        "usual FAILED"),
                argumentSet(
                        "a full volume drops it",
                        on(leader())
                                .in(Phase.PREPARING)
                                .checked()
                                .disk(new Disk(OptionalLong.of(0), List.of(), false, false, 1)),
                        "usual FAILED"),
                argumentSet(
                        "a failed replay drops it",
                        on(leader()).in(Phase.PREPARING).checked().failed(Job.PREPARE),
                        "usual FAILED"),
                argumentSet(
                        "unused data is deleted",
                        on(leader()).in(Phase.FAILED).data(0, "prepared"),
                        "usual DISCARD"),
                argumentSet(
                        "the data is ready",
                        on(leader()).in(Phase.PREPARING).prepared().data(0, "prepared"),
                        "usual STOPPING"),
                argumentSet(
                        "the primary stops",
                        on(leader()).in(Phase.STOPPING).prepared(),
                        "restore.stops-server"),
                argumentSet(
                        "fencing comes first",
                        on(leader().held("n3")).by("n3").in(Phase.STOPPING),
                        "fence.another-leads"),
                argumentSet(
                        "so does the stop of an unfinished promotion",
                        on(standby().vacant().promotionAsked()).at(Stage.KEPT),
                        "fence.unfinished-promotion"),
                argumentSet(
                        "a command is refused",
                        on(standby().command(new OperatorCommand.Reinitialize(false, false)))
                                .at(Stage.KEPT),
                        "restore.refuses-command"),
                argumentSet(
                        "standbys get the last commits",
                        on(standby().held("n3")).by("n3").in(Phase.STOPPING),
                        "restore.waits"),
                argumentSet(
                        "the stopped leader commits",
                        on(stoppedLeader()).in(Phase.STOPPING).prepared(),
                        "restore.waits SWITCHING"),
                argumentSet(
                        "not without the leader key",
                        on(stoppedLeader().vacant().noLease()).in(Phase.STOPPING).prepared(),
                        "restore.waits FAILED"),
                argumentSet(
                        "it installs",
                        on(stoppedLeader()).at(Stage.SWITCHING).data(0, "prepared"),
                        "restore.holds-replaced-data INSTALL"),
                argumentSet(
                        "also between two renames",
                        on(emptyStandby().vacant()).at(Stage.SWITCHING).data(EMPTY, "prepared"),
                        "restore.holds-replaced-data INSTALL"),
                argumentSet(
                        "but not before the volume is mounted",
                        on(emptyStandby().vacant()).at(Stage.SWITCHING).data(EMPTY),
                        "restore.holds-replaced-data"),
                argumentSet(
                        "a failed read doesn't retire unmarked data",
                        on(standby().without(new LocalServer.DataDirectory.Unreadable("timeout")))
                                .at(Stage.CONFIRMED),
                        "usual"),
                argumentSet(
                        "a later copy may write its mark last",
                        on(emptyStandby()
                                        .doing(
                                                new Operation.Clone(
                                                        Optional.empty(),
                                                        Optional.empty(),
                                                        false,
                                                        ClonePurpose.FILL)))
                                .at(Stage.CONFIRMED),
                        "usual"),
                argumentSet(
                        "no start during the exchange",
                        on(lastLeader()).at(Stage.SWITCHING).data(NEW).runs(Job.INSTALL),
                        "restore.exchanges-data"),
                argumentSet(
                        "a failed exchange is undone",
                        on(stoppedLeader()).at(Stage.SWITCHING).failed(Job.INSTALL),
                        "restore.holds-replaced-data SWITCHING"),
                argumentSet(
                        "no start while a standby runs",
                        on(stoppedLeader()).at(Stage.SWITCHING).data(NEW),
                        "restore.waits"),
                argumentSet(
                        "the new data starts",
                        on(lastLeader()).at(Stage.SWITCHING).data(NEW),
                        "restore.starts-primary"),
                argumentSet(
                        "the switch ends",
                        on(leader()).at(Stage.SWITCHING).data(NEW),
                        "usual KEPT"),
                argumentSet(
                        "old data isn't elected",
                        on(standby().vacant().heardNobody()).by("n3").at(Stage.KEPT),
                        "restore.stops-server"),
                argumentSet(
                        "nor is unknown data",
                        on(standby().vacant().heardNobody()).by("n3").at(Stage.KEPT).unreadable(),
                        "restore.waits"),
                argumentSet(
                        "old data stays without a leader",
                        on(stoppedStandby().vacant()).at(Stage.CONFIRMED),
                        "restore.holds-replaced-data"),
                argumentSet(
                        "and during the switch",
                        on(stoppedStandby()).by("n3").at(Stage.SWITCHING),
                        "restore.holds-replaced-data"),
                argumentSet(
                        "and without etcd",
                        on(stoppedStandby().silent()).at(Stage.KEPT),
                        "restore.waits"),
                argumentSet(
                        "and in maintenance mode",
                        on(stoppedStandby().paused()).at(Stage.KEPT),
                        "restore.waits"),
                argumentSet(
                        "old data is set aside",
                        on(stoppedStandby()).at(Stage.KEPT),
                        "restore.holds-replaced-data FOLLOW"),
                argumentSet(
                        "the agent can end",
                        on(stoppedStandby().command(new OperatorCommand.Shutdown())).at(Stage.KEPT),
                        "shutdown.ends"),
                argumentSet(
                        "undo: the leader gives way",
                        on(stoppedLeader()).by("n3").undo().in(Phase.STOPPING),
                        "restore.releases-leader-key"),
                argumentSet(
                        "undo: its member asks first",
                        on(standby().vacant()).undo().in(Phase.STOPPING).prepared(),
                        "restore.asks-members"),
                argumentSet(
                        "undo: it takes the key",
                        on(standby().vacant().heardNobody()).undo().in(Phase.STOPPING).prepared(),
                        "restore.takes-leader-key"),
                argumentSet(
                        "undo: a failsafe promise holds",
                        on(standby().vacant().heardNobody().yields(Duration.ofSeconds(5)))
                                .undo()
                                .in(Phase.STOPPING)
                                .prepared(),
                        "restore.waits"),
                argumentSet(
                        "undo: no promotion after a cancellation",
                        on(standby().held(standby().get().me().value()))
                                .undo()
                                .in(Phase.FAILED)
                                .data(NEW),
                        "restore.releases-leader-key"),
                argumentSet(
                        "unmarked data that works is marked",
                        on(leader()).at(Stage.CONFIRMED).onOwnTimeline(),
                        "usual MARK"),
                argumentSet(
                        "undo: its member is lost",
                        on(standby().without("n3")).by("n3").undo().in(Phase.STOPPING),
                        "restore.waits FAILED"),
                argumentSet(
                        "undo: the history is archived first",
                        on(leader())
                                .undo()
                                .at(Stage.SWITCHING)
                                .disk(new Disk(OptionalLong.of(NEW), List.of(), false, true, 1))
                                .ended(Job.INSTALL, true),
                        "usual"),
                argumentSet(
                        "undo: but the wait has an end",
                        on(leader())
                                .undo()
                                .at(Stage.SWITCHING)
                                .disk(new Disk(OptionalLong.of(NEW), List.of(), false, true, 1)),
                        "usual KEPT"),
                argumentSet(
                        "undo: abandoned data on the same timeline",
                        on(standby())
                                .undo()
                                .at(Stage.CONFIRMED)
                                .onOwnTimeline()
                                .data(NEW - 1, "generation-0"),
                        "restore.stops-server"),
                argumentSet(
                        "an older backup that has caught up",
                        on(standby()).at(Stage.CONFIRMED).onOwnTimeline(),
                        "usual MARK"),
                argumentSet(
                        "no copy from the repository",
                        on(emptyStandby().vacant().clonesWithoutSource())
                                .at(Stage.KEPT)
                                .data(EMPTY, "generation-0"),
                        "restore.waits"),
                argumentSet(
                        "no empty cluster beside kept data",
                        on(emptyStandby().without("n3").vacant().noCluster())
                                .data(EMPTY, "generation-0"),
                        "restore.waits"),
                argumentSet(
                        "undo: kept data instead of a clone",
                        on(emptyStandby()).undo().at(Stage.KEPT).data(EMPTY, "generation-0"),
                        "restore.holds-replaced-data FOLLOW"),
                argumentSet(
                        "data is kept until confirmed",
                        on(leader()).at(Stage.KEPT).data(NEW, "generation-0"),
                        "usual"),
                argumentSet(
                        "then it is deleted",
                        on(leader()).at(Stage.CONFIRMED).data(NEW, "generation-0"),
                        "usual DELETE"),
                argumentSet(
                        "not before the new data runs",
                        on(stoppedStandby()).at(Stage.CONFIRMED).data(NEW, "generation-0"),
                        "usual"),
                argumentSet(
                        "not by an etcd that was rolled back",
                        on(leader()).at(Stage.CONFIRMED).data(NEW + 1, "generation-7"),
                        "usual"),
                argumentSet(
                        "the key of an earlier cluster",
                        on(leader()).at(Stage.CONFIRMED, "1234567890"),
                        "usual"));
    }

    @ParameterizedTest
    @MethodSource("rows")
    void decides(Given given, String expected) {
        Situation s = given.situation();
        Decision decision = Rules.decide(s);
        boolean usual =
                decision.equals(Rules.decide(s.withProcedures(List.of())))
                        && !expected.contains(".");

        List<String> seen = new ArrayList<>(List.of(usual ? "usual" : decision.rule()));
        RestoreSteps.task(s, given.facts()).ifPresent(task -> seen.add(task.job().name()));
        RestoreSteps.write(s, given.facts())
                .ifPresent(next ->
                        seen.add(
                                next.request()
                                        .map(request -> request.phase().name())
                                        .orElseGet(() ->
                                                next.current().orElseThrow().stage().name())));

        assertThat(String.join(" ", seen)).isEqualTo(expected);
    }

    @Test
    void afterASecondUndoTheStandbysCopyTheLeader() {
        Given given = on(stoppedLeader()).undo().at(Stage.SWITCHING).in(Phase.STOPPING).prepared();

        RestoreState next = RestoreSteps.write(given.situation(), given.facts()).orElseThrow();

        assertThat(next.current().orElseThrow().origin().reusable()).isFalse();
    }

    @Test
    void aStandbyCopiesTheLeaderAndNotTheRepository() {
        Given given = on(emptyStandby()).at(Stage.KEPT).data(EMPTY, "generation-0");

        assertThat(Rules.decide(given.situation()).actions())
                .anyMatch(action ->
                        action instanceof Action.Start(Operation.Clone clone)
                                && clone.basebackupOnly());
    }
}
