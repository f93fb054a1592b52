package io.kumki.agent.lease;

import io.kumki.common.background.PeriodicWork;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Exchanges lines with the lease guard, on a thread of its own. Thread-safe. */
final class GuardSocket {

    private static final Logger LOG = LoggerFactory.getLogger(GuardSocket.class);

    /** The pause after a failed connection doubles, from the first to the last. */
    private static final Duration FIRST_PAUSE = Duration.ofMillis(5);

    private static final Duration LAST_PAUSE = Duration.ofSeconds(5);

    private static final int LONGEST_LINE = 4096;

    private final UnixDomainSocketAddress address;
    private final Consumer<Optional<String>> listener;
    private final Queue<ByteBuffer> unsent = new ConcurrentLinkedQueue<>();
    private final Semaphore guardStarted = new Semaphore(0);
    private final Selector selector;
    private final Thread thread;
    private long pauseMillis = FIRST_PAUSE.toMillis();

    /**
     * @param listener gets each line, and nothing when a connection has ended
     */
    GuardSocket(Path socket, Consumer<Optional<String>> listener) throws IOException {
        this.address = UnixDomainSocketAddress.of(socket);
        this.listener = listener;
        this.selector = Selector.open();
        this.thread = Thread.ofPlatform().daemon().name("lease-guard").unstarted(this::run);
    }

    void start() {
        thread.start();
    }

    void stop() {
        thread.interrupt();
    }

    /** The line is lost if the connection ends first. */
    void send(String line) {
        unsent.add(StandardCharsets.US_ASCII.encode(line + "\n"));
        selector.wakeup();
    }

    /** Connects again without a pause. */
    void expectGuard() {
        guardStarted.release();
    }

    private void run() {
        PeriodicWork.repeatHere(
                LOG, "the connection to the lease guard failed", LAST_PAUSE, this::connect);
    }

    private void connect() throws InterruptedException {
        try (SocketChannel channel = SocketChannel.open(address)) {
            pauseMillis = FIRST_PAUSE.toMillis();
            unsent.clear();
            try {
                exchange(channel);
            } finally {
                listener.accept(Optional.empty());
            }
        } catch (IOException e) {
            LOG.atDebug().addKeyValue("error", e.toString()).log("no lease guard is connected");
        }
        pauseMillis =
                guardStarted.tryAcquire(pauseMillis, TimeUnit.MILLISECONDS)
                        ? FIRST_PAUSE.toMillis()
                        : Math.min(2 * pauseMillis, LAST_PAUSE.toMillis());
    }

    /** Returns when the guard has ended. */
    private void exchange(SocketChannel channel) throws IOException {
        SelectionKey key =
                channel.configureBlocking(false).register(selector, SelectionKey.OP_READ);
        ByteBuffer bytes = ByteBuffer.allocate(LONGEST_LINE);
        StringBuilder text = new StringBuilder();
        while (channel.read(bytes.clear()) >= 0) {
            text.append(StandardCharsets.US_ASCII.decode(bytes.flip()));
            for (int end = text.indexOf("\n"); end >= 0; end = text.indexOf("\n")) {
                listener.accept(Optional.of(text.substring(0, end)));
                text.delete(0, end + 1);
            }
            key.interestOps(SelectionKey.OP_READ | (sendsAll(channel) ? 0 : SelectionKey.OP_WRITE));
            selector.select(_ -> {});
        }
    }

    private boolean sendsAll(SocketChannel channel) throws IOException {
        for (ByteBuffer line = unsent.peek(); line != null; line = unsent.peek()) {
            channel.write(line);
            if (line.hasRemaining()) {
                return false;
            }
            unsent.remove();
        }
        return true;
    }
}
