package io.kumki.config.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SecretsTest {

    @Test
    void onlyTheRewindRoleIsSecret() {
        assertThat(Secrets.shown("postgresql.rewind", List.of("dry-run"))).isEqualTo("[dry-run]");
        assertThat(Secrets.shown("postgresql.authentication.rewind", List.of("kanari")))
                .isEqualTo("***");
    }

    /** Somebody wrote a mapping where a text belongs: what is in it may be the password. */
    @Test
    void aMappingInPlaceOfAPasswordIsHidden() {
        assertThat(
                        Secrets.shown(
                                "postgresql.authentication.replication.password",
                                Map.of("x", "kanari")))
                .isEqualTo("***");
    }
}
