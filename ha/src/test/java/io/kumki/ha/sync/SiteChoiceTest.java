package io.kumki.ha.sync;

import static io.kumki.ha.sync.SyncStandbysTest.primary;
import static io.kumki.ha.sync.SyncStandbysTest.sender;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.Tags;
import io.kumki.dcs.cluster.WaitLimit;
import io.kumki.ha.Situations;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.SyncSetting.Checkpointer;
import io.kumki.ha.sync.SyncSteps.Step;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** For which standbys commits wait under {@code synchronous_cross_site}. n1 leads. */
class SiteChoiceTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    any           | aabbc | 1 | n2           | ANY 1 (n2,n3,n4,n5)
                    prefer_remote | -abbc | 1 | n2           | ANY 1 (n2,n3,n4,n5)
                    prefer_remote | aabbc | 1 | n3           | ANY 1 (n3,n4,n5)
                    prefer_remote | aaaab | 2 | 2 (n2,n5)    | ANY 2 (n2,n5)
                    prefer_remote | aaaaa | 1 | n2           | ANY 1 (n2)
                    prefer_remote | a-aab | 2 | 2 (n3,n5)    | ANY 2 (n3,n5)
                    remote_only   | aa-bc | 1 | n4           | ANY 1 (n4,n5)
                    remote_only   | aa--b | 2 | n5           | ANY 1 (n5)
                    remote_only   | aaaa- | 1 | ''           | ''
                    prefer_local  | abbaa | 1 | n4           | ANY 1 (n4,n5)
                    prefer_local  | abbba | 2 | 2 (n2,n5)    | ANY 2 (n2,n5)
                    local_only    | ab-ba | 2 | n5           | ANY 1 (n5)
                    balanced      | aabbc | 1 | n3           | ANY 1 (n3,n4,n5)
                    balanced      | aabbc | 2 | 2 (n3,n5)    | ANY 2 (n3,n4,n5)
                    balanced      | aabbc | 3 | 3 (n2,n3,n5) | ANY 3 (n2,n3,n4,n5)
                    balanced      | a-bba | 3 | 3 (n3,n4,n5) | ANY 3 (n3,n4,n5)
                    """)
    void eachValueChoosesItsStandbys(
            String value, String sites, int count, String on, String quorum) {
        Situations s = five(value).sites(sites).set("synchronous_node_count", count);

        assertThat(wanted(s, "n2", "n3", "n4", "n5")).isEqualTo(on);
        assertThat(wanted(s.set("synchronous_mode", "quorum"), "n2", "n3", "n4", "n5"))
                .isEqualTo(quorum);
    }

    @Test
    void theSiteOutranksTheTags() {
        Situations s =
                five("prefer_remote")
                        .member("n2", "replica", Tags.of(Map.of("sync_priority", 9)))
                        .member("n3", "replica", Tags.of(Map.of("nofailover", true)));

        assertThat(wanted(s.sites("aab"), "n2", "n3")).isEqualTo("n3");
    }

    @Test
    void aLocalStandbyReplacesAFailedRemoteOneOnlyIfTheValueAllowsIt() {
        assertThat(wanted(remoteInKey("prefer_remote").silentMachine("n3"), "n2", "n3"))
                .isEqualTo("n2");
        assertThat(wanted(remoteInKey("remote_only").silentMachine("n3"), "n2", "n3")).isEmpty();

        Answer.Primary behind = primary(List.of(sender("n2"), sender("n3").at(900).state("sync")));
        assertThat(wanted(stalled("prefer_remote"), behind)).isEqualTo("n2");
        assertThat(wanted(stalled("remote_only"), behind)).isEqualTo("n3");
    }

    @Test
    void theLagOfARemoteStandbyCountsOnlyAgainstOtherRemoteOnes() {
        Situations s = remoteInKey("prefer_remote").set("maximum_lag_on_syncnode", 10);
        Answer.Primary behind = primary(List.of(sender("n2"), sender("n3").at(900).state("sync")));

        assertThat(wanted(s, behind)).isEqualTo("n3");
        assertThat(wanted(s.sites("abb"), behind)).isEqualTo("n2");
    }

    @Test
    void aLocalStandbyStaysUntilTheRemoteOneCanTakeOver() {
        Situations s = five("prefer_remote").sites("aab");

        assertThat(wanted(s.sync(0, "n1", "n2"), "n2", "n3")).isEqualTo("2 (n2,n3)");
        assertThat(wanted(s.sync(0, "n1", "n2", "n3"), "n2", "n3")).isEqualTo("n3");
        s.set("synchronous_mode", "quorum");
        assertThat(wanted(s.sync(0, "n1", "n2"), "n2", "n3")).isEqualTo("ANY 2 (n2,n3)");
    }

    @Test
    void aLocalCandidateJoinsTheRemoteStandbyAndNeverReplacesIt() {
        Situations s = remoteInKey("remote_only").request("n1", "n2", "");

        assertThat(wanted(s.set("synchronous_mode", "quorum"), "n2", "n3"))
                .isEqualTo("ANY 2 (n2,n3)");
        s.set("synchronous_mode", true).prepared(WaitLimit.DEFAULT, Duration.ZERO);
        assertThat(wanted(s, "n2", "n3")).isEqualTo("2 (n2,n3)");
        assertThat(wanted(s.set("synchronous_mode_strict", true), "n2")).isEqualTo("*");
    }

    @Test
    void strictModeListsOnlyTheAllowedMembersUntilOneIsChosen() {
        Situations s = five("remote_only").sites("aab-c").set("synchronous_mode_strict", true);

        assertThat(SyncPlan.namesBeforePromotion(s.get()))
                .contains("1 (" + SyncDemand.PLACEHOLDER + ",n3,n5)");
    }

    @Test
    void theExchangeOfARemoteStandbyNeverLeavesOnlyTheLocalOne() {
        SyncDemand inForce = SyncDemand.of(SyncDemand.Kind.FIRST, 2, List.of("local", "lost"));
        SyncDemand wanted = SyncDemand.of(SyncDemand.Kind.FIRST, 2, List.of("local", "remote"));

        assertThat(
                        SyncSteps.next(
                                SyncSteps.Key.of(0, List.of("local")),
                                inForce,
                                true,
                                wanted,
                                kept -> kept.contains("remote")))
                .isEqualTo(new Step.Demand(wanted));
    }

    /** Otherwise that standby would free the leader key of an idle primary. */
    @Test
    void theOnlyStandbyStaysWhileItsMachineIsSilentButItsStreamWorks() {
        Situations s =
                Situations.leader()
                        .without("n3")
                        .fastFailover()
                        .set("synchronous_mode", true)
                        .sync(0, "n1", "n2")
                        .silentMachine("n2");
        Answer.Primary idle = primary(List.of(sender("n2").state("sync")));
        Answer.Primary waitsForIt =
                new Answer.Primary(
                        new LocalServer.ServerInfo(
                                idle.info().postmasterStartTime(),
                                150004,
                                idle.info().senders(),
                                new LocalServer.SyncSetting(
                                        "n2",
                                        "n2",
                                        Checkpointer.HAS_READ,
                                        idle.info().sync().confirmation(),
                                        false),
                                "",
                                Optional.empty()),
                        idle.timeline(),
                        idle.flushedLsn(),
                        List.of());

        assertThat(wanted(s, waitsForIt)).isEqualTo("n2");
    }

    private static Situations five(String value) {
        return Situations.leader()
                .member("n4", "replica", Tags.NONE)
                .member("n5", "replica", Tags.NONE)
                .set("synchronous_mode", true)
                .set("synchronous_cross_site", value)
                .sync(0, "n1");
    }

    private static Situations remoteInKey(String value) {
        return five(value).sites("aab").sync(0, "n1", "n3");
    }

    private static Situations stalled(String value) {
        return SyncStandbysTest.silent("n3", 5).apply(remoteInKey(value));
    }

    private static String wanted(Situations s, String... connected) {
        return wanted(s, primary(Stream.of(connected).map(SyncStandbysTest::sender).toList()));
    }

    private static String wanted(Situations s, Answer.Primary primary) {
        return SyncChoice.wanted(s.answers(primary).get(), primary).text();
    }
}
