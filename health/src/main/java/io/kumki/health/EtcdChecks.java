package io.kumki.health;

import io.kumki.common.versions.KnownVersions;
import io.kumki.dcs.EtcdMember;
import io.kumki.dcs.OperatorStore.ServerHealth;
import io.kumki.dcs.OperatorStore.StoreHealth;
import io.kumki.dcs.cluster.Amounts;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.HostSpelling;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.UrlPlace;
import io.kumki.health.Finding.Check;
import io.kumki.health.Question.Answer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks etcd's size, health and speed. */
final class EtcdChecks {

    private static final int SAFE_VOTERS = 3;

    /** A healthy etcd answers in a few milliseconds. */
    private static final Duration SLOW = Duration.ofMillis(500);

    private static final String CHECK = "Check it with etcdctl endpoint health --cluster.";

    private EtcdChecks() {}

    static List<Finding> of(StoreHealth health, ClusterView view) {
        if (health.failure().isPresent()) {
            return List.of(
                    Check.etcd
                            .unknown(
                                    "etcd's members can't be listed: " + health.failure().get(),
                                    CHECK)
                            .openly("etcd's members can't be listed"));
        }
        ClusterSettings settings = view.settings();
        List<Finding> findings = new ArrayList<>();
        if (health.behindProxy() && health.servers().size() < health.voters()) {
            findings.add(
                    Check.etcd
                            .note(
                                    "etcd's members are behind a proxy, so they weren't checked",
                                    "Monitor etcd itself.")
                            .answers(Answer.unknown, Question.failover));
        } else if (health.servers().size() < health.voters()) {
            findings.add(
                    Check.etcd.unknown(
                            "only "
                                    + health.servers().size()
                                    + " of etcd's "
                                    + health.voters()
                                    + " members could be checked",
                            "Name all of them in etcd3.hosts, and remove those that never started."));
        } else if (dependsOnLeadersMachine(health, view)) {
            findings.add(
                    Check.etcd
                            .warning(
                                    "etcd would lose its majority together with the leader's machine",
                                    "Keep three etcd members running, on three machines.")
                            .answers(Answer.no, Question.failover));
        }
        if (!health.unprotected().isEmpty()) {
            findings.add(
                    Check.security
                            .warning(
                                    "etcd also admits clients without TLS, at "
                                            + String.join(", ", health.unprotected()),
                                    "Remove these URLs from etcd's settings.")
                            .openly("a setting of etcd needs attention"));
        }
        if (health.voters() < SAFE_VOTERS) {
            findings.add(
                    Check.etcd.warning(
                            "etcd has "
                                    + Amounts.count(health.voters(), "member")
                                    + ", so one failure stops "
                                    + (settings.failsafeMode()
                                            ? "automatic failover"
                                            : "all writes"),
                            "Run etcd on three or five machines."));
        }
        health.servers().forEach(server -> server(server, settings).ifPresent(findings::add));
        health.servers().stream()
                .flatMap(server -> server.version().stream())
                .flatMap(version -> VersionCheck.of(KnownVersions.ETCD, version).stream())
                .distinct()
                .forEach(findings::add);
        return List.copyOf(findings);
    }

    /** A standby can take over only through an etcd server that outlasts the leader. */
    static Optional<Finding> ofSuccessors(Evidence evidence) {
        SiteMap map = evidence.sites();
        return cutOff(
                        evidence,
                        new Rehearsal(evidence.view(), evidence.reports()),
                        map.votersApartFromLeader(),
                        "machine")
                .map(one -> one.answers(Answer.no, Question.failover))
                .or(() ->
                        evidence.view()
                                .leader()
                                .flatMap(map::siteOf)
                                .map(SiteChecks.of(evidence)::lossOf)
                                .flatMap(loss ->
                                        cutOff(
                                                evidence,
                                                loss.rehearsal(),
                                                loss.votersElsewhere().toList(),
                                                "site"))
                                .map(one -> one.answers(Answer.no, Question.site_loss)));
    }

    private static Optional<Finding> cutOff(
            Evidence evidence, Rehearsal election, List<EtcdMember> left, String lost) {
        List<Report> winners = election.winners();
        boolean cut =
                !left.isEmpty()
                        && !winners.isEmpty()
                        && winners.stream()
                                .allMatch(winner ->
                                        left.stream()
                                                .allMatch(server ->
                                                        evidence.proofs().misses(winner, server)));
        return cut
                ? Optional.of(
                        Check.standbys.warning(
                                "without the leader's "
                                        + lost
                                        + ", "
                                        + winners.getFirst().name()
                                        + " would reach no etcd server",
                                FailedTests.OPEN_ETCD))
                : Optional.empty();
    }

    private static Optional<Finding> server(ServerHealth server, ClusterSettings settings) {
        String subject = "etcd at " + server.endpoint();
        String problems = String.join("; ", server.problems()).strip();
        if (server.latency().isEmpty()) {
            return Optional.of(
                    Check.etcd
                            .warning(
                                    subject + " doesn't answer: " + problems,
                                    CHECK
                                            + " If it has left for good, remove it from etcd3.hosts and reload.")
                            .openly("an etcd member doesn't answer"));
        }
        if (!problems.isEmpty()) {
            return Optional.of(
                    Check.etcd
                            .critical(
                                    subject + " reports " + problems,
                                    "See etcdctl alarm list. For NOSPACE: compact, defrag, then alarm disarm.")
                            .answers(Answer.no, Question.failover)
                            .openly("an etcd member reports an alarm"));
        }
        return server.latency()
                .filter(time -> time.compareTo(SLOW) > 0)
                .map(time ->
                        Check.etcd
                                .warning(
                                        subject
                                                + " took "
                                                + time.toMillis()
                                                + " ms for one read, and retry_timeout is "
                                                + settings.timing().retryTimeout().toSeconds()
                                                + " s",
                                        "Check its disk and network, or raise retry_timeout and ttl.")
                                .openly("an etcd member is slow"));
    }

    /** Looks up no name. A trial on one machine doesn't count. */
    private static boolean dependsOnLeadersMachine(StoreHealth health, ClusterView view) {
        Optional<String> machine = view.leaderMember().flatMap(EtcdChecks::host);
        if (machine.isEmpty()
                || view.members().values().stream()
                        .allMatch(member -> host(member).equals(machine))) {
            return false;
        }
        long elsewhere =
                health.servers().stream()
                        .filter(server ->
                                server.latency().isPresent()
                                        && !isAt(server.endpoint(), machine.get()))
                        .count();
        return elsewhere <= health.voters() / 2;
    }

    /** An endpoint is a URL. If that has a name, its address follows in parentheses. */
    private static boolean isAt(String endpoint, String host) {
        return Stream.of(endpoint.split("[ ()]+", -1))
                .map(part -> UrlPlace.parse(part).map(UrlPlace::host).orElse(part))
                .anyMatch(part -> HostSpelling.same(part, host));
    }

    private static Optional<String> host(Member member) {
        return member.addresses()
                .apiUrl()
                .flatMap(UrlPlace::parse)
                .map(place -> HostSpelling.canonical(place.host()));
    }
}
