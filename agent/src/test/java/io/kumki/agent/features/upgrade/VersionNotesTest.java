package io.kumki.agent.features.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class VersionNotesTest {
    private static final Map<String, String> OWN_LOCKS = Map.of("max_locks_per_transaction", "200");

    @Test
    void anExplicitNumberOfLocksMustBeDoubledFor19() {
        assertThat(VersionNotes.of(OWN_LOCKS, 15, 19))
                .singleElement()
                .asString()
                .contains("is set to 200", "needs 400");
        assertThat(VersionNotes.of(OWN_LOCKS, 15, 18)).isEmpty();
        assertThat(VersionNotes.of(Map.of(), 18, 19)).isEmpty();
    }

    @Test
    void anUnknownVersionIsNamed() {
        assertThat(VersionNotes.of(OWN_LOCKS, 19, 99))
                .singleElement()
                .asString()
                .contains("PostgreSQL 99 is newer than the versions that Kumki was tested with");
    }
}
