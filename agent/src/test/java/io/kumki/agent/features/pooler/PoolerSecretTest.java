package io.kumki.agent.features.pooler;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.PasswordPair;
import io.kumki.agent.config.PostgresConfig.Credentials;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class PoolerSecretTest {
    @Test
    void onlyTheRoleThatGivesTheSecretIsAwaited() {
        Optional<String> none = Optional.empty();
        Optional<String> old = Optional.of("old");
        Credentials plain = new Credentials(none, old, new TreeMap<>());
        Credentials without = new Credentials(none, none, new TreeMap<>());
        Credentials rotating =
                new Credentials(
                        none,
                        old,
                        new TreeMap<>(),
                        Optional.of(new PasswordPair("old", "next", PasswordPair.InForce.UNKNOWN)));

        assertThat(SharedFiles.secretUndecided(none, plain, rotating)).isFalse();
        assertThat(SharedFiles.secretUndecided(old, rotating, rotating)).isFalse();
        assertThat(SharedFiles.secretUndecided(none, rotating, plain)).isTrue();
        assertThat(SharedFiles.secretUndecided(none, without, rotating)).isTrue();
    }
}
