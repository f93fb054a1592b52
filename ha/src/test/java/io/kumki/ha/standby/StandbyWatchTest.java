package io.kumki.ha.standby;

import static io.kumki.ha.Situations.standby;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.MemoryUpdate;
import io.kumki.ha.RulesTest;
import io.kumki.ha.Situations;
import io.kumki.ha.model.Divergence;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Rejoin;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.Upstream;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** When a comparison that found matching WAL no longer counts. */
class StandbyWatchTest {

    @Test
    void aMatchIsForgottenWhenTheFormerUpstreamSendsALaterTimeline() {
        Situations compared = standby().followsAnother().verdict(new Divergence.None(""));

        Situation same = compared.rejoining(r -> r.withTimelineSeen(2)).get();
        assertThat(MemoryUpdate.refresh(same).rejoin().verdict()).isPresent();
        Situation moved = compared.rejoining(r -> r.withTimelineSeen(1)).get();
        assertThat(MemoryUpdate.refresh(moved).rejoin().verdict()).isEmpty();
        Situation withoutEtcd = compared.rejoining(r -> r.withTimelineSeen(1)).silent().get();
        assertThat(MemoryUpdate.refresh(withoutEtcd).rejoin().verdict()).isEmpty();
    }

    @Test
    void aMatchIsForgottenWhenReplayPassesTheFork() {
        assertThat(MemoryUpdate.refresh(replays(800, 900).get()).rejoin().verdict()).isPresent();
        assertThat(MemoryUpdate.refresh(replays(900, 901).get()).rejoin().verdict()).isEmpty();
        assertThat(MemoryUpdate.refresh(replays(901, 950).get()).rejoin().verdict())
                .as("the comparison has seen that, so it isn't repeated")
                .isPresent();
    }

    @Test
    void replayDuringAComparisonCountsAfterIt() {
        var leader = new Upstream(Optional.empty(), "n1", 5432, "postgres", Optional.empty());
        var compare = new Operation.Assess(leader, 3);

        Rejoin during = MemoryUpdate.refresh(replays(900, 901).doing(compare).get()).rejoin();

        assertThat(during.replayedLast()).isEqualTo(new Lsn(900));
    }

    /** A standby without a stream, whose WAL matched. The cluster left its timeline at 900. */
    private static Situations replays(long from, long to) {
        return standby()
                .history(RulesTest.clusterOnTimeline(3))
                .answers(Situations.standbyAnswer(to, false))
                .verdict(new Divergence.None(""))
                .rejoining(r -> r.withReplayedLast(new Lsn(from)));
    }
}
