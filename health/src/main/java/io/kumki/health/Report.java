package io.kumki.health;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.kumki.dcs.cluster.Amounts;
import io.kumki.dcs.cluster.ApplicationNames;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.ReplicationState;
import io.kumki.dcs.cluster.ServerState;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What a member's agent says about itself right now. Its key in etcd can be one ttl old.
 *
 * @param status the answer to {@code GET /patroni}; without fields if there is a {@code failure}
 * @param clockOffset how far its clock is at least ahead of the local one; negative if behind
 */
public record Report(
        Member member,
        JsonNode status,
        Optional<String> failure,
        Duration clockOffset,
        Optional<Instant> certificateEnd) {

    /** The report of a member that gave no usable answer. */
    public static Report failed(Member member, String why) {
        return new Report(
                member,
                MissingNode.getInstance(),
                Optional.of(why),
                Duration.ZERO,
                Optional.empty());
    }

    /** The report of the member that holds the leader key. */
    public static Optional<Report> ofLeader(ClusterView view, List<Report> reports) {
        return reports.stream().filter(report -> report.leads(view)).findFirst();
    }

    /** The least offset of a clock that showed {@code date}, in whole seconds, during a request. */
    public static Duration offset(Optional<Instant> date, Instant asked, Instant received) {
        Instant sent = asked.truncatedTo(ChronoUnit.SECONDS);
        Instant shown = date.orElse(sent);
        Instant nearest = shown.isBefore(sent) ? sent : shown.isAfter(received) ? received : shown;
        return Duration.between(nearest, shown);
    }

    public String name() {
        return member.name().value();
    }

    public boolean leads(ClusterView view) {
        return view.leadership().heldBy(member.name());
    }

    public boolean isReserve(ClusterView view) {
        return view.reserve().equals(Optional.of(member.name()));
    }

    public Optional<String> text(String field) {
        return Optional.of(status.path(field).asText("")).filter(text -> !text.isEmpty());
    }

    public ServerState state() {
        return new ServerState(text("state").orElse("unreachable"));
    }

    public boolean running() {
        return state().is(ServerState.RUNNING);
    }

    /**
     * How long the leader expects an event to stop writes, such as {@code about 4 s}.
     *
     * @param event {@code failover}, {@code crash} or {@code crash_recovery}
     */
    Optional<String> estimate(String event) {
        return Optional.ofNullable(status.path("estimated_seconds").get(event))
                .map(seconds -> "about " + Math.max(1, Math.round(seconds.asDouble())) + " s");
    }

    /** Whether its server takes writes. */
    public boolean primary() {
        return running() && status.path("xlog").has("location");
    }

    /** Whether its server runs, while its key still shows an earlier state or role. */
    boolean isAheadOfItsKey() {
        return running() && !(member.status().running() && member.status().primary() == primary());
    }

    /** 0 if unknown. */
    public int timeline() {
        return status.path("timeline").asInt();
    }

    /** The end of the WAL that it has; 0 if unknown. */
    public long positionBytes() {
        JsonNode wal = status.path("xlog");
        return Math.max(
                wal.path("location").asLong(),
                Math.max(wal.path("received_location").asLong(), replayedBytes()));
    }

    public long replayedBytes() {
        return status.path("xlog").path("replayed_location").asLong();
    }

    /** Patroni before 3.0.4 doesn't report this itself, but the member that sends the WAL does. */
    public boolean streams(List<Report> group) {
        if (status.has("kumki") || status.has("replication_state")) {
            return running()
                    && text("replication_state")
                            .equals(Optional.of(ReplicationState.STREAMING.text()));
        }
        return running()
                && group.stream()
                        .flatMap(other -> other.status.path("replication").valueStream())
                        .anyMatch(sender ->
                                sender.path("application_name")
                                                .asText()
                                                .equals(ApplicationNames.of(name()))
                                        && sender.path("state").asText().equals("streaming"));
    }

    /** Why a standby makes no progress, even if it reports that it streams. */
    public Optional<String> standstill() {
        if (status.path("xlog").path("paused").asBoolean()) {
            return Optional.of(name() + " has paused its replay");
        }
        return Optional.ofNullable(status.path("standstill").path("reason").textValue())
                .map(reason -> name() + " is stalled: " + reason);
    }

    /** The permanent logical slots whose consumers would miss changes after its promotion. */
    public List<String> unreadySlots() {
        return status.path("logical_slots_ready")
                .propertyStream()
                .filter(slot -> !slot.getValue().asBoolean())
                .map(Map.Entry::getKey)
                .toList();
    }

    /** The state, with the progress of a base backup or the reason for a delay. */
    public String activity() {
        JsonNode copy = status.path("clone");
        if (copy.has("bytes")) {
            return state()
                    + ", "
                    + Amounts.bytes(copy.path("bytes").asLong())
                    + (copy.has("total_bytes")
                            ? " of " + Amounts.bytes(copy.path("total_bytes").asLong())
                            : "");
        }
        return state()
                + failure.or(() -> text("trouble"))
                        .or(() ->
                                Optional.ofNullable(
                                        status.path("rejoin").path("reason").textValue()))
                        .map(why -> ", " + why)
                        .orElse("");
    }
}
