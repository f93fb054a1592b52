package io.kumki.ha.standby;

import static io.kumki.ha.Situations.NOW;
import static io.kumki.ha.Situations.standby;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.MemoryUpdate;
import io.kumki.ha.Situations;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** When a standby counts as making no progress. */
class StandstillCheckTest {

    /** {@code seconds} after the first turn, at a position; the leader has published 1000. */
    private static Memory turn(Memory before, Answer.Standby answer, int seconds) {
        Situation s =
                standby()
                        .at(NOW + ofSeconds(seconds).toNanos())
                        .answers(answer)
                        .memory(_ -> before)
                        .get();
        return MemoryUpdate.refresh(s);
    }

    @Test
    void aStandbyStandsStillOnlyWhileItsLeaderIsAhead() {
        Answer.Standby behind = Situations.standbyAnswer(900, true);
        Memory first = turn(Memory.FRESH, behind, 0);
        Memory later = turn(first, behind, 40);
        assertThat(later.standby().standstill().orElseThrow().sinceNanos()).isEqualTo(NOW);
        Situation now = standby().answers(behind).memory(_ -> later).get();
        assertThat(StandstillCheck.lasting(now)).hasValue(ofSeconds(40));
        assertThat(StandstillCheck.lasting(now.withMemory(first)))
                .as("seen once")
                .hasValue(Duration.ZERO);

        Memory moved = turn(later, Situations.standbyAnswer(901, true), 41);
        assertThat(moved.standby().standstill().orElseThrow().sinceNanos())
                .isEqualTo(NOW + ofSeconds(41).toNanos());
        assertThat(turn(later, Situations.standbyAnswer(1000, true), 41).standby().standstill())
                .as("an idle leader")
                .isEmpty();
    }

    /** The agent itself restarts a standby that has received nothing for 30 s. */
    @Test
    void aStandstillOutlivesARestartAndAMissedAnswer() {
        Answer.Standby behind = Situations.standbyAnswer(900, false);
        Memory before = turn(turn(Memory.FRESH, behind, 0), behind, 29);
        for (Postmaster state : Postmaster.values()) {
            Situation silent = standby().mute(state).memory(_ -> before).get();
            Memory during = MemoryUpdate.refresh(silent);
            assertThat(StandstillCheck.lasting(silent.withMemory(during))).isEmpty();

            Memory after = turn(during, behind, 33);
            assertThat(StandstillCheck.lasting(standby().answers(behind).memory(_ -> after).get()))
                    .as("after %s", state)
                    .hasValue(ofSeconds(33));
            Memory moved = turn(during, Situations.standbyAnswer(1000, true), 33);
            assertThat(moved.standby().standstill()).isEmpty();
        }
    }

    /** A restarted server has received nothing, and then asks for its last segment again. */
    @Test
    void onlyNewWalEndsAStandstill() {
        Answer.Standby behind = Situations.standbyAnswer(900, false).withReceivedLsn(new Lsn(950));
        Memory before = turn(Memory.FRESH, behind, 0);
        for (long received : new long[] {0, 800, 950}) {
            Memory after = turn(before, behind.withReceivedLsn(new Lsn(received)), 33);
            assertThat(after.standby().standstill().orElseThrow().sinceNanos())
                    .as("received up to %d", received)
                    .isEqualTo(NOW);
        }
        Memory moved = turn(before, behind.withReceivedLsn(new Lsn(951)), 33);
        assertThat(moved.standby().standstill().orElseThrow().sinceNanos())
                .isEqualTo(NOW + ofSeconds(33).toNanos());
    }

    @Test
    void aStandstillOutlivesASilentEtcd() {
        Answer.Standby behind = Situations.standbyAnswer(900, false);
        Memory before = turn(Memory.FRESH, behind, 0);
        Situation silent =
                standby()
                        .at(NOW + ofSeconds(40).toNanos())
                        .answers(behind)
                        .silent()
                        .memory(_ -> before)
                        .get();
        Memory during = MemoryUpdate.refresh(silent);
        assertThat(StandstillCheck.lasting(silent.withMemory(during))).hasValue(ofSeconds(40));
        assertThat(turn(during, behind, 42).standby().standstill().orElseThrow().sinceNanos())
                .isEqualTo(NOW);
    }

    /** A restarted server answers before it has replayed its own WAL again. */
    @Test
    void aRepeatedReplayIsNoProgress() {
        Memory before = turn(Memory.FRESH, Situations.standbyAnswer(900, false), 0);
        Memory repeats = turn(before, Situations.standbyAnswer(800, false), 33);
        Memory after = turn(repeats, Situations.standbyAnswer(900, false), 35);
        assertThat(after.standby().standstill().orElseThrow().sinceNanos()).isEqualTo(NOW);

        Memory rewound = turn(before, Situations.standbyAnswer(800, true), 33);
        assertThat(rewound.standby().standstill().orElseThrow().sinceNanos())
                .as("a stream from an earlier position, as after a rewind")
                .isEqualTo(NOW + ofSeconds(33).toNanos());
    }

    /** A WAL receiver says that it streams until it is told that the log it wants is gone. */
    @Test
    void aStreamThatBringsNothingDoesNotEndAStall() {
        Memory stalled = turn(Memory.FRESH, Situations.standbyAnswer(900, false), 0);
        Memory flickers = turn(stalled, Situations.standbyAnswer(900, true), 40);
        assertThat(flickers.rejoin().stalledSinceNanos()).hasValue(NOW);
        Memory moves = turn(stalled, Situations.standbyAnswer(901, true), 40);
        assertThat(moves.rejoin().stalledSinceNanos()).isEmpty();
        Memory whole = turn(stalled, Situations.standbyAnswer(1000, true), 40);
        assertThat(whole.rejoin().stalledSinceNanos()).isEmpty();
    }

    @Test
    void whatAnOperatorAskedForIsNoStandstill() {
        Answer.Standby behind = Situations.standbyAnswer(900, true);
        assertThat(turn(Memory.FRESH, behind.withReplayPaused(true), 0).standby().standstill())
                .isEmpty();
        assertThat(turn(Memory.FRESH, behind.withDelayed(true), 0).standby().standstill())
                .isEmpty();
        Situation vacant = standby().answers(behind).vacant().get();
        assertThat(MemoryUpdate.refresh(vacant).standby().standstill()).isEmpty();
    }
}
