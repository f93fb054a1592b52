package io.kumki.agent.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kumki.agent.chaos.StaleAnswers.Answer;
import io.kumki.agent.chaos.StaleAnswers.Excuse;
import io.kumki.agent.chaos.StaleAnswers.Reason;
import io.kumki.agent.chaos.StaleAnswers.Stale;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Times are in milliseconds. */
class StaleAnswersTest {

    private static final long MILLI = 1_000_000;

    private final List<Answer> answers = new ArrayList<>();
    private final List<Excuse> excuses = new ArrayList<>();

    private void answer(String server, int timeline, long sent, long answered) {
        answers.add(new Answer(server, "%08X".formatted(timeline), sent * MILLI, answered * MILLI));
    }

    private void excuse(String server, long from, long to) {
        excuses.add(new Excuse(Reason.WOKE, server, from * MILLI, to * MILLI));
    }

    private List<Stale> find() {
        return StaleAnswers.find(answers, excuses);
    }

    private void failover() {
        answer("n1", 1, 10, 12);
        answer("n2", 2, 98, 100);
    }

    @Test
    void findsNothingIfEachPrimaryEndsBeforeTheNextBegins() {
        failover();
        answer("n1", 3, 200, 202);
        answer("n1", 3, 210, 212);

        assertThat(find()).isEmpty();
    }

    @Test
    void findsAnswersToQueriesThatWereSentAfterTheSuccessorsFirstAnswer() {
        failover();
        answer("n1", 1, 101, 103);
        answer("n2", 2, 110, 112);
        answer("n1", 1, 600, 602);
        Collections.reverse(answers);

        assertThat(find())
                .extracting(stale -> stale.describe(0))
                .containsExactly(
                        "n1 (timeline 1) gave 2, from 0.003 to 0.502 s after n2 (timeline 2) had answered at t+0.100 s");
    }

    @Test
    void acceptsALateAnswerToAQueryThatWasSentInTime() {
        failover();
        answer("n1", 1, 100, 5_000);

        assertThat(find()).isEmpty();
    }

    @Test
    void findsTwoPrimariesOnTimelinesOfTheSameNumber() {
        answer("n1", 2, 10, 12);
        answer("n2", 2, 20, 22);
        answer("n1", 2, 30, 32);

        assertThat(StaleAnswers.count(find())).isEqualTo(1);
    }

    @Test
    void countsAnAnswerOnceAlthoughTwoSuccessorsCameBeforeIt() {
        failover();
        answer("n3", 3, 200, 202);
        answer("n1", 1, 300, 302);
        answer("n2", 2, 310, 312);

        assertThat(find())
                .extracting(stale -> stale.successor().server(), stale -> stale.answers().size())
                .containsExactly(tuple("n2", 1), tuple("n3", 1));
    }

    @Test
    void anExcuseCoversOnlyItsServerAndItsTime() {
        failover();
        excuse("n1", 200, 300);
        excuse("n2", 0, 1_000);
        for (long answered : List.of(199L, 200L, 300L, 301L, 302L)) {
            answer("n1", 1, 150, answered);
        }

        assertThat(find())
                .extracting(Stale::excuse, stale -> stale.answers().size())
                .containsExactly(tuple(Optional.empty(), 3), tuple(Optional.of(Reason.WOKE), 2));
    }
}
