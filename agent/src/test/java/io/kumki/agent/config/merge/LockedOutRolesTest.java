package io.kumki.agent.config.merge;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.Configs;
import java.util.List;
import org.junit.jupiter.api.Test;

class LockedOutRolesTest {

    private static final String ROLES =
            """
            postgresql:
              authentication:
                superuser: {username: admin}
                replication: {username: rep}
                rewind: {username: rew}
            """;

    @Test
    void eachRoleWithoutARuleIsAParameterProblem() throws Exception {
        assertThat(problems("[host all app all md5, local all all peer]"))
                .satisfiesExactly(
                        text -> assertThat(text).contains("'host postgres admin NETWORK"),
                        text -> assertThat(text).contains("'host replication rep NETWORK"),
                        text -> assertThat(text).contains("'host postgres rew NETWORK"));
    }

    @Test
    void rewindsAreOnUnlessTheyAreSwitchedOff() throws Exception {
        assertThat(merged("[]").postgres().rejoin().usePgRewind()).isTrue();
        assertThat(merged("[], use_pg_rewind: false").postgres().rejoin().usePgRewind()).isFalse();
    }

    @Test
    void admittedRolesAndAnUnmanagedFileAreFine() throws Exception {
        assertThat(problems("[host all all all md5, host replication rep all md5]")).isEmpty();
        assertThat(problems("[]")).isEmpty();
    }

    @Test
    void theRulesStillTakeEffectSoNothingIsRejected() throws Exception {
        assertThat(merged("[local all all peer]").rejectedParameters()).isEmpty();
    }

    private static List<String> problems(String rules) throws Exception {
        return merged(rules).parameterProblems();
    }

    private static EffectiveConfig merged(String rules) throws Exception {
        return EffectiveConfig.merge(
                Configs.readingWith(ROLES).config(),
                Configs.tree("postgresql: {pg_hba: " + rules + "}"));
    }
}
