package io.kumki.health;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.health.Finding.Check;
import io.kumki.health.Finding.Severity;
import io.kumki.health.Question.Answer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** What the verdict of a Citus worker group adds to the coordinator's. Pure. */
public final class WorkerVerdicts {

    private static final Set<String> GOOD = Set.of(Answer.yes.name(), Answer.off.name());

    private WorkerVerdicts() {}

    /**
     * @param verdict the answer of one of its members to {@code GET /verdict}
     */
    public static List<Finding> of(int group, JsonNode verdict) {
        if (!verdict.has("answers")) {
            return List.of(
                    Check.citus
                            .note(
                                    "group " + group + " reports no verdict",
                                    "This needs Kumki there.")
                            .answers(Answer.unknown, Question.general()));
        }
        List<Finding> findings =
                new ArrayList<>(
                        verdict.path("findings")
                                .valueStream()
                                .map(FactsJson::finding)
                                .filter(one ->
                                        one.severity() != Severity.NOTE || !one.effects().isEmpty())
                                .map(one -> one.about("group " + group))
                                .toList());
        for (Question question : Question.values()) {
            JsonNode reply = verdict.path("answers").path(question.name());
            if (!GOOD.contains(reply.path("answer").asText())
                    && findings.stream().noneMatch(one -> one.effectOn(question).isPresent())) {
                findings.add(
                        Check.citus
                                .note(
                                        "group " + group + ": " + reply.path("reason").asText(),
                                        "Run kumkictl doctor.")
                                .answers(Answer.unknown, question));
            }
        }
        // all groups share one etcd and one map of sites, which the coordinator checks itself
        findings.removeIf(one -> one.concernsAllGroups() && one.severity() != Severity.CRITICAL);
        return List.copyOf(findings);
    }

    public static Finding missing(int group, String why) {
        return Check.citus
                .unknown("group " + group + " wasn't checked: " + why, "Run kumkictl doctor.")
                .answers(Answer.unknown, Question.general());
    }
}
