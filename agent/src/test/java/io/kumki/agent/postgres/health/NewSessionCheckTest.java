package io.kumki.agent.postgres.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ha.model.Stall;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.postgresql.util.ServerErrorMessage;

class NewSessionCheckTest {
    @ParameterizedTest
    @CsvSource({
        "53200, mcxt.c, NO_SESSIONS",
        "53200, lock.c,",
        "58P01, dsm_impl.c, NO_SESSIONS",
        "55000, dsa.c, NO_SESSIONS",
        "58P01, dfmgr.c,",
        "53300, postinit.c,",
        "28P01, auth.c,",
        "42501, postinit.c,",
        "42501, md.c, STORAGE_FAILS",
        "58030, md.c, STORAGE_FAILS"
    })
    void onlyACauseOnThisMachineCounts(String state, String source, Stall.Cause cause) {
        var error = new ServerErrorMessage("C" + state + "\0F" + source + "\0");
        assertThat(NewSessionCheck.causeOf(error)).isEqualTo(Optional.ofNullable(cause));
    }
}
