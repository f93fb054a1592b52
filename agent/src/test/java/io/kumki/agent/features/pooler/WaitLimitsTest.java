package io.kumki.agent.features.pooler;

import static io.kumki.agent.features.pooler.WaitLimits.AROUND_A_CHANGE;
import static io.kumki.agent.features.pooler.WaitLimits.USUAL;
import static io.kumki.agent.features.pooler.WaitLimits.WHILE_REFUSED;
import static io.kumki.agent.features.pooler.WaitLimits.limits;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class WaitLimitsTest {

    private static final Map<String, String> CONSOLE = pool("pgbouncer", 1, 0, 0);
    private static final Map<String, String> AT_ITS_LIMIT = pool("reports", 1, 1, 1);
    private static final Map<String, String> REFUSED = pool("shop", 0, 1, 0);
    private static final Map<String, String> IDLE_AND_EMPTY = pool("shop", 1, 0, 0);

    @Test
    void aRoleAtItsConnectionLimitGetsAPauseEvenAfterAChange() {
        assertThat(limits(List.of(CONSOLE, AT_ITS_LIMIT), AROUND_A_CHANGE)).isEqualTo(USUAL);
    }

    @Test
    void anEmptyPoolKeepsTheQuickRetryAfterAChange() {
        assertThat(limits(List.of(AT_ITS_LIMIT, REFUSED), AROUND_A_CHANGE))
                .isEqualTo(AROUND_A_CHANGE);
        assertThat(limits(List.of(AT_ITS_LIMIT, IDLE_AND_EMPTY), AROUND_A_CHANGE))
                .isEqualTo(AROUND_A_CHANGE);
    }

    @Test
    void refusedClientsGiveUpSoonUnlessABusyPoolHasAQueue() {
        assertThat(limits(List.of(CONSOLE, REFUSED), USUAL)).isEqualTo(WHILE_REFUSED);
        assertThat(limits(List.of(AT_ITS_LIMIT, REFUSED), USUAL)).isEqualTo(USUAL);
    }

    private static Map<String, String> pool(String database, int active, int waiting, int servers) {
        return Map.of(
                "database",
                database,
                "cl_active",
                "" + active,
                "cl_waiting",
                "" + waiting,
                "sv_active",
                "" + servers);
    }
}
