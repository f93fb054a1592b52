package io.kumki.agent.features.citus;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class SymptomsTest {

    private final Symptoms seen = Symptoms.none(0).after(behind("refused"), at(10));

    @Test
    void aStateBecomesAProblemAtItsDeadlineEvenIfItsErrorChanges() {
        assertThat(seen.after(behind("refused"), at(39)).problems(at(39))).isEmpty();
        assertThat(seen.after(behind("timed out"), at(40)).problems(at(40)))
                .containsExactly("behind (timed out)");
    }

    @Test
    void aBreakStartsTheDeadlineAgain() {
        assertThat(seen.after(List.of(), at(20)).after(behind(""), at(45)).problems(at(45)))
                .isEmpty();
    }

    @Test
    void anInspectionThatDoesNotEndIsAProblem() {
        assertThat(Symptoms.none(0).problems(at(120))).isEmpty();
        assertThat(Symptoms.none(0).problems(at(121)))
                .singleElement()
                .asString()
                .contains("haven't been checked");
    }

    private static List<Symptom> behind(String error) {
        return List.of(new Symptom("behind", error, Duration.ofSeconds(30)));
    }

    private static long at(int seconds) {
        return Duration.ofSeconds(seconds).toNanos();
    }
}
