package io.kumki.ha.rolling;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ParameterChange;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ProcedureRun.Phase;
import io.kumki.dcs.cluster.RoutinePlans;
import io.kumki.dcs.cluster.Site;
import io.kumki.ha.Situations;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.SyncSetting;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobFacts;
import io.kumki.ha.procedure.Runs;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The leader n1's choice after a look. Each member is described by words, or by "-" if it doesn't
 * exist.
 */
class RollingOrderTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    false | plain          | plain                | plain          | Restarting the standby n2
                    false | plain          | restarted            | restarted      | Switching over from n1
                    false | plain          | -                    | -              | Restarting the leader n1
                    false | plain          | restarted nofailover | -              | Restarting the leader n1
                    false | remote         | restarted            | restarted      | Restarting the leader n1
                    false | sync           | plain                | plain          | Restarting the standby n3
                    false | sync           | restarted nofailover | restarted      | waits
                    false | plain          | plain                | gone           | waits
                    false | restarted      | restarted            | restarted      | Restarted n1, n2, n3.
                    true  | plain          | plain                | plain          | No member needed a restart
                    true  | plain          | plain                | raises         | Restarting the standby n3
                    true  | lowers         | lowers               | lowers         | Restarting the leader n1
                    true  | restarted      | lowers               | lowers         | Restarting the standby n2
                    true  | raises lowers  | restarted lowers     | raises lowers  | Restarting the standby n3
                    true  | raises lowers  | restarted lowers     | -              | Restarting the leader n1
                    true  | raises         | restarted raises     | raises         | n2 has restarted, but a restart is still pending
                    true  | remote tried restarted lowers | lowers | -             | n1 has restarted, but couldn't lower max_connections
                    """)
    void nextStep(String onlyPending, String first, String second, String third, String expected) {
        Situations leader = Situations.leader();
        if (first.contains("remote")) {
            leader.set("standby_cluster", Map.of("host", "source"))
                    .answers(Situations.standbyAnswer(1000, true));
        }
        if (first.contains("sync")) {
            leader.set("synchronous_mode", true).sync(0, "n1", "n2");
        }
        ProcedureRun run =
                new ProcedureRun(
                        ProcedureKind.ROLLING_RESTART,
                        1,
                        Phase.RUNNING,
                        "LOOK 1",
                        new TreeMap<>(Map.of(RoutinePlans.PENDING, onlyPending)),
                        new TreeMap<>(),
                        "");
        for (Map.Entry<String, String> member :
                Map.of("n1", first, "n2", second, "n3", third).entrySet()) {
            if (member.getValue().matches("-|gone")) {
                leader.without(member.getKey());
            }
            if (!member.getValue().equals("-")) {
                run = reported(run, new MemberName(member.getKey()), member.getValue());
            }
        }
        Situation s = leader.get();

        Optional<ProcedureRun> next =
                new RollingSteps(
                                s,
                                Runs.withLeader(s, run),
                                new JobFacts<>(
                                        Optional.empty(), Map.of(), s.nowNanos(), s.nowNanos()))
                        .next();

        assertThat(next.map(ProcedureRun::detail).orElse("waits")).startsWith(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "aab, plain, 1, a",
        "aab, plain, 2, ''",
        "aab, nofailover, 1, ''",
        "abb, plain, 1, ''",
        "aaa, plain, 1, ''"
    })
    void theFirstSwitchoverStaysInTheSiteIfItCan(
            String sites, String second, String attempt, String expected) {
        ProcedureRun run =
                new ProcedureRun(
                        ProcedureKind.ROLLING_RESTART,
                        1,
                        Phase.RUNNING,
                        "SWITCHOVER 1",
                        new TreeMap<>(Map.of("switchovers", attempt)),
                        new TreeMap<>(),
                        "");
        run = reported(reported(run, new MemberName("n2"), second), new MemberName("n3"), "plain");

        assertThat(RollingOrder.siteToStayIn(Situations.leader().sites(sites).get(), run))
                .isEqualTo(Site.parse(expected));
    }

    private static ProcedureRun reported(ProcedureRun run, MemberName name, String words) {
        MemberNeeds before =
                new MemberNeeds(new MemberNeeds(run, name).observed(server(words, "early")), name);
        return new MemberNeeds(
                        words.contains("tried") ? before.expectingLowerLimits() : before.run(),
                        name)
                .observed(server(words, words.contains("restarted") ? "late" : "early"))
                .withReport(name, true, "");
    }

    private static Situation server(String words, String start) {
        SortedMap<String, ParameterChange> pending = new TreeMap<>();
        if (words.contains("lowers")) {
            pending.put("max_connections", new ParameterChange("100", "90"));
        }
        if (words.contains("raises")) {
            pending.put("max_worker_processes", new ParameterChange("8", "16"));
        }
        Situation s =
                Situations.standby()
                        .tagged(Map.of("nofailover", words.contains("nofailover")))
                        .answers(
                                Situations.standbyAnswer(1000, true)
                                        .withInfo(
                                                new LocalServer.ServerInfo(
                                                        start,
                                                        150_020,
                                                        List.of(),
                                                        SyncSetting.NONE,
                                                        "",
                                                        Optional.empty())))
                        .get();
        return s.withServer(s.server().withPendingRestart(pending));
    }
}
