package io.kumki.health;

import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.health.Finding.Check;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Compares the local settings that must not change with the leader. */
final class SectionChecks {

    private SectionChecks() {}

    static List<Finding> of(Map<Member, MemberFacts> facts) {
        Map<MemberName, Map<String, String>> poolers = enabled("pgbouncer", facts);
        List<Finding> findings =
                new ArrayList<>(differences(Check.backups, "backup", enabled("backup", facts)));
        findings.addAll(differences(Check.pooler, "pgbouncer", poolers));
        facts.forEach((member, own) -> {
            if (!poolers.isEmpty()
                    && "false".equals(own.section("pgbouncer").get("enabled"))
                    && !member.tags().nofailover()) {
                findings.add(
                        Check.pooler.warning(
                                member.name()
                                        + " has no pooler, so no clients are held while it hands over",
                                "Give all members the same pgbouncer section."));
            }
        });
        return findings;
    }

    private static Map<MemberName, Map<String, String>> enabled(
            String section, Map<Member, MemberFacts> facts) {
        Map<MemberName, Map<String, String>> sections = new TreeMap<>();
        facts.forEach((member, own) -> sections.put(member.name(), own.section(section)));
        sections.values().removeIf(values -> !"true".equals(values.get("enabled")));
        return sections;
    }

    private static List<Finding> differences(
            Check check, String section, Map<MemberName, Map<String, String>> sections) {
        List<Finding> findings = new ArrayList<>();
        for (String key :
                sections.values().stream()
                        .flatMap(values -> values.keySet().stream())
                        .distinct()
                        .sorted()
                        .toList()) {
            Map<String, String> membersByValue = new LinkedHashMap<>();
            sections.forEach((name, values) ->
                    membersByValue.merge(
                            values.getOrDefault(key, ""),
                            name.value(),
                            (one, other) -> one + ", " + other));
            if (membersByValue.size() > 1) {
                findings.add(
                        check.warning(
                                        differs(section + "." + key, membersByValue),
                                        "Give all members the same "
                                                + section
                                                + " section, and run kumkictl reload.")
                                .openly("the members' " + section + " settings differ"));
            }
        }
        return findings;
    }

    static String differs(String setting, Map<String, String> membersByValue) {
        return setting
                + " differs: "
                + membersByValue.entrySet().stream()
                        .map(value -> "'" + value.getKey() + "' on " + value.getValue())
                        .collect(Collectors.joining("; "));
    }
}
