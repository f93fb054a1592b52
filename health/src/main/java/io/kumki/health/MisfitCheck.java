package io.kumki.health;

import io.kumki.health.Finding.Check;
import java.util.List;

/**
 * Reports applications that don't fit transaction pooling. Their errors are in the primary's log,
 * whichever member's pooler they use.
 */
final class MisfitCheck {

    private MisfitCheck() {}

    /**
     * A direct client can cause the same errors, so they count only if a pooler may have been used.
     */
    static List<Finding> of(List<Report> reports) {
        if (reports.stream().noneMatch(MisfitCheck::mayHaveBeenUsed)) {
            return List.of();
        }
        return reports.stream()
                .flatMap(report ->
                        report.status()
                                .at("/pooler/misfits")
                                .valueStream()
                                .map(misfit -> finding(report.name(), misfit.asText())))
                .toList();
    }

    /** A member that doesn't answer may have a pooler with clients. */
    private static boolean mayHaveBeenUsed(Report report) {
        return report.failure().isPresent() || report.status().at("/pooler/used").asBoolean();
    }

    private static Finding finding(String member, String misfit) {
        return Check.pooler
                .warning(
                        "on " + member + ", " + misfit,
                        "If that application uses a pooler, move it to HAProxy's port 5000 or PostgreSQL's own port, or give it the settings in docs/tasks/pooler.md.")
                .withCode("pooler-misfit");
    }
}
