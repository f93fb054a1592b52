package io.kumki.restapi;

import io.kumki.health.LossFacts;
import io.kumki.health.MemberFacts;
import io.kumki.health.Verdict;
import io.vertx.core.Future;
import java.util.Map;
import java.util.Optional;

/** The verdict on the cluster's health. Calls and completions may happen on any thread. */
public interface HealthControl {

    /** A verdict, and the body of {@code GET /verdict} for it. */
    record Examination(Verdict verdict, Map<String, Object> document) {}

    /** Checks the cluster, unless that was done a moment ago. */
    Future<Examination> examine();

    /** How old the results of this member's self-tests may be. */
    enum Freshness {
        /** Up to some minutes, so that regular readers cost little. */
        RECENT,
        /** A few seconds, for an operator who has just changed something. */
        NEW
    }

    /** What only this member can report. */
    Future<MemberFacts> facts(Freshness freshness);

    /** What only this member has, if it runs the primary. */
    Future<LossFacts> losses();

    /** The last verdict, from memory, if it is recent. Starts the next check if one is due. */
    Optional<Verdict> sample();
}
