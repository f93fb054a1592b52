package io.kumki.restapi.metrics;

import io.kumki.dcs.cluster.ClusterView;
import io.kumki.health.Question;
import io.kumki.health.TransactionAges;
import io.kumki.health.Verdict;
import io.kumki.restapi.HealthControl;
import io.kumki.restapi.NodeView;
import io.kumki.restapi.probes.Probes;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The verdict as {@code kumki_health_*}. The leader exports it, or every member while there is no
 * leader.
 */
final class HealthMetrics {

    private final SampledMeters meters;
    private final NodeView view;

    HealthMetrics(MeterRegistry registry, NodeView view) {
        this.meters = new SampledMeters(registry);
        this.view = view;
    }

    void update(Probes probes) {
        boolean responsible =
                probes.leads() || probes.cluster().flatMap(ClusterView::leader).isEmpty();
        meters.replaceAll(() ->
                view.health()
                        .filter(_ -> responsible)
                        .flatMap(HealthControl::sample)
                        .ifPresent(this::export));
    }

    private void export(Verdict verdict) {
        meters.gauge(
                "kumki_health_timestamp_seconds",
                "When the cluster was last checked",
                verdict.time().getEpochSecond());
        meters.gauge(
                "kumki_health_status",
                "1 for the verdict on the cluster",
                1,
                "status",
                verdict.status().name());
        for (Question question : Question.values()) {
            meters.gauge(
                    "kumki_health_answer",
                    "1 for the answer to each question",
                    1,
                    "question",
                    question.name(),
                    "answer",
                    verdict.reply(question).answer().name());
        }
        verdict.findings().stream()
                .collect(
                        Collectors.groupingBy(
                                one -> Map.entry(one.check(), one.severity()),
                                Collectors.counting()))
                .forEach((kind, count) ->
                        meters.gauge(
                                "kumki_health_findings",
                                "Findings that kumkictl doctor explains",
                                count,
                                "check",
                                kind.getKey().name(),
                                "level",
                                kind.getValue().label()));
        for (Question question : Question.values()) {
            verdict.reply(question)
                    .evidenceAge()
                    .ifPresent(age ->
                            meters.gauge(
                                    "kumki_health_evidence_age_seconds",
                                    "The age of the oldest test behind a yes, when the cluster was checked",
                                    age.toSeconds(),
                                    "question",
                                    question.name()));
        }
        verdict.transactions().ifPresent(this::export);
        verdict.restorableUntil()
                .ifPresent(time ->
                        meters.gauge(
                                "kumki_health_restorable_timestamp_seconds",
                                "About the latest time that a restore could reach",
                                time.getEpochSecond()));
    }

    private void export(TransactionAges ages) {
        meters.gauge(
                "kumki_health_transaction_id_age",
                "The age of the oldest unfrozen transaction ID; writes stop before 2147483647",
                ages.ids());
        meters.gauge(
                "kumki_health_multixact_id_age",
                "The age of the oldest multixact ID; the same limit applies",
                ages.multixactIds());
        meters.gauge(
                "kumki_health_prepared_transaction_seconds",
                "The age of the oldest prepared transaction; 0 without one",
                ages.prepared().toSeconds());
    }
}
