package io.kumki.ctl.rest;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WatchedRequestTest {

    @ParameterizedTest
    @CsvSource({
        "5=OPEN 7000=OPEN 7059=SILENT, waits",
        "5=OPEN 64=SILENT 65=SILENT, silent for 60 s",
        "50=SILENT 55=OPEN 110=SILENT, waits",
        "5=CLOSED 100=CLOSED, waits",
        "5=SILENT 6=OPEN 7=CLOSED, waits",
        "5=OPEN 7=SILENT 20=CLOSED, returned without the agent"
    })
    void onlyADeadOrRebootedMachineEndsTheWait(String probesBySecond, String outcome) {
        assertThat(after(probesBySecond)).contains(outcome);
    }

    private static String after(String probes) {
        WatchedRequest request = new WatchedRequest(0);
        try {
            for (String probe : probes.split(" ", -1)) {
                String[] parts = probe.split("=", 2);
                request.saw(
                        WatchedRequest.Port.valueOf(parts[1]),
                        TimeUnit.SECONDS.toNanos(Long.parseLong(parts[0])));
            }
            return "waits";
        } catch (IOException e) {
            return String.valueOf(e.getMessage());
        }
    }
}
