package io.kumki.agent.features.changes;

import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.standby;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import io.kumki.dcs.LeaderChangeStore;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.LeaderChanges;
import io.kumki.dcs.cluster.LeaderChanges.Phase;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.json.LeaderChangesJson;
import io.kumki.ha.Situations;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** What n2 records when it takes over from n1. */
class LeaderChangeRecorderTest {

    private static final String EXPIRED = "the lease of n1 ran out (ttl 30 s); ";
    private static final String UNSURE =
            "no WAL is known to be missing, but the last commits may be lost";

    private final Store store = new Store();
    private final LeaderChangeRecorder recorder = new LeaderChangeRecorder(store);

    static List<Arguments> elections() {
        return List.of(
                argumentSet("asynchronous", lost(), EXPIRED + UNSURE),
                argumentSet(
                        "behind",
                        lost().status(
                                        ClusterStatus.NONE.withLeaderLsn(
                                                new MemberName("n1"), new Lsn(1200))),
                        EXPIRED + "n2 lacked at least 200 bytes of WAL"),
                argumentSet(
                        "synchronous",
                        lost().set("synchronous_mode", true).sync(0, "n1", "n2"),
                        EXPIRED + "no synchronous commit was lost"),
                argumentSet(
                        "synchronous, and behind",
                        lost().set("synchronous_mode", true)
                                .sync(0, "n1", "n2")
                                .status(
                                        ClusterStatus.NONE.withLeaderLsn(
                                                new MemberName("n1"), new Lsn(1200))),
                        EXPIRED
                                + "no synchronous commit was lost, but n2 lacked at least 200 bytes of WAL"),
                argumentSet(
                        "an outsider by hand",
                        lost().set("synchronous_mode", true)
                                .sync(0, "n1", "n3")
                                .request("", "n2", ""),
                        "manual failover; " + UNSURE),
                argumentSet(
                        "a voter by hand",
                        lost().set("synchronous_mode", "quorum")
                                .sync(1, "n1", "n2", "n3")
                                .request("", "n2", ""),
                        "manual failover; " + UNSURE),
                argumentSet(
                        "a switchover that never began",
                        lost().request("n1", "n2", ""),
                        EXPIRED + UNSURE));
    }

    @ParameterizedTest
    @MethodSource("elections")
    void theEntryClaimsOnlyWhatTheElectionShows(Situations election, String explanation) {
        assertThat(takesOver(election)).containsExactly(explanation);
    }

    @Test
    void aLeaderThatStepsDownGivesItsReason() {
        resigns();

        assertThat(takesOver(standby().vacant().request("n1", "n2", "2030-01-01T00:00:00+00:00")))
                .containsExactly("n1 stepped down (its disk is full); nothing was lost");
    }

    @Test
    void theNewestEntryHasThePhasesOfBothMembers() {
        decide(
                new LeaderChangeRecorder(store),
                leader().steppingDown(Optional.of(Duration.ofMillis(30)), Optional.empty()),
                new Action.ReleaseLeadership(Optional.of(Situations.POSITION)));
        decide(recorder, standby());
        decide(
                recorder,
                standby().vacantFor(Duration.ofMillis(20)),
                new Action.AcquireLeadership());
        decide(recorder, leader().named("n2").held("n2").at(Situations.NOW + 90_000_000));
        LeaderChanges.Entry entry = store.changes.entries().getLast();
        assertThat(entry.phases())
                .hasSize(4)
                .endsWith(
                        new Phase("hand-over", 30),
                        new Phase("election", 20),
                        new Phase("promotion", 90));
        assertThat(LeaderChangesJson.readEntries(LeaderChangesJson.write(List.of(entry))).value())
                .containsExactly(entry);
        LeaderChanges.Resignation resigned = store.changes.resignation().orElseThrow();
        assertThat(LeaderChangesJson.readResignation(LeaderChangesJson.write(resigned)).value())
                .contains(resigned);
        assertThat(store.changes.with(entry).entries().getFirst().phases()).isEmpty();
    }

    @Test
    void aNewAgentNamesTheLeaderThatResignedBeforeItStarted() {
        resigns();
        assertThat(
                        wins(
                                lost().status(
                                                ClusterStatus.NONE.withLeaderLsn(
                                                        new MemberName("n1"),
                                                        Situations.POSITION))))
                .containsExactly("n1 stepped down (its disk is full); " + UNSURE);
    }

