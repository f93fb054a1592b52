package io.kumki.agent.features.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.features.backup.LineKeeper.Claim;
import io.kumki.dcs.cluster.LineRecord;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Which leader's word counts in the repository. */
class LineKeeperTest {

    @Test
    void eachNewLeaderReplacesTheRecordOfItsPredecessor() {
        assertThat(asLeader(line(1, 0), line(2, 0))).isEqualTo(line(2, 0));
        assertThat(asLeader(line(1, 2), line(3, 0))).isEqualTo(line(3, 0));
    }

    @Test
    void twoLeadersDisputeItUntilAnOperatorRequestsABackup() {
        LineRecord disputed = asLeader(line(2, 0), line(1, 2));
        assertThat(disputed).isEqualTo(line(2, 0).disputedBy(1));
        assertThat(asLeader(disputed, line(2, 0))).isEqualTo(disputed);
        assertThat(asLeader(disputed, line(3, 0))).isEqualTo(line(3, 0).disputedBy(1));

        LineRecord settled = LineKeeper.next(disputed, line(1, 2), Claim.BY_OPERATOR, false);
        assertThat(settled).isEqualTo(line(1, 2));
        assertThat(asLeader(settled, line(2, 0)))
                .as("the other one still runs")
                .isEqualTo(settled.disputedBy(2));
    }

    @Test
    void theChoiceInARecoveryEndsTheDispute() {
        assertThat(LineKeeper.next(line(2, 0).disputedBy(1), line(3, 0), Claim.AS_LEADER, true))
                .isEqualTo(line(3, 0));
    }

    @Test
    void anEndedLineNeverWrites() {
        LineRecord survived =
                new LineRecord("shop", 2, 0, 0, Optional.of(new LineRecord.Survivor("pg-2", 2)));

        assertThat(LineRecord.parse(survived.text())).contains(survived);
        assertThat(LineKeeper.next(survived, line(1, 2), Claim.BY_OPERATOR, false))
                .isEqualTo(survived);
    }

    private static LineRecord asLeader(LineRecord old, LineRecord own) {
        return LineKeeper.next(old, own, Claim.AS_LEADER, false);
    }

    private static LineRecord line(int timeline, int ignored) {
        return new LineRecord("shop", timeline, ignored, 0, Optional.empty());
    }
}
