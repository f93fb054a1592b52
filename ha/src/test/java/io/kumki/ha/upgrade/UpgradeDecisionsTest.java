package io.kumki.ha.upgrade;

import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.standby;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MajorUpgrade;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ProcedureState;
import io.kumki.ha.Rules;
import io.kumki.ha.Situations;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.OperatorCommand;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobFacts;
import io.kumki.ha.procedure.JobResult;
import io.kumki.ha.upgrade.UpgradeDisk.Stage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * For each state of an upgrade: the loop's rule, the job that starts, and the phase that is written
 * to etcd.
 */
public class UpgradeDecisionsTest {
    private static final String OTHER = "7000000000000000002";

    /** n1 upgrades the cluster, and this agent has checked the request. */
    static final class Given {
        Situation s;
        UpgradeDisk disk = UpgradeDisk.CLEAN;
        Duration took = Duration.ZERO;
        Duration idle = Duration.ZERO;
        final Map<UpgradeJob, JobFacts.Ended> ended = new TreeMap<>();

        Given(Situations situation) {
            s = situation.get();
            did(UpgradeJob.CHECK);
        }

        Given did(UpgradeJob job) {
            ended.put(job, new JobFacts.Ended(7, JobResult.done(""), 0));
            return this;
        }

        Given restarted() {
            ended.clear();
            return this;
        }

        Given at(UpgradeJob step, String... reported) {
            ProcedureRun run =
                    new ProcedureRun(
                            ProcedureKind.UPGRADE,
                            7,
                            ProcedureRun.Phase.RUNNING,
                            ProcedureRun.CHECK,
                            new TreeMap<>(
                                    Map.of(
                                            "leader",
                                            "n1",
                                            "reserve",
                                            "n3",
                                            "old_checkpoint",
                                            "0/FFFF",
                                            "new_identifier",
                                            OTHER)),
                            new TreeMap<>(),
                            "");
            for (MemberName name : s.cluster().members().keySet()) {
                run = run.withReport(name, true, "");
            }
            run = step.begin(run);
            for (String name : reported) {
                run = run.withReport(new MemberName(name), true, "");
            }
            s = s.withCluster(s.cluster().withProcedures(ProcedureState.NONE.with(run)));
            return this;
        }

        Given upgraded(String reserve, MajorUpgrade.Stage stage, long walKeptUntil) {
            return with(
                    new MajorUpgrade(
                            15,
                            18,
                            Situations.SYSID,
                            OTHER,
                            Optional.of(new MemberName(reserve)),
                            new Lsn(walKeptUntil),
                            stage));
        }

        Given after(int minutes, int idleMinutes) {
            took = Duration.ofMinutes(minutes);
            idle = Duration.ofMinutes(idleMinutes);
            return this;
        }

        Given withUndoneData() {
            return with(
                    new MajorUpgrade(
                            15,
                            18,
                            OTHER,
                            Situations.SYSID,
                            Optional.empty(),
                            Lsn.ZERO,
                            MajorUpgrade.Stage.UNDONE));
        }

        private Given with(MajorUpgrade upgrade) {
            s =
                    s.withCluster(
                            s.cluster()
                                    .withInitialize(Optional.of(upgrade.currentIdentifier()))
                                    .withProcedures(ProcedureState.NONE.with(upgrade)));
            return this;
        }

        Given linked(Stage stage) {
            disk =
                    new UpgradeDisk(
                            stage,
                            Optional.of(
                                    new UpgradeDisk.Linked(
                                            OTHER,
                                            s.server().control().orElseThrow().checkpointLsn())));
            return this;
        }

        UpgradeFacts facts() {
            return new UpgradeFacts(
                    disk,
                    new JobFacts<>(
                            Optional.empty(),
                            ended,
                            s.nowNanos() - took.toNanos(),
                            s.nowNanos() - idle.toNanos()),
                    false);
        }

        Situation situation() {
            return s.withProcedures(List.of(new UpgradeRules(facts())));
        }
    }

    record Row(String name, Given given, String expected) {
        @Override
        public String toString() {
            return name;
        }
    }

    private static Situations stoppedStandby() {
        return standby().stopped(ClusterState.SHUT_DOWN_IN_RECOVERY, true);
    }

    private static Situations stoppedLeader() {
        Situations all = leader().stopped(ClusterState.SHUT_DOWN, false);
        List.of("n1", "n2", "n3").forEach(name -> all.streams(name, Optional.empty(), 0));
        return all;
    }

