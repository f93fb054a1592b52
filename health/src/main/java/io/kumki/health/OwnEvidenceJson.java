package io.kumki.health;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The field {@code evidence} of {@code GET /facts}. A reader leaves out a newer agent's tests. */
final class OwnEvidenceJson {

    private OwnEvidenceJson() {}

    static Map<String, Object> write(OwnEvidence own) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("tests", own.tests().stream().map(OwnEvidenceJson::write).toList());
        fields.put("libraries", own.libraries());
        own.accessRules()
                .ifPresent(rules ->
                        fields.put(
                                "access_rules",
                                rules.stream().map(OwnEvidenceJson::write).toList()));
        own.transactions()
                .ifPresent(ages -> {
                    fields.put("transaction_id_age", ages.ids());
                    fields.put("multixact_id_age", ages.multixactIds());
                    fields.put("prepared_seconds", ages.prepared().toSeconds());
                });
        return fields;
    }

    private static Map<String, Object> write(SelfTest test) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("test", test.kind().name());
        fields.put("subject", test.subject());
        test.age().ifPresent(age -> fields.put("age_seconds", age.toSeconds()));
        test.failure().ifPresent(why -> fields.put("error", why));
        if (test.running().isPositive()) {
            fields.put("running_seconds", Math.max(1, test.running().toSeconds()));
        }
        return fields;
    }

    private static Map<String, Object> write(AccessRule rule) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("type", rule.type());
        fields.put("databases", rule.databases());
        fields.put("roles", rule.roles());
        fields.put("address", rule.address());
        fields.put("netmask", rule.netmask());
        fields.put("method", rule.method());
        return fields;
    }

    static OwnEvidence read(JsonNode fields) {
        return new OwnEvidence(
                fields.path("tests").valueStream().flatMap(OwnEvidenceJson::test).toList(),
                fields.optional("access_rules")
                        .map(rules -> rules.valueStream().map(OwnEvidenceJson::rule).toList()),
                fields.optional("transaction_id_age")
                        .map(ids ->
                                new TransactionAges(
                                        ids.asLong(),
                                        fields.path("multixact_id_age").asLong(),
                                        seconds(fields.path("prepared_seconds")))),
                texts(fields.path("libraries")));
    }

    private static Stream<SelfTest> test(JsonNode fields) {
        return Stream.of(SelfTest.Kind.values())
                .filter(kind -> kind.name().equals(fields.path("test").asText()))
                .map(kind ->
                        new SelfTest(
                                kind,
                                fields.path("subject").asText(),
                                fields.optional("age_seconds").map(OwnEvidenceJson::seconds),
                                Optional.ofNullable(fields.path("error").textValue()),
                                seconds(fields.path("running_seconds"))));
    }

    private static AccessRule rule(JsonNode fields) {
        return new AccessRule(
                fields.path("type").asText(),
                texts(fields.path("databases")),
                texts(fields.path("roles")),
                fields.path("address").asText(),
                fields.path("netmask").asText(),
                fields.path("method").asText());
    }

    private static List<String> texts(JsonNode list) {
        return list.valueStream().map(JsonNode::asText).toList();
    }

    private static Duration seconds(JsonNode number) {
        return Duration.ofSeconds(number.asLong());
    }
}
