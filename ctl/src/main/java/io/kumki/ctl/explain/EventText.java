package io.kumki.ctl.explain;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kumki.ctl.output.Timestamps;
import io.kumki.ctl.rest.EventStream.Event;
import io.kumki.dcs.cluster.Amounts;
import java.time.Clock;
import java.time.Instant;
import java.time.OffsetDateTime;

/** An event as a line for people, or as a line of JSON. */
public final class EventText {

    private EventText() {}

    public static Instant time(Event event, Clock clock) {
        return Timestamps.parse(event.text("time"), clock)
                .map(OffsetDateTime::toInstant)
                .orElseGet(clock::instant);
    }

    public static String line(Event event, Clock clock) {
        return Timestamps.seconds(time(event, clock), clock)
                + "  "
                + event.text("node")
                + "  "
                + sentence(event).replaceAll("\\p{Cntrl}+", " ");
    }

    public static String json(Event event) {
        return (event.data() instanceof ObjectNode fields
                        ? fields.deepCopy().put("type", event.type())
                        : event.data())
                .toString();
    }

    /**
     * Decisions without an action are many, and each member repeats what the others report about
     * themselves.
     */
    public static boolean routine(Event event) {
        return switch (event.type()) {
            case "decision" -> event.data().path("actions").isEmpty();
            case "member" -> event.text("change").equals("changed");
            default -> false;
        };
    }

    private static String sentence(Event event) {
        JsonNode data = event.data();
        return switch (event.type()) {
            case "role", "state" ->
                    event.type() + ": " + event.text("before") + " -> " + event.text(event.type());
            case "leader" ->
                    !data.path("known").asBoolean()
                            ? "can't confirm which member leads"
                            : event.text("leader").isEmpty()
                                    ? "sees no leader"
                                    : "sees " + event.text("leader") + " as the leader";
            case "member" ->
                    "sees that " + data.at("/member/name").asText() + " " + event.text("change");
            case "decision" ->
                    event.text("rule")
                            + ": "
                            + event.text("reason")
                            + (event.text("outcome").equals("done")
                                    ? ""
                                    : " (" + event.text("outcome") + ")");
            case "operation-begin" -> "began: " + event.text("operation");
            case "operation-progress" ->
                    event.text("operation")
                            + ": "
                            + Amounts.bytes(data.path("bytes").asLong())
                            + " copied";
            case "operation-end" ->
                    "ended after "
                            + event.text("took_ms")
                            + " ms: "
                            + event.text("operation")
                            + " ("
                            + event.text("outcome")
                            + ")";
            case "reset" ->
                    "is now: "
                            + data.at("/patroni/role").asText()
                            + ", "
                            + data.at("/patroni/state").asText()
                            + (event.text("reason").equals("first")
                                    ? ""
                                    : " (events may be missing: " + event.text("reason") + ")");
            default -> event.type() + " " + data;
        };
    }
}
