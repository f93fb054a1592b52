package io.kumki.health;

import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Roster;
import io.kumki.dcs.cluster.SlotNames;
import io.kumki.health.Finding.Check;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The one list of checks. Pure. */
final class Checks {

    private Checks() {}

    static List<Finding> of(Evidence evidence) {
        List<Finding> findings =
                new ArrayList<>(GroupChecks.of(evidence.view(), evidence.reports()));

        evidence.reports()
                .forEach(report ->
                        findings.addAll(
                                MemberChecks.of(
                                        evidence.view(), report, evidence.factsOf(report))));
        findings.addAll(ServerChecks.of(evidence.view(), evidence.servers()));
        findings.addAll(BackupChecks.of(evidence));
        findings.addAll(evidence.proofs().findings());
        findings.addAll(MisfitCheck.of(evidence.reports()));
        findings.addAll(SectionChecks.of(evidence.facts()));
        findings.addAll(ofMembersThemselves(evidence));
        FastFailoverCheck.of(evidence.view()).ifPresent(findings::add);
        if (evidence.etcd().isEmpty()) {
            return findings.stream().filter(Checks::appliesToSingleServer).toList();
        }
        findings.addAll(EtcdChecks.of(evidence.etcd().get(), evidence.view()));
        EtcdLinks.check(evidence.sites()).ifPresent(findings::add);
        EtcdChecks.ofSuccessors(evidence).ifPresent(findings::add);
        findings.addAll(StandbySlotsCheck.of(evidence.view().settings(), evidence.servers()));
        findings.addAll(SiteChecks.of(evidence).findings());
        return Stream.concat(
                        vanished(evidence).stream(),
                        PlannedChanges.explain(evidence, findings).stream())
                .toList();
    }

    /** One server without etcd has no standby, and no second primary to be fenced from. */
    private static boolean appliesToSingleServer(Finding finding) {
        return switch (finding.check()) {
            case standbys, fencing -> false;
            case sync -> finding.severity() != Finding.Severity.NOTE;
            default -> true;
        };
    }

    private static List<Finding> vanished(Evidence evidence) {
        ClusterView view = evidence.view();
        if (evidence.roster().members().isEmpty()) {
            return keptSlots(view);
        }
        return evidence.roster().vanished(view.members().keySet()).entrySet().stream()
                .map(gone ->
                        Check.members.warning(
                                Roster.departure(gone.getKey(), gone.getValue(), evidence.now()),
                                "Start its agent. If it left for good, run kumkictl forget "
                                        + gone.getKey()
                                        + "."))
                .toList();
    }

    /** Patroni writes no roster, but it keeps a dead member's slot for a while. */
    static List<Finding> keptSlots(ClusterView view) {
        List<String> kept = view.status().retainSlots();
        List<String> present = view.members().keySet().stream().map(SlotNames::of).toList();
        return kept.stream()
                .filter(slot -> kept.size() > present.size() && !present.contains(slot))
                .map(slot ->
                        Check.members.warning(
                                "the member with the slot " + slot + " has left the cluster",
                                "Start its agent. If it was removed, this ends after member_slots_ttl."))
                .toList();
    }

    /** Members usually have the same file, so equal findings become one. */
    private static List<Finding> ofMembersThemselves(Evidence evidence) {
        Map<Finding, String> names = new LinkedHashMap<>();
        evidence.facts()
                .forEach((member, facts) ->
                        facts.findings().stream()
                                .distinct()
                                .forEach(finding ->
                                        names.merge(
                                                finding,
                                                member.name().value(),
                                                (one, other) -> one + ", " + other)));
        return names.entrySet().stream().map(same -> same.getKey().about(same.getValue())).toList();
    }
}
