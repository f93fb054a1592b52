package io.kumki.ctl.members;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.kumki.ctl.output.Timestamps;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.Groups;
import io.kumki.ctl.session.Session;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.health.Parallel;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The cells of {@code list --replay}. etcd doesn't have these values, so the members are asked.
 *
 * @param lastReplayed when the primary committed the last replayed transaction
 * @param lagSeconds the age of that transaction; 0 if the standby has replayed all of the leader's
 *     WAL
 */
public record ReplayTime(String lastReplayed, Object lagSeconds) {

    static final ReplayTime NONE = new ReplayTime("", "");
    private static final String UNKNOWN = "unknown";

    /** For every member except the leaders. */
    public static Map<Member, ReplayTime> ask(Session session, Groups groups) {
        MemberApi api = session.api();
        Map<Member, ReplayTime> times = new LinkedHashMap<>();
        for (ClusterView view : groups.views().values()) {
            // the leader is asked first, so that a standby which keeps up has reached its position
            JsonNode leader =
                    view.leaderMember()
                            .map(member -> wal(api, member))
                            .orElse(MissingNode.getInstance());
            long end =
                    leader.path("location")
                            .asLong(leader.path("replayed_location").asLong(Long.MAX_VALUE));
            List<Member> standbys =
                    view.members().values().stream()
                            .filter(member -> !view.leadership().heldBy(member.name()))
                            .toList();
            times.putAll(
                    Parallel.ask(standbys, member -> of(wal(api, member), end, session.clock())));
        }
        return times;
    }

    static ReplayTime of(JsonNode wal, long leaderPosition, Clock clock) {
        Optional<Instant> time =
                Timestamps.parse(wal.path("replayed_timestamp").asText(), clock)
                        .map(OffsetDateTime::toInstant);
        String shown = time.map(at -> Timestamps.seconds(at, clock)).orElse(UNKNOWN);
        if (wal.path("replayed_location").asLong() >= leaderPosition) {
            return new ReplayTime(shown, 0L);
        }
        return new ReplayTime(
                shown,
                time.<Object>map(at ->
                                Math.max(0, Duration.between(at, clock.instant()).toSeconds()))
                        .orElse(UNKNOWN));
    }

    private static JsonNode wal(MemberApi api, Member member) {
        try {
            return api.send(member, "GET", "patroni?fresh=true", null, MemberApi.PROBE)
                    .json()
                    .path("xlog");
        } catch (ApiUnreachableException _) {
            return MissingNode.getInstance(); // the table shows it as unknown
        }
    }
}
