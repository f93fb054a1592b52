package io.kumki.agent.features.pooler;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.restapi.PoolerStatus;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ProblemsTest {

    private final Problems problems = new Problems();

    @Test
    void theStatusRepeatsOnlyTheProblemWithTheRulesInAFieldOfItsOwn() {
        problems.list("the port is taken", List.of("6432"));
        assertThat(document()).doesNotContainKey("hba_problem");

        problems.list(SharedFiles.HBA_PROBLEM, List.of("host all all all ldap"));

        String shown = SharedFiles.HBA_PROBLEM + "; see the agent's log";
        assertThat(problems.all()).contains(shown);
        assertThat(document()).containsEntry("hba_problem", shown);
    }

    @Test
    void anErrorIsAProblemUntilTheNextSuccess() {
        assertThat(
                        problems.attempt(
                                "listen",
                                () -> {
                                    throw new OutOfMemoryError("no thread");
                                }))
                .isFalse();
        assertThat(problems.all()).containsExactly("listen: java.lang.OutOfMemoryError: no thread");

        assertThat(problems.attempt("listen", () -> {})).isTrue();
        assertThat(problems.all()).isEmpty();
    }

    private Map<String, Object> document() {
        return new PoolerStatus(
                        new TreeMap<>(),
                        problems.all(),
                        problems.about(SharedFiles.HBA_PROBLEM),
                        Optional.empty(),
                        new PoolerStatus.Applications(false, List.of()))
                .toDocument();
    }
}