    static Stream<Row> rows() {
        MajorUpgrade.Stage open = MajorUpgrade.Stage.UNCONFIRMED;
        MajorUpgrade.Stage confirmed = MajorUpgrade.Stage.CONFIRMED;
        return Stream.of(
                new Row(
                        "the primary stops after its consumers",
                        new Given(leader()).at(UpgradeJob.STOP).did(UpgradeJob.STOP),
                        "stops-server"),
                new Row(
                        "a standby that lacks the checkpoint runs on",
                        new Given(standby()).at(UpgradeJob.CONVERT),
                        "waits"),
                new Row(
                        "pg_upgrade runs on the stopped primary",
                        new Given(stoppedLeader()).at(UpgradeJob.CONVERT),
                        "waits CONVERT"),
                new Row(
                        "a restarted agent gives up",
                        new Given(stoppedLeader()).at(UpgradeJob.CONVERT).restarted(),
                        "waits FAILED"),
                new Row(
                        "any member gives up without the leader",
                        new Given(stoppedStandby().vacant()).at(UpgradeJob.LINK),
                        "waits FAILED"),
                new Row(
                        "no commit before all have linked",
                        new Given(stoppedLeader())
                                .at(UpgradeJob.LINK, "n1", "n3")
                                .linked(Stage.TOUCHED),
                        "waits"),
                new Row(
                        "a standby links for as long as it makes progress",
                        new Given(stoppedStandby()).at(UpgradeJob.LINK, "n1").after(60, 9),
                        "waits LINK"),
                new Row(
                        "a standby that makes no progress gives up",
                        new Given(stoppedStandby()).at(UpgradeJob.LINK, "n1").after(60, 11),
                        "waits FAILED"),
                new Row(
                        "the leader waits for a standby that links",
                        new Given(stoppedLeader())
                                .at(UpgradeJob.LINK, "n1")
                                .linked(Stage.TOUCHED)
                                .after(60, 60),
                        "waits"),
                new Row(
                        "the commit",
                        new Given(stoppedLeader())
                                .at(UpgradeJob.LINK, "n1", "n2", "n3")
                                .linked(Stage.TOUCHED),
                        "waits COMMITTED"),
                new Row(
                        "no commit while the reserve is synchronous",
                        new Given(stoppedLeader().sync(0, "n1", "n3"))
                                .at(UpgradeJob.LINK, "n1", "n2", "n3")
                                .linked(Stage.TOUCHED),
                        "waits FAILED"),
                new Row(
                        "links without a commit are discarded",
                        new Given(stoppedStandby()).linked(Stage.TOUCHED),
                        "waits DISCARD"),
                new Row(
                        "nothing is discarded without etcd",
                        new Given(stoppedStandby().silent()).linked(Stage.TOUCHED),
                        "waits"),
                new Row(
                        "committed links are installed",
                        new Given(stoppedStandby()).upgraded("n3", open, 0).linked(Stage.TOUCHED),
                        "exchanges-data INSTALL"),
                new Row(
                        "the reserve isn't elected",
                        new Given(stoppedStandby().vacant())
                                .upgraded("n2", open, 0)
                                .linked(Stage.KEPT),
                        "keeps-reserve"),
                new Row(
                        "the reserve isn't copied again",
                        new Given(
                                        stoppedStandby()
                                                .command(
                                                        new OperatorCommand.Reinitialize(
                                                                true, true)))
                                .upgraded("n2", open, 0)
                                .linked(Stage.KEPT),
                        "refuses-command"),
                new Row(
                        "a rollback of etcd doesn't start the reserve",
                        new Given(stoppedStandby().vacant()).linked(Stage.KEPT),
                        "holds-old-data"),
                new Row(
                        "an undo does",
                        new Given(stoppedStandby().vacant())
                                .upgraded("n2", MajorUpgrade.Stage.UNDONE, 0)
                                .linked(Stage.KEPT),
                        "exchanges-data DISCARD"),
                new Row(
                        "the confirmed reserve joins",
                        new Given(stoppedStandby())
                                .upgraded("n2", confirmed, 5000)
                                .linked(Stage.KEPT),
                        "exchanges-data INSTALL"),
                new Row(
                        "without the WAL it needs a base backup",
                        new Given(stoppedStandby()).upgraded("n2", confirmed, 5).linked(Stage.KEPT),
                        "exchanges-data ERASE"),
                new Row(
                        "without a primary it keeps its data",
                        new Given(stoppedStandby().vacant())
                                .upgraded("n2", confirmed, 5)
                                .linked(Stage.KEPT),
                        "waits"),
                new Row(
                        "data that missed the upgrade stays",
                        new Given(stoppedStandby()).upgraded("n3", confirmed, 0),
                        "holds-old-data"),
                new Row(
                        "undone data doesn't lead",
                        new Given(stoppedLeader()).withUndoneData(),
                        "releases-leader-key"),
                new Row(
                        "undone data stays until there is a primary",
                        new Given(stoppedStandby().vacant()).withUndoneData(),
                        "waits"),
                new Row(
                        "and is erased then",
                        new Given(stoppedStandby()).withUndoneData(),
                        "exchanges-data ERASE"));
    }

    public static Stream<Situation> situations() {
        return rows().map(row -> row.given.situation());
    }

    @ParameterizedTest
    @MethodSource("rows")
    void decides(Row row) {
        Situation s = row.given.situation();
        assertThat(
                        Rules.decide(s).rule()
                                + UpgradeTasks.next(s, row.given.facts())
                                        .map(task -> " " + task.job())
                                        .orElse("")
                                + UpgradeSteps.next(s, row.given.facts())
                                        .flatMap(write -> write.state().run())
                                        .map(run -> " " + run.phase())
                                        .orElse(""))
                .isEqualTo("upgrade." + row.expected);
    }

    @Test
    void aStandbyAtAnotherCheckpointReportsAFailure() {
        Given given = new Given(stoppedStandby()).at(UpgradeJob.CONVERT);
        assertThat(
                        UpgradeSteps.next(given.situation(), given.facts())
                                .flatMap(write -> write.state().run())
                                .orElseThrow()
                                .reports()
                                .values())
                .anyMatch(report -> !report.ok() && report.text().contains("last checkpoint"));
    }
}
