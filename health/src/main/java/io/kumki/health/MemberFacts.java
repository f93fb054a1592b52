package io.kumki.health;

import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * What a member reports only to callers that may control it: the answer to {@code GET /facts}.
 *
 * @param sections for {@code backup} and {@code pgbouncer}, the settings that all members should
 *     share
 * @param archivedUntil on a primary, about the time up to which all commits are archived; on a
 *     Citus coordinator, the last archived restore point
 * @param findings of the checks that only the member itself can run. They don't name the member
 * @param own empty if its agent runs no self-tests
 */
public record MemberFacts(
        ServerFacts server,
        Map<String, Map<String, String>> sections,
        Optional<Instant> archivedUntil,
        List<Finding> findings,
        Optional<OwnEvidence> own) {

    public static final MemberFacts NONE =
            new MemberFacts(
                    ServerFacts.NONE, Map.of(), Optional.empty(), List.of(), Optional.empty());

    public MemberFacts {
        sections = Collections.unmodifiableMap(new TreeMap<>(sections));
        findings = List.copyOf(findings);
    }

    /** The facts of a member whose agent doesn't report them. */
    public static MemberFacts missing(String why, ServerFacts server) {
        return new MemberFacts(
                server,
                Map.of(),
                Optional.empty(),
                List.of(
                        Finding.Check.security.unknown(
                                "its security, certificates and local settings weren't checked, because "
                                        + why,
                                "This needs Kumki 0.4 or newer there. Its restapi.authentication and restapi.allowlist must admit the caller.")),
                Optional.empty());
    }

    public MemberFacts with(Finding finding) {
        return new MemberFacts(
                server,
                sections,
                archivedUntil,
                Stream.concat(findings.stream(), Stream.of(finding)).toList(),
                own);
    }

    public MemberFacts with(ServerFacts other) {
        return new MemberFacts(other, sections, archivedUntil, findings, own);
    }

    Map<String, String> section(String name) {
        return sections.getOrDefault(name, Map.of());
    }

    /** Whether its file says {@code backup.enabled: false}. */
    boolean declinesBackups() {
        return "false".equals(section("backup").get("enabled"));
    }
}
