package io.kumki.restapi.server;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls the local {@code GET /liveness} over a real socket from a separate thread. Any answer shows
 * that the listener works, even 503 or a refused certificate. After several calls without an
 * answer, the listener counts as unresponsive.
 *
 * <p>A call costs an idle agent much CPU time. So most calls are skipped while the listener's
 * thread is seen to run, and the last call was answered.
 */
final class SelfProbe implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SelfProbe.class);

    private static final byte[] REQUEST =
            "GET /liveness HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    /** The most calls in a row that are skipped. */
    static final int SKIPS = 5;

    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(task -> {
                Thread own = new Thread(task, "kumki-rest-self-probe");
                own.setDaemon(true);
                return own;
            });
    private final Supplier<Target> target;
    private final LongSupplier progress;
    private final Pace pace;
    private final Consumer<String> unresponsive;
    private int failures;
    private int skipped;
    private long lastProgress;

    /**
     * @param interval from one call to the next
     * @param patience the timeout of one call
     * @param failures after this many consecutive failures the listener counts as unresponsive
     */
    record Pace(Duration interval, Duration patience, int failures) {
        static final Pace USUAL = new Pace(Duration.ofSeconds(5), Duration.ofSeconds(3), 3);
    }

    /** Where the listener should be. */
    record Target(String host, int port, boolean tls) {}

    SelfProbe(
            Supplier<Target> target,
            LongSupplier progress,
            Pace pace,
            Consumer<String> unresponsive) {
        this.target = target;
        this.progress = progress;
        this.pace = pace;
        this.unresponsive = unresponsive;
    }

    /**
     * @param progress a number that grows while the listener's thread runs
     * @param unresponsive called with the last failure each time the listener counts as
     *     unresponsive
     */
    static SelfProbe start(
            Supplier<Target> target,
            LongSupplier progress,
            Pace pace,
            Consumer<String> unresponsive) {
        SelfProbe probe = new SelfProbe(target, progress, pace, unresponsive);
        long millis = pace.interval().toMillis();
        Future<?> _ =
                probe.thread.scheduleWithFixedDelay(
                        probe::look, millis, millis, TimeUnit.MILLISECONDS);
        return probe;
    }

    /** Must not throw, or the executor would stop scheduling it. */
    void look() {
        try {
            long before = lastProgress;
            lastProgress = progress.getAsLong();
            if (failures == 0 && lastProgress != before && skipped < SKIPS) {
                skipped++;
                return;
            }
            skipped = 0;
            Optional<String> failure = failure(target.get(), pace.patience());
            failures = failure.isPresent() ? failures + 1 : 0;
            if (failures >= pace.failures()) {
                failures = 0;
                unresponsive.accept(failure.orElse(""));
            }
        } catch (RuntimeException | Error e) {
            LOG.atError().setCause(e).log("the REST API's self-check failed");
        }
    }

    /** Why the target doesn't answer; empty if it does. */
    static Optional<String> failure(Target target, Duration patience) {
        int millis = (int) patience.toMillis();
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(address(target.host()), target.port()), millis);
            socket.setSoTimeout(millis);
            return target.tls() ? secure(socket, target) : answer(socket);
        } catch (IOException e) {
            return Optional.of(e.toString());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK has no TLS", e);
        }
    }

    private static Optional<String> answer(Socket socket) throws IOException {
        socket.getOutputStream().write(REQUEST);
        return socket.getInputStream().read() < 0
                ? Optional.of("the connection was closed without an answer")
                : Optional.empty();
    }

    private static Optional<String> secure(Socket socket, Target target)
            throws IOException, GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        TrustAll trust = new TrustAll();
        context.init(null, new TrustManager[] {trust}, null);
        try (SSLSocket tls =
                (SSLSocket)
                        context.getSocketFactory()
                                .createSocket(socket, target.host(), target.port(), true)) {
            return answer(tls);
        } catch (SocketException e) {
            // a listener that requires a client certificate may close before the request is sent
            return trust.sawCertificate ? Optional.empty() : Optional.of(e.toString());
        } catch (SSLException e) {
            // a TLS alert, such as for the missing client certificate, is an answer
            return silence(e) ? Optional.of(e.toString()) : Optional.empty();
        }
    }

    private static boolean silence(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof SocketTimeoutException || cause instanceof EOFException) {
                return true;
            }
        }
        return false;
    }

    /** A listener on all interfaces is reachable on loopback. */
    private static InetAddress address(String host) throws IOException {
        InetAddress address = InetAddress.getByName(host);
        if (!address.isAnyLocalAddress()) {
            return address;
        }
        return InetAddress.ofLiteral(address.getAddress().length == 4 ? "127.0.0.1" : "::1");
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }

    /** Trusts any certificate, because the check sends no secret and ignores the content. */
    private static final class TrustAll implements X509TrustManager {
        private boolean sawCertificate;

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {
            sawCertificate = true;
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
