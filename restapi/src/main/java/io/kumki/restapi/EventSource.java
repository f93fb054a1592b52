package io.kumki.restapi;

import io.vertx.core.buffer.Buffer;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The latest events of this node, numbered without gaps. Any thread may read them. */
public interface EventSource {

    /** The newest number; 0 before the first event. */
    long last();

    /** Calls {@code listener} on the writer thread for each new event. It must not throw. */
    void listen(Runnable listener);

    void forget(Runnable listener);

    /** An event in server-sent format; empty if it is no longer kept. */
    Optional<Buffer> wire(long number);

    /** Formats a server-sent event that follows the event {@code number}. */
    Buffer text(long number, Instant time, String type, Map<String, @Nullable Object> fields);

    /**
     * @param lastEventId the id of the last event that the subscriber received, or empty
     */
    Position position(String lastEventId);

    /** Where a subscriber resumes. */
    sealed interface Position {
        /** The client resumes after the last event that it received. */
        record After(long number) implements Position {}

        /** The client can't resume, and needs the full state. */
        record Lost(String reason) implements Position {}
    }
}
