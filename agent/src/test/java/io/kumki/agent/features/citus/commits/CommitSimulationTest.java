package io.kumki.agent.features.citus.commits;

import static io.kumki.agent.features.citus.commits.SimGroups.Option.FAST_FAILOVER;
import static io.kumki.agent.features.citus.commits.SimGroups.Option.NO_RESTARTS;
import static io.kumki.agent.features.citus.commits.SimGroups.Option.TRUSTS_ITSELF;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.features.citus.commits.SimGroups.Option;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A distributed transaction commits everywhere or nowhere. */
class CommitSimulationTest {

    private static final long SEEDS = Long.getLong("kumki.commits.seeds", 5_000);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void noTransactionCommitsInPart(boolean fastFailover) {
        long acknowledged = 0;
        for (long seed = 1; seed <= SEEDS; seed++) {
            SimGroups groups =
                    fastFailover ? new SimGroups(seed, FAST_FAILOVER) : new SimGroups(seed);
            List<String> violations = groups.run();
            long failed = seed;
            assertThat(violations)
                    .as(() -> "seed " + failed + "\n" + String.join("\n", groups.trace))
                    .isEmpty();
            acknowledged += groups.acknowledged();
        }
        assertThat(acknowledged).as("the faults leave room for commits").isGreaterThan(SEEDS);
    }

    @ParameterizedTest
    @EnumSource(names = {"TRUSTS_ITSELF", "TRUSTS_PARTICIPANTS", "NO_BARRIER"})
    void eachProtectionIsNeeded(Option omitted) {
        assertThat(firstFailure(omitted)).isPresent();
    }

    /** Citus's own recovery trusts itself in this way. */
    @Test
    void withFastFailoverAnOldPrimaryWouldRollBackThePartsOfItsSuccessor() {
        assertThat(firstFailure(TRUSTS_ITSELF, NO_RESTARTS)).isEmpty();

        SimGroups groups =
                new SimGroups(
                        firstFailure(TRUSTS_ITSELF, NO_RESTARTS, FAST_FAILOVER).orElseThrow(),
                        TRUSTS_ITSELF,
                        NO_RESTARTS,
                        FAST_FAILOVER);

        assertThat(groups.run()).anyMatch(violation -> violation.endsWith("is missing"));
        assertThat(groups.trace).anyMatch(line -> line.contains("has a successor, and rolls back"));
    }

    private static OptionalLong firstFailure(Option... options) {
        return LongStream.rangeClosed(1, SEEDS)
                .filter(seed -> !new SimGroups(seed, options).run().isEmpty())
                .findFirst();
    }
}
