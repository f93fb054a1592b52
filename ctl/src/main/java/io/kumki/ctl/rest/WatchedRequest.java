package io.kumki.ctl.rest;

import io.kumki.common.net.Keepalive;
import io.kumki.dcs.cluster.UrlPlace;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A request that ends when the member's machine dies. A restart may take hours, and Java's HTTP
 * client has no keepalives. So this class probes the member's port while it waits.
 */
final class WatchedRequest {

    /** An agent needs longer than two of these to start, so the probes notice a reboot. */
    private static final Duration STEP = Duration.ofSeconds(1);

    /** Most requests end sooner, and cause no probe. */
    private static final Duration FIRST_PROBE = Duration.ofSeconds(5);

    /** The outcome of one attempt to connect. */
    enum Port {
        OPEN,
        CLOSED,
        SILENT
    }

    private long heardNanos;
    private boolean wasSilent;

    WatchedRequest(long nowNanos) {
        heardNanos = nowNanos;
    }

    /** Like {@link HttpClient#send}. */
    static <T> HttpResponse<T> send(
            HttpClient client, HttpRequest request, HttpResponse.BodyHandler<T> body)
            throws IOException, InterruptedException {
        WatchedRequest watch = new WatchedRequest(System.nanoTime());
        Future<HttpResponse<T>> answer = client.sendAsync(request, body);
        try {
            for (Duration wait = FIRST_PROBE; ; wait = STEP) {
                try {
                    return answer.get(wait.toMillis(), TimeUnit.MILLISECONDS);
                } catch (TimeoutException _) {
                    watch.saw(probe(request.uri()), System.nanoTime());
                }
            }
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException own ? own : new IOException(e.getCause());
        } finally {
            answer.cancel(true);
        }
    }

    /**
     * A closed port alone ends nothing, because a running machine closes the request's connection
     * itself.
     *
     * @throws IOException if no answer can come any more
     */
    void saw(Port port, long nowNanos) throws IOException {
        if (port == Port.CLOSED && wasSilent) {
            throw new IOException("its machine was silent, and has returned without the agent");
        }
        wasSilent = port == Port.SILENT;
        Duration limit = Keepalive.STANDARD.limit();
        if (!wasSilent) {
            heardNanos = nowNanos;
        } else if (nowNanos - heardNanos >= limit.toNanos()) {
            throw new IOException("its machine has been silent for " + limit.toSeconds() + " s");
        }
    }

    private static Port probe(URI uri) {
        int standard = UrlPlace.standardHttpPort(uri.toString());
        InetSocketAddress address =
                new InetSocketAddress(uri.getHost(), uri.getPort() < 0 ? standard : uri.getPort());
        if (address.isUnresolved()) {
            return Port.OPEN; // a failing name server is no evidence against the machine
        }
        try (Socket socket = new Socket()) {
            socket.connect(address, (int) STEP.toMillis());
            return Port.OPEN;
        } catch (ConnectException _) {
            return Port.CLOSED;
        } catch (IOException _) {
            return Port.SILENT;
        }
    }
}
