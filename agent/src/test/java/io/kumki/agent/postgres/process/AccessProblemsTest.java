package io.kumki.agent.postgres.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What is told of rows of {@code pg_hba_file_rules} that have an error: its text, and the type. */
class AccessProblemsTest {

    private static final List<Optional<String>> REMARK =
            List.of(
                    Optional.of("line 3 of the file: hostssl record cannot match"),
                    Optional.of("hostssl"));

    private static final List<Optional<String>> REFUSED =
            List.of(Optional.of("line 4 of the file is invalid"), Optional.empty());

    /** PostgreSQL loads such a file. */
    @Test
    void aRuleThatCannotMatchKeepsNoOtherOut() {
        assertThat(AccessRuleWatch.accessProblems(List.of(REMARK)))
                .containsExactly(
                        "pg_hba: line 3 of the file: hostssl record cannot match; this rule can't"
                                + " match, all others are in force");
    }

    @Test
    void oneThatCannotBeReadKeepsTheFileOut() {
        assertThat(AccessRuleWatch.accessProblems(List.of(REFUSED, REMARK)))
                .hasSize(2)
                .allSatisfy(
                        told -> assertThat(told).contains("the rules before stay in force until"));
    }
}
