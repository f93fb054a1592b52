package io.kumki.restapi.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

class SelfProbeTest {

    private static final SelfProbe.Pace PACE =
            new SelfProbe.Pace(Duration.ofDays(1), Duration.ofMillis(10), 3);

    @Test
    void noCallIsSkippedWhileTheListenersThreadHangs() throws IOException {
        assertThat(checksUntilSilenceIsReported(() -> 0)).isEqualTo(PACE.failures());
    }

    @Test
    void aSilentSocketIsFoundAlthoughTheListenersThreadRuns() throws IOException {
        assertThat(checksUntilSilenceIsReported(new AtomicLong()::incrementAndGet))
                .isEqualTo(SelfProbe.SKIPS + PACE.failures());
    }

    private static int checksUntilSilenceIsReported(LongSupplier progress) throws IOException {
        List<String> reports = new ArrayList<>();
        try (ServerSocket mute = new ServerSocket(0, 5, InetAddress.ofLiteral("127.0.0.1"));
                SelfProbe probe =
                        new SelfProbe(
                                () -> new SelfProbe.Target("127.0.0.1", mute.getLocalPort(), false),
                                progress,
                                PACE,
                                reports::add)) {
            int checks = 0;
            for (; reports.isEmpty() && checks < 100; checks++) {
                probe.look();
            }
            return checks;
        }
    }
}
