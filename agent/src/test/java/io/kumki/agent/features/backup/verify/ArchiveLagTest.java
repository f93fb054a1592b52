package io.kumki.agent.features.backup.verify;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.time.Deadline;
import io.kumki.dcs.cluster.Lsn;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ArchiveLagTest {

    private static final String LAST = "0000000200000001000000FF";

    @ParameterizedTest
    @CsvSource({
        "1/FF000010, 16, 0",
        "2/0, 16, 0",
        "2/FFFFFF, 16, 0",
        "2/1000000, 16, 1",
        "1/10300000, 1, 3",
        "0/10, 16, 0"
    })
    void onlyCompleteSegmentsAreDue(String written, long megabytes, long due) {
        assertThat(new ArchiveLag(LAST, Lsn.parse(written), megabytes << 20).segments())
                .isEqualTo(due);
    }

    @Test
    void anArchiverThatIsBehindMustMakeProgress() throws Exception {
        ArchiveLag lag = new ArchiveLag(LAST, Lsn.parse("2/3000000"), 16 << 20);
        Deadline over = Deadline.in(Duration.ZERO);

        assertThat(lag.stall(() -> "000000020000000200000000", over)).isEmpty();
        assertThat(lag.stall(() -> LAST, over).orElseThrow()).contains("has stalled", "48 MB");
    }
}