    @Test
    void aResignationBeforeAnUnseenTermProvesNothing() {
        resigns();

        assertThat(
                        takesOver(
                                lost().status(
                                                ClusterStatus.NONE.withLeaderLsn(
                                                        new MemberName("n1"), new Lsn(1200)))))
                .containsExactly(EXPIRED + "n2 lacked at least 200 bytes of WAL");
    }

    @Test
    void anAdoptionLosesNothing() {
        assertThat(wins(lost().neverLed().newcomer()))
                .containsExactly(
                        "the cluster began with this existing server; it continued with its own data");
    }

    @Test
    void aFailedPromotionDoesNotHideTheCause() {
        decide(recorder, standby());
        decide(recorder, lost().held("n3"));
        assertThat(wins(lost())).containsExactly(EXPIRED + UNSURE);
    }

    @Test
    void aFailedPromotionKeepsTheResignation() {
        resigns();
        decide(recorder, standby());
        decide(recorder, standby().vacant(), new Action.AcquireLeadership());
        decide(recorder, standby().held("n2"), new Action.ReleaseLeadership(Optional.empty()));
        assertThat(wins(standby().vacant()))
                .containsExactly("n1 stepped down (its disk is full); nothing was lost");
    }

    @Test
    void aHolderThatVanishedMayHaveBeenPromoted() {
        resigns();
        decide(recorder, standby());
        decide(recorder, standby().held("n3"));
        assertThat(wins(standby().without("n3").vacant()))
                .containsExactly("the lease of n3 ran out (ttl 30 s); " + UNSURE);
    }

    @Test
    void aLostAnswerMakesNoSecondEntry() {
        store.outcome = new WriteOutcome.Unknown("timeout");

        assertThat(takesOver(lost())).hasSize(1);
    }

    @Test
    void aPrimaryThatTakesItsKeyBackIsNoChange() {
        decide(recorder, leader());
        decide(recorder, leader().vacant(), new Action.AcquireLeadership());
        decide(recorder, leader());

        assertThat(store.changes.entries()).isEmpty();
    }

    @Test
    void thePromotionOfAStandbyClusterIsRecordedOnce() {
        decide(recorder, standby().held("n2").set("standby_cluster", Map.of("host", "remote")));
        decide(recorder, standby().held("n2"));
        assertThat(store.changes.entries()).isEmpty();

        decide(recorder, leader().named("n2").held("n2"));
        decide(recorder, leader().named("n2").held("n2"));
        assertThat(store.changes.entries())
                .extracting(LeaderChanges.Entry::explanation)
                .containsExactly("the standby cluster was promoted");
    }

    @Test
    void onlyTheNewestEntriesAreKept() {
        for (int i = 0; i < 30; i++) {
            takesOver(lost().set("ttl", 30 + i));
        }

        assertThat(store.changes.entries()).hasSize(25);
        assertThat(store.changes.entries().getLast().reason()).contains("ttl 59 s");
    }

    private static Situations lost() {
        return standby().without("n1").vacant();
    }

    private void resigns() {
        decide(
                new LeaderChangeRecorder(store),
                leader(),
                new Action.ReleaseLeadership(Optional.of(Situations.POSITION)));
    }

    private List<String> takesOver(Situations election) {
        decide(recorder, standby());
        return wins(election);
    }

    private List<String> wins(Situations election) {
        decide(recorder, election, new Action.AcquireLeadership());
        decide(recorder, standby().held("n2"));
        decide(recorder, leader().named("n2").held("n2"));
        return store.changes.entries().stream().map(LeaderChanges.Entry::explanation).toList();
    }

    private static void decide(
            LeaderChangeRecorder recorder, Situations situation, Action... actions) {
        Decision decision =
                Decision.of("a.rule", "its disk is full", situation.get().memory(), actions);
        assertThat(recorder.watching(_ -> decision).apply(situation.get())).isSameAs(decision);
    }

    private static final class Store implements LeaderChangeStore {
        private LeaderChanges changes = LeaderChanges.NONE;
        private WriteOutcome outcome = new WriteOutcome.Applied(1);

        @Override
        public Future<LeaderChanges> readLeaderChanges() {
            return Future.succeededFuture(changes);
        }

        @Override
        public Future<WriteOutcome> putLeaderChanges(LeaderChanges other) {
            changes = other;
            return Future.succeededFuture(outcome);
        }

        @Override
        public Future<WriteOutcome> putResignation(LeaderChanges.Resignation resignation) {
            return putLeaderChanges(
                    new LeaderChanges(changes.entries(), 1, Optional.of(resignation)));
        }
    }
}
