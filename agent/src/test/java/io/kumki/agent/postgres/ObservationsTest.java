package io.kumki.agent.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.DataDirectory;
import io.kumki.ha.model.LocalServer.Postmaster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ObservationsTest {

    private static final LocalServer WHOLE = server(Postmaster.RUNNING);
    private static final LocalServer WITHOUT_QUERY = server(Postmaster.STARTING);

    private volatile CountDownLatch disk = new CountDownLatch(1);
    private final Map<Thread, Semaphore> endedOrHangs = new ConcurrentHashMap<>();
    private final List<Thread> hanging = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private final Logger log = Logger.getLogger(HangingCalls.class.getName());
    private final Handler handler =
            new Handler() {
                @Override
                public void publish(LogRecord entry) {
                    warnings.add(entry.getMessage());
                }

                @Override
                public void flush() {}

                @Override
                public void close() {}
            };
    private volatile boolean newCallsHang = true;
    private final AtomicLong nowNanos = new AtomicLong();

    private final Observations observations =
            new Observations(
                    this::whole, () -> WITHOUT_QUERY, () -> false, this::execute, nowNanos::get);

    @BeforeEach
    void listen() {
        log.addHandler(handler);
    }

    @AfterEach
    void end() throws InterruptedException {
        log.removeHandler(handler);
        diskResponds();
    }

    @Test
    void oneCallThatNeverEndsDoesNotBlindTheAgentForGood() {
        assertThat(observations.next().join()).isEqualTo(WITHOUT_QUERY);
        newCallsHang = false;

        assertThat(after(Duration.ofSeconds(8))).isEqualTo(WITHOUT_QUERY);

        assertThat(after(Duration.ofSeconds(1))).isEqualTo(WHOLE);
        assertThat(after(Duration.ofHours(1))).isEqualTo(WHOLE);
    }

    @Test
    void aLaterCallThatEndsShowsThatTheWayWorks() {
        var _ = observations.next();
        newCallsHang = false;

        assertThat(after(Duration.ofSeconds(1))).isEqualTo(WHOLE);
        assertThat(after(Duration.ofSeconds(10))).isEqualTo(WHOLE);
        assertThat(warnings).isEmpty();
    }

    @Test
    void aDiskThatHangsCostsFewThreadsAndOneWarning() throws InterruptedException {
        var _ = observations.next();

        for (int turn = 0; turn < 15; turn++) {
            assertThat(after(Duration.ofSeconds(8))).isEqualTo(WITHOUT_QUERY);
        }
        assertThat(hanging).as("the calls after 0, 8, 16, 32 and 64 s").hasSize(5);
        for (int turn = 0; turn < 100; turn++) {
            assertThat(after(Duration.ofMinutes(5))).isEqualTo(WITHOUT_QUERY);
        }

        assertThat(hanging).hasSize(HangingCalls.MOST_HANGING);
        assertThat(warnings)
                .singleElement()
                .asString()
                .contains("doesn't end", "ObservationsTest.java:");
        diskResponds();
        assertThat(after(Duration.ZERO)).isEqualTo(WHOLE);
    }

    @Test
    void aLateAnswerIsASignOfLifeForAMoment() throws InterruptedException {
        LocalServer silent = server(Postmaster.RUNNING);
        Observations slow =
                new Observations(
                        () -> whole().refusing(),
                        () -> silent,
                        () -> false,
                        this::execute,
                        nowNanos::get);
        assertThat(slow.next().join().silent()).isTrue();

        nowNanos.addAndGet(Duration.ofSeconds(3).toNanos());
        diskResponds();
        disk = new CountDownLatch(1);
        newCallsHang = true;

        assertThat(slow.next().join().silent()).isFalse();

        nowNanos.addAndGet(Duration.ofSeconds(8).toNanos());
        assertThat(slow.next().join().silent()).isTrue();
    }

    private LocalServer after(Duration time) {
        nowNanos.addAndGet(time.toNanos());
        return observations.next().join();
    }

    private void diskResponds() throws InterruptedException {
        newCallsHang = false;
        disk.countDown();
        for (Thread thread : hanging) {
            thread.join();
        }
    }

    private LocalServer whole() throws InterruptedException {
        if (newCallsHang) {
            hanging.add(Thread.currentThread());
            Objects.requireNonNull(endedOrHangs.get(Thread.currentThread())).release();
            disk.await();
        }
        return WHOLE;
    }

    /** Returns once the task has ended or hangs, so that the tests needn't wait. */
    private void execute(Runnable task) {
        Semaphore signal = new Semaphore(0);
        Thread.ofPlatform()
                .daemon()
                .start(() -> {
                    endedOrHangs.put(Thread.currentThread(), signal);
                    task.run();
                    signal.release();
                });
        signal.acquireUninterruptibly();
    }

    private static LocalServer server(Postmaster state) {
        return new LocalServer(new DataDirectory.Empty(), state, Optional.empty(), new TreeMap<>());
    }
}
