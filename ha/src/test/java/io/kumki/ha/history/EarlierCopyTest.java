package io.kumki.ha.history;

import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.history.EarlierCopyRows.published;
import static io.kumki.ha.history.EarlierCopyRows.synchronousStandby;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.Rules;
import io.kumki.ha.Situations;
import io.kumki.ha.Upkeep;
import io.kumki.ha.election.FinalVotes;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.LocalServer;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What an earlier copy writes and reports. {@link EarlierCopyRows} has its decisions. */
class EarlierCopyTest {

    private static List<Action> upkeep(Situations given) {
        return Upkeep.plan(given.get(), Optional.empty()).actions();
    }

    @Test
    void aPrimaryIsMarkedAndKeepsTheEvidenceInEtcd() {
        assertThat(upkeep(leader().status(published(1008))))
                .startsWith(new Action.MarkEarlierCopy())
                .noneMatch(Action.PublishStatus.class::isInstance);
    }

    @Test
    void aPrimaryIsMarkedWhateverTheLeaderKeySays() {
        for (Situations given :
                List.of(
                        leader().vacant(),
                        leader().silent(),
                        leader().namesakeLeads(),
                        leader().held("n2"))) {
            assertThat(upkeep(given.status(published(1008))))
                    .contains(new Action.MarkEarlierCopy());
        }
    }

    @Test
    void aStandbyIsNotMarkedBecauseItsWalIsStillAPrefix() {
        assertThat(upkeep(synchronousStandby().status(published(1008))))
                .doesNotContain(new Action.MarkEarlierCopy());
    }

    @Test
    void theOperatorsChoiceRemovesTheEvidence() {
        Situations chosen =
                synchronousStandby().held("n2").status(published(1008)).request("", "n2", "");

        assertThat(Rules.decide(chosen.get()).actions())
                .containsExactly(
                        new Action.PublishStatus(published(1008).withWriter(Optional.empty())));
    }

    @Test
    void aRevertedStandbyHasNoVote() {
        LocalServer.Answer.Standby answer = Situations.standbyAnswer(1000, false);

        assertThat(
                        FinalVotes.reportsAllWal(
                                synchronousStandby().status(published(1000)).get(), answer))
                .isTrue();
        assertThat(
                        FinalVotes.reportsAllWal(
                                synchronousStandby().status(published(1008)).get(), answer))
                .isFalse();
    }

    @Test
    void aFinalPositionIsNeverAttributedToAnotherMember() {
        assertThat(published(1000).withLeaderLsn(new MemberName("n2"), new Lsn(2000)).writer())
                .isEmpty();
        assertThat(published(1000).withLeaderLsn(new MemberName("n1"), new Lsn(2000)).writer())
                .isPresent();
    }
}
