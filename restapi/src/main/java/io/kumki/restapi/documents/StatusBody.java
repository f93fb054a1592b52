package io.kumki.restapi.documents;

import io.kumki.restapi.Lease;
import io.kumki.restapi.http.Json;
import io.kumki.restapi.probes.Probes;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Caches the status document's bytes, because probes are far more frequent than new snapshots.
 *
 * <p>Used on one event loop.
 */
public final class StatusBody {

    /**
     * The lease's time is rounded down to this, so that one encoded answer serves many requests.
     */
    private static final long LEASE_STEP_MILLIS = 10;

    private @Nullable Kept kept;
    private @Nullable WithLease withLease;

    private record Kept(Probes.Moment moment, Buffer bytes) {}

    private record WithLease(Buffer document, long leftMillis, Buffer bytes) {}

    /** The body of health checks. */
    public Buffer of(Probes probes) {
        Kept now = kept;
        if (now == null || !now.moment().matches(probes)) {
            now = new Kept(probes.moment(), Json.write(StatusDocument.of(probes)));
            kept = now;
        }
        return now.bytes();
    }

    /** Appends the time left on the lease, the only field that changes constantly. */
    public Buffer withLease(Probes probes) {
        Buffer document = of(probes);
        return probes.lease().map(lease -> withLease(document, lease)).orElse(document);
    }

    @SuppressWarnings("ReferenceEquality") // a cached document is the same object
    private Buffer withLease(Buffer document, Lease lease) {
        long leftMillis = lease.left().toMillis() / LEASE_STEP_MILLIS * LEASE_STEP_MILLIS;
        WithLease now = withLease;
        if (now == null || now.document() != document || now.leftMillis() != leftMillis) {
            Lease rounded = new Lease(Duration.ofMillis(leftMillis), lease.ttl());
            Buffer bytes =
                    Buffer.buffer(document.length() + 64)
                            .appendBuffer(document, 0, document.length() - 1)
                            .appendString(", \"lease\": ")
                            .appendBuffer(Json.write(rounded.fields()))
                            .appendString("}");
            now = new WithLease(document, leftMillis, bytes);
            withLease = now;
        }
        return now.bytes();
    }
}
