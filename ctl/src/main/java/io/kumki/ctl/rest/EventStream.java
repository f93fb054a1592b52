package io.kumki.ctl.rest;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.Iterator;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** The server-sent events of one member. */
public final class EventStream implements AutoCloseable {

    /** Three of the agent's heartbeats. */
    private static final Duration SILENCE = Duration.ofSeconds(15);

    /** An event with its JSON document. */
    public record Event(String type, JsonNode data) {

        public String text(String field) {
            return data.path(field).asText("");
        }
    }

    private final Stream<String> body;
    private final Iterator<String> lines;

    EventStream(Stream<String> body) {
        this.body = body;
        this.lines = body.iterator();
    }

    /** Blocks until the next event arrives. */
    public Event next() throws ApiUnreachableException {
        String type = "";
        while (true) {
            String line = nextLine();
            String value = line.substring(line.indexOf(':') + 1).strip();
            if (line.startsWith("event:")) {
                type = value;
            } else if (line.startsWith("data:")) {
                return new Event(type, JsonAnswers.parse(value));
            }
        }
    }

    /** The HTTP client has no time-out for reading a body. */
    private String nextLine() throws ApiUnreachableException {
        FutureTask<String> read = new FutureTask<>(lines::next);
        Thread.startVirtualThread(read);
        try {
            return read.get(SILENCE.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw new ApiUnreachableException("the connection was closed", e);
        } catch (TimeoutException e) {
            throw new ApiUnreachableException("no heartbeat for " + SILENCE.toSeconds() + " s", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ApiUnreachableException("interrupted", e);
        } finally {
            read.cancel(true);
        }
    }

    @Override
    public void close() {
        body.close();
    }
}
