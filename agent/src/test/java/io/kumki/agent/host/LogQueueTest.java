package io.kumki.agent.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.logging.ConsoleHandler;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class LogQueueTest {

    private final CountDownLatch entered = new CountDownLatch(1);
    private final Semaphore disk = new Semaphore(0);
    private final BlockingQueue<String> written = new LinkedBlockingQueue<>();

    private final Handler hanging =
            new Handler() {
                @Override
                public void publish(LogRecord entry) {
                    entered.countDown();
                    disk.acquireUninterruptibly();
                    written.add(entry.getMessage());
                }

                @Override
                public void flush() {}

                @Override
                public void close() {
                    written.add("closed");
                }
            };

    @Test
    void aLogThatHangsBlocksNoCallerAndReportsWhatItDropped() throws Exception {
        LogQueue log = LogQueue.start(() -> hanging, ConsoleHandler::new, 2);
        log.publish(new LogRecord(Level.INFO, "first"));
        entered.await();

        Stream.of("second", "third", "fourth", "fifth")
                .forEach(text -> log.publish(new LogRecord(Level.INFO, text)));

        assertThat(log.lost()).isEqualTo(2);
        disk.release(10);
        assertThat(List.of(written.take(), written.take(), written.take(), written.take()))
                .containsExactly(
                        "first",
                        "second",
                        "third",
                        "the log didn't respond, so records were dropped: 2");
        log.close();
        assertThat(written.take()).isEqualTo("closed");
    }

    @Test
    void aLogThatHangsWhileItOpensGetsItsRecordsLater() throws Exception {
        LogQueue log =
                LogQueue.start(
                        () -> {
                            disk.acquire();
                            return hanging;
                        },
                        ConsoleHandler::new,
                        2);
        log.publish(new LogRecord(Level.INFO, "first"));
        log.close();

        disk.release(10);

        assertThat(List.of(written.take(), written.take())).containsExactly("first", "closed");
    }

    @Test
    void aLogThatHangsAndThenFailsToOpenIsReplacedByTheConsole() throws Exception {
        LogQueue log =
                LogQueue.start(
                        () -> {
                            disk.acquire();
                            throw new IOException("Input/output error");
                        },
                        () -> hanging,
                        2);
        log.publish(new LogRecord(Level.INFO, "first"));

        disk.release(10);

        assertThat(written.take()).contains("can't open the log", "Input/output error");
        assertThat(written.take()).isEqualTo("first");
        log.close();
    }
}
