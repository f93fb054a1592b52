package io.kumki.agent.names;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class LastAddressesTest {

    private static final List<InetAddress> FIRST = List.of(InetAddress.ofLiteral("192.0.2.1"));
    private static final List<InetAddress> SECOND = List.of(InetAddress.ofLiteral("192.0.2.2"));

    private final Set<String> denied = ConcurrentHashMap.newKeySet();
    private final LastAddresses addresses = new LastAddresses(denied::contains);

    @BeforeEach
    void lookUpOnce() throws UnknownHostException {
        assertThat(addresses.of("m1", () -> FIRST)).isEqualTo(FIRST);
    }

    @Test
    void aSilentNameServerLeavesTheLastAddressAndGetsOneQuestion() throws Exception {
        CountDownLatch answer = new CountDownLatch(1);
        AtomicInteger questions = new AtomicInteger();
        Callable<List<InetAddress>> silent =
                () -> {
                    questions.incrementAndGet();
                    answer.await();
                    return SECOND;
                };

        assertThat(addresses.of("m1", silent)).isEqualTo(FIRST);
        assertThat(addresses.of("m1", silent)).isEqualTo(FIRST);
        assertThat(addresses.inDoubt("m1")).isTrue();

        answer.countDown();
        while (!addresses.last("m1").orElseThrow().equals(SECOND)) {
            Thread.onSpinWait();
        }
        assertThat(questions).hasValue(1);
    }

    @Test
    void onlyADenialRemovesTheLastAddress() throws UnknownHostException {
        assertThat(addresses.of("m1", failing("Name or service not known"))).isEqualTo(FIRST);
        assertThat(addresses.inDoubt("m1")).isTrue();

        denied.add("m1");
        while (addresses.last("m1").isPresent() || addresses.inDoubt("m1")) {
            // a host in doubt gets its last address without waiting for the lookup
            var _ = catchThrowable(() -> addresses.of("m1", failing("Temporary failure")));
        }

        assertThatThrownBy(() -> addresses.of("m1", failing("Temporary failure")))
                .isInstanceOf(UnknownHostException.class);
    }

    @Test
    void aNameThatNeverResolvedFails() {
        assertThatThrownBy(() -> addresses.of("m2", failing("Name or service not known")))
                .isInstanceOf(UnknownHostException.class)
                .hasMessage("Name or service not known");
    }

    @Test
    void javaAsksThisCache() throws UnknownHostException {
        List<InetAddress> found = List.of(InetAddress.getAllByName("LocalHost"));

        assertThat(HostNames.last("LocalHost")).contains(found);
    }

    private static Callable<List<InetAddress>> failing(String message) {
        return () -> {
            throw new UnknownHostException(message);
        };
    }
}
