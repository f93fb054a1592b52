package io.kumki.ctl.doctor;

import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.session.Session;
import io.kumki.dcs.cluster.Member;
import io.kumki.health.MemberFacts;
import io.kumki.health.Parallel;
import io.kumki.health.Proofs;
import io.kumki.health.Rehearsal;
import io.kumki.health.Report;
import io.kumki.health.ServerFacts;
import java.util.List;

/** Gathers the verdict's evidence that the standbys could do the leader's job. */
public final class StandbyEvidence {

    private StandbyEvidence() {}

    public static Proofs proofs(Session session, Rehearsal rehearsal) {
        return new Proofs(
                rehearsal.view(),
                rehearsal.reports(),
                Parallel.ask(
                        rehearsal.reports().stream()
                                .filter(Report::running)
                                .map(Report::member)
                                .toList(),
                        member -> facts(session, member)),
                List.of());
    }

    private static MemberFacts facts(Session session, Member member) {
        try {
            return Doctor.ask(session, member);
        } catch (ApiUnreachableException | IllegalArgumentException e) {
            return MemberFacts.missing(String.valueOf(e.getMessage()), ServerFacts.NONE);
        }
    }
}
