package io.kumki.health;

import io.kumki.dcs.EtcdMember;
import io.kumki.dcs.cluster.Amounts;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.SharedAddress;
import io.kumki.health.Finding.Check;
import io.kumki.health.Question.Answer;
import io.kumki.health.SelfTest.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Judges the members' {@link SelfTest}s. A "yes" needs a recent pass of each test that matters for
 * its question. A failed test gives a warning, and a missing or old one gives "unknown". Pure.
 *
 * @param reports of all members of one group
 * @param facts of the members whose agents answered
 * @param etcd as the caller sees it
 */
public record Proofs(
        ClusterView view,
        List<Report> reports,
        Map<Member, MemberFacts> facts,
        List<EtcdMember> etcd) {

    /** A healthy but large repository may take this long, so a test that runs is no alarm yet. */
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private static final Set<Kind> OF_FITNESS =
            Set.of(Kind.libraries, Kind.collations, Kind.databases, Kind.repository);

    private record Shown(Report member, SelfTest test) {}

    List<Finding> findings() {
        List<Finding> findings = new ArrayList<>();
        leader().ifPresent(leader -> findings.addAll(ofLeader(leader)));
        reports.stream()
                .filter(report -> !report.leads(view))
                .forEach(standby -> findings.addAll(ofStandby(standby)));
        return findings;
    }

    /** Why this standby may not be able to do the leader's job. */
    public List<Finding> against(Report standby) {
        return Stream.concat(knownFaults(standby), ofStandby(standby).stream())
                .filter(finding -> finding.effects().containsKey(Question.failover))
                .toList();
    }

    /**
     * The one judgement of a standby's fitness: what applications or backups would lack with it as
     * the leader. A test without a result doesn't count.
     */
    public List<Finding> unfit(Report standby) {
        Stream<Finding> lacks =
                Stream.concat(
                        tests(standby)
                                .filter(shown -> OF_FITNESS.contains(shown.test().kind()))
                                .flatMap(shown -> judge(shown).stream()),
                        accessRules(standby).stream());
        return Stream.concat(knownFaults(standby), lacks)
                .filter(finding ->
                        finding.severity() == Finding.Severity.WARNING && isCandidate(standby))
                .toList();
    }

    /** Damaged pages and a shared address, which the verdict has among its other findings. */
    private Stream<Finding> knownFaults(Report member) {
        return Stream.concat(
                facts.getOrDefault(member.member(), MemberFacts.NONE).findings().stream()
                        .filter(finding -> finding.check() == Check.checksums)
                        .map(finding -> finding.about(member.name())),
                SharedAddress.of(member.member(), view.members().values()).stream()
                        .map(GroupChecks::of));
    }

    /** The age of the oldest test behind a "yes". All other evidence was gathered just now. */
    Duration age(Question question) {
        Question tested = question == Question.site_loss ? Question.failover : question;
        return reports.stream()
                .flatMap(this::tests)
                .map(Shown::test)
                .filter(test -> test.proves() && test.kind().question() == tested)
                .flatMap(test -> test.age().stream())
                .max(Comparator.naturalOrder())
                .orElse(Duration.ZERO);
    }

    /** Whether that etcd server doesn't answer this member. */
    boolean misses(Report member, EtcdMember server) {
        return own(member).stream()
                .flatMap(own -> own.tests().stream())
                .anyMatch(test ->
                        test.kind() == Kind.etcd
                                && test.recent()
                                && test.subject().equals(server.label()));
    }

    private List<Finding> ofLeader(Report leader) {
        if (own(leader).isEmpty()) {
            return List.of(withoutTests(leader, Question.general()));
        }
        boolean unasked =
                BackupChecks.coordinates(leader)
                        && leader.primary()
                        && tests(leader)
                                .noneMatch(shown -> shown.test().kind() == Kind.citus_groups);
        return Stream.concat(
                        tests(leader).flatMap(shown -> judge(shown).stream()),
                        Stream.of(
                                        Check.citus
                                                .note(
                                                        leader.name()
                                                                + " reports no query to the Citus groups",
                                                        "This needs Kumki there.")
                                                .answers(Answer.unknown, Question.write))
                                .filter(_ -> unasked))
                .toList();
    }

    private List<Finding> ofStandby(Report standby) {
        if (own(standby).isEmpty()) {
            return isCandidate(standby)
                    ? List.of(withoutTests(standby, Question.failover))
                    : List.of();
        }
        return Stream.concat(
                        tests(standby).flatMap(shown -> judge(shown).stream()),
                        accessRules(standby).stream())
                .toList();
    }

    private Optional<Finding> accessRules(Report standby) {
        return own(standby)
                .filter(_ -> isCandidate(standby))
                .flatMap(OwnEvidence::accessRules)
                .flatMap(its ->
                        leader().flatMap(this::own)
                                .flatMap(OwnEvidence::accessRules)
                                .flatMap(leaders ->
                                        new AccessRuleCheck(view)
                                                .of(standby.name(), its, leaders)));
    }

    /** A note, so that a healthy cluster raises no alarm while its agents are upgraded. */
    private static Finding withoutTests(Report member, Question... questions) {
        return Check.members
                .note(
                        member.name() + " reports no self-tests",
                        "This needs Kumki there, which must admit the caller.")
                .answers(Answer.unknown, questions);
    }

    private Stream<Shown> tests(Report member) {
        return own(member).stream()
                .flatMap(own -> own.tests().stream())
                .filter(test -> member.running() && matters(member, test))
                .map(test -> new Shown(member, test));
    }

    /** Other checks report a member that is down, or a cluster without a backup. */
    private boolean matters(Report member, SelfTest test) {
        boolean leads = member.leads(view);
        boolean writable = leader().filter(Report::primary).isPresent();
        return switch (test.kind()) {
            case pooled_login ->
                    writable
                            && !member.status().at("/pooler/primary/state").asText().equals("down");
            case network_login ->
                    writable
                            && isLeader(test.subject())
                            && member.streams(reports)
                            && (test.proves() || !anyProves(Kind.network_login));
            case citus_groups, citus_roles -> leads && writable;
            case rest_port ->
                    test.recent()
                            && test.failure().isPresent()
                            && reports.stream()
                                    .anyMatch(other ->
                                            other.name().equals(test.subject())
                                                    && other.failure().isEmpty());
            case rewind ->
                    leads
                            ? reports.stream()
                                    .anyMatch(other ->
                                            other.name().equals(test.subject())
                                                    && isCandidate(other))
                            : isCandidate(member) && isLeader(test.subject());
            case libraries ->
                    isCandidate(member)
                            && (test.subject().isEmpty()
                                    ? test.proves() || !hasLeadersLibraries(member)
                                    : !leaderFailsToo(test));
            case collations, databases -> test.recent() && (leads || !leaderFailsToo(test));
            case etcd ->
                    (leads || isCandidate(member))
                            && etcd.stream()
                                    .noneMatch(server ->
                                            server.state() == EtcdMember.State.SILENT
                                                    && server.label().equals(test.subject()));
            case repository -> isCandidate(member);
            case backup_files, replay, archive, line ->
                    leads && BackupChecks.lastBackup(reports).isPresent();
        };
    }

    private boolean anyProves(Kind kind) {
        return reports.stream()
                .flatMap(report -> own(report).stream())
                .flatMap(own -> own.tests().stream())
                .anyMatch(test -> test.kind() == kind && test.proves());
    }

    /** A failover changes nothing about a library or a collation that the leader lacks too. */
    private boolean leaderFailsToo(SelfTest failed) {
        return leader().flatMap(this::own).stream()
                .flatMap(own -> own.tests().stream())
                .anyMatch(test ->
                        test.kind() == failed.kind() && test.subject().equals(failed.subject()));
    }

    /**
     * If the standby has all the leader's libraries, it doesn't matter which of them the databases
     * use.
     */
    private boolean hasLeadersLibraries(Report standby) {
        List<String> its = own(standby).map(OwnEvidence::libraries).orElse(List.of());
        return leader().flatMap(this::own)
                .map(OwnEvidence::libraries)
                .filter(leaders -> !leaders.isEmpty() && Set.copyOf(its).containsAll(leaders))
                .isPresent();
    }

    private Optional<Finding> judge(Shown shown) {
        SelfTest test = shown.test();
        String member = shown.member().name();
        if (test.recent()) {
            boolean closed = test.kind() == Kind.databases;
            boolean unfit =
                    (closed || test.kind() == Kind.collations) && isCandidate(shown.member());
            return test.failure()
                    .map(why ->
                            FailedTests.finding(member, test, why)
                                    .answersIf(unfit, Answer.at_risk, Question.failover)
                                    .answersIf(
                                            closed && shown.member().leads(view),
                                            Answer.at_risk,
                                            Question.write));
        }
        String problem =
                FailedTests.claim(member, test)
                        + test.age()
                                .map(age -> " was last tested " + Amounts.time(age) + " ago")
                                .orElse(" hasn't been tested yet");
        Check check = FailedTests.check(test.kind());
        boolean begun = test.running().isPositive() && test.running().compareTo(PATIENCE) < 0;
        return Optional.of(
                begun
                        ? check.note(problem, "The test is running. Look again in a moment.")
                                .answers(Answer.unknown, test.kind().question())
                        : check.unknown(
                                        problem,
                                        "The test doesn't end. Read the log of " + member + ".")
                                .answers(Answer.unknown, test.kind().question()));
    }

    private boolean isCandidate(Report member) {
        return !member.leads(view) && member.running() && !member.member().tags().nofailover();
    }

    private boolean isLeader(String name) {
        return leader().filter(leader -> leader.name().equals(name)).isPresent();
    }

    private Optional<Report> leader() {
        return Report.ofLeader(view, reports).filter(Report::running);
    }

    private Optional<OwnEvidence> own(Report member) {
        return facts.getOrDefault(member.member(), MemberFacts.NONE).own();
    }
}
