package io.kumki.ctl.members;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.ctl.rest.ApiAnswer;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.Session;
import io.kumki.dcs.cluster.Member;
import io.kumki.health.Parallel;
import io.kumki.health.Report;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** Asks members for their {@link Report}. */
public final class Reports {

    private Reports() {}

    /** Asks all members at once. */
    public static List<Report> of(Session session, Collection<Member> members) {
        MemberApi api = session.api();
        return List.copyOf(
                Parallel.ask(List.copyOf(members), member -> ask(api, session.clock(), member))
                        .values());
    }

    public static Report ask(MemberApi api, Clock clock, Member member) {
        try {
            Instant sent = clock.instant();
            ApiAnswer answer = api.send(member, "GET", "patroni?fresh=true", null, MemberApi.PROBE);
            Duration offset = Report.offset(answer.date(), sent, clock.instant());
            JsonNode status = answer.json();
            return status.has("state")
                    ? new Report(member, status, Optional.empty(), offset, answer.certificateEnd())
                    : Report.failed(
                            member, "GET /patroni gave no state (status " + answer.status() + ")");
        } catch (ApiUnreachableException e) {
            return Report.failed(member, String.valueOf(e.getMessage()));
        }
    }
}
