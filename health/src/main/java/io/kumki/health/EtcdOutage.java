package io.kumki.health;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.health.Finding.Check;
import io.kumki.health.Question.Answer;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** What can still be said about writes while etcd can't be read. Pure. */
public final class EtcdOutage {
    private static final String CODE = "no_etcd_majority";

    private static final String REMEDY =
            "Start etcd's servers, or repair the network and the certificates. If most machines are lost for good, see \"After the loss of two machines\" in docs/trouble/emergencies.md.";

    private EtcdOutage() {}

    /**
     * Empty while a member takes writes, as in failsafe mode.
     *
     * @param reports of the members that etcd listed last
     */
    public static Optional<Finding> of(String cluster, Collection<Report> reports) {
        List<String> silent =
                reports.stream()
                        .filter(report -> report.failure().isPresent())
                        .map(Report::name)
                        .toList();
        if (silent.size() == reports.size() || reports.stream().anyMatch(Report::primary)) {
            return Optional.empty();
        }
        String problem =
                "no majority of etcd's servers answers, and no member "
                        + (silent.isEmpty()
                                ? "takes writes"
                                : "that answers takes writes (no answer from "
                                        + String.join(", ", silent)
                                        + ")");
        return Optional.of(
                Check.etcd
                        .critical(
                                problem,
                                silent.isEmpty() && reports.size() > 1
                                        ? REMEDY
                                        : REMEDY
                                                + " In a cluster of kumkictl init, the survivor then takes writes alone after: kumkictl survive "
                                                + cluster)
                        .answers(Answer.no, Question.write, Question.failover)
                        .withCode(CODE));
    }

    /** That finding in an agent's answer to {@code GET /verdict}, if it has it. */
    public static List<Finding> in(JsonNode verdict) {
        return verdict.path("findings")
                .valueStream()
                .map(FactsJson::finding)
                .filter(one -> one.code().equals(Optional.of(CODE)))
                .toList();
    }
}
