package io.kumki.health;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.dcs.EtcdMember;
import io.kumki.dcs.cluster.LeaderChanges;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The body of {@code GET /verdict}. It has nothing that needs a password elsewhere. */
public final class VerdictJson {

    private VerdictJson() {}

    public static Map<String, Object> write(Verdict confidential, Optional<Evidence> evidence) {
        Verdict verdict = confidential.toOpen();
        Map<String, Object> answers = new LinkedHashMap<>();
        for (Question question : Question.values()) {
            answers.put(question.name(), answer(question, verdict.reply(question)));
        }
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("status", verdict.status().name());
        fields.put("time", verdict.time().toString());
        fields.put("answers", answers);
        fields.put("findings", verdict.findings().stream().map(FactsJson::write).toList());
        verdict.restorableUntil()
                .ifPresent(time -> fields.put("restorable_until", time.toString()));
        evidence.ifPresent(known -> {
            BackupChecks.lastBackup(known.reports())
                    .ifPresent(time -> fields.put("last_backup", time.toString()));
            BackupChecks.verified(known).ifPresent(time -> fields.put("verified", time.toString()));
            known.leader()
                    .map(leader -> leader.status().path("estimated_seconds"))
                    .filter(JsonNode::isObject)
                    .ifPresent(estimates -> fields.put("estimated_seconds", numbers(estimates)));
            fields.put("members", members(known));
            fields.put(
                    "witnesses",
                    known.sites().witnesses().stream()
                            .map(server -> witness(server, known.sites()))
                            .toList());
            fields.put(
                    "leader_changes",
                    known.changes().entries().reversed().stream()
                            .map(VerdictJson::change)
                            .toList());
        });
        return fields;
    }

    private static Map<String, Object> answer(Question question, Verdict.Reply reply) {
        Map<String, Object> fields = new TreeMap<>();
        fields.put("question", question.text());
        fields.put("answer", reply.answer().name());
        fields.put("reason", reply.reason());
        reply.evidenceAge().ifPresent(age -> fields.put("evidence_age_seconds", age.toSeconds()));
        return fields;
    }

    private static Map<String, Double> numbers(JsonNode object) {
        Map<String, Double> numbers = new TreeMap<>();
        object.forEachEntry((name, value) -> numbers.put(name, value.asDouble()));
        return numbers;
    }

    private static List<Object> members(Evidence evidence) {
        List<Object> members = new ArrayList<>();
        evidence.reports().forEach(report -> members.add(member(report, evidence.leader())));
        evidence.roster()
                .vanished(evidence.view().members().keySet())
                .forEach((name, left) -> {
                    Map<String, Object> fields =
                            new TreeMap<>(Map.of("name", name.value(), "state", "vanished"));
                    evidence.sites()
                            .siteOf(name)
                            .ifPresent(site -> fields.put("site", site.value()));
                    left.ifPresent(time -> fields.put("left", time.toString()));
                    members.add(fields);
                });
        return members;
    }

    private static Map<String, Object> member(Report report, Optional<Report> leader) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("name", report.name());
        fields.put("state", report.state().text());
        report.member().site().ifPresent(site -> fields.put("site", site.value()));
        leader.filter(head -> head.running() && report.running() && !head.equals(report))
                .ifPresent(head ->
                        fields.put(
                                "replay_lag",
                                Math.max(0, head.positionBytes() - report.replayedBytes())));
        fields.put(
                "poolers",
                report.status()
                        .path("pooler")
                        .valueStream()
                        .filter(port -> port.has("port"))
                        .map(VerdictJson::pooler)
                        .toList());
        return fields;
    }

    /** Without its name, which may be its address. */
    private static Map<String, Object> witness(EtcdMember server, SiteMap map) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("state", server.state().text());
        map.siteOf(server).ifPresent(site -> fields.put("site", site.value()));
        return fields;
    }

    private static Map<String, Object> pooler(JsonNode port) {
        Map<String, Object> fields = new TreeMap<>();
        Stream.of("state", "target")
                .filter(port::has)
                .forEach(name -> fields.put(name, port.path(name).asText()));
        Stream.of("port", "clients", "waiting")
                .forEach(name -> fields.put(name, port.path(name).asLong()));
        return fields;
    }

    /** Without the operator's name and address. */
    private static Map<String, Object> change(LeaderChanges.Entry entry) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("time", entry.time().toString());
        entry.from().ifPresent(from -> fields.put("from", from.value()));
        fields.put("to", entry.to().value());
        fields.put("reason", entry.reason());
        fields.put("loss", entry.loss());
        return fields;
    }
}
