package io.kumki.agent.postgres.rejoin.diverged;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.rejoin.HistoryFile;
import io.kumki.dcs.cluster.Lsn;
import org.junit.jupiter.api.Test;

class ForkTest {

    private static final String FIRST = "1\t0/100\tx\n";

    @Test
    void aLineForksWhereTheOtherOneLeftItsTimeline() {
        assertFork(line("", 1), line(FIRST + "2\t0/200\tx", 3), "0/100");
        assertFork(line(FIRST, 2), line(FIRST + "2\t0/200\tx", 3), "0/200");
    }

    @Test
    void twoPromotionsForkAtTheEarlierOne() {
        assertFork(line(FIRST, 2), line("1\t0/80\tx", 2), "0/80");
        assertFork(line(FIRST, 2), line(FIRST, 3), "0/100");
    }

    @Test
    void theSameHistoryHasNoFork() {
        assertThat(Fork.of(line("", 1), line("", 1))).isEmpty();
        assertThat(Fork.of(line(FIRST, 2), line(FIRST, 2))).isEmpty();
    }

    private static void assertFork(Fork.Line one, Fork.Line other, String position) {
        assertThat(Fork.of(one, other)).hasValue(Lsn.parse(position));
        assertThat(Fork.of(other, one)).hasValue(Lsn.parse(position));
    }

    private static Fork.Line line(String history, int timeline) {
        return new Fork.Line(HistoryFile.parse(history), timeline);
    }
}
