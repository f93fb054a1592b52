package io.kumki.health;

import io.kumki.dcs.EtcdMember;
import io.kumki.dcs.OperatorStore;
import io.kumki.dcs.OperatorStore.StoreHealth;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.LeaderChanges;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.Roster;
import io.kumki.dcs.cluster.Verified;
import io.vertx.core.Future;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Everything that the checks read about one group.
 *
 * @param facts of the members whose agents answered
 * @param etcd empty for one server without etcd
 * @param citusMembers those of all groups; none without Citus
 */
public record Evidence(
        ClusterView view,
        List<Report> reports,
        Map<Member, MemberFacts> facts,
        Roster roster,
        LeaderChanges changes,
        Optional<Verified> verified,
        Optional<StoreHealth> etcd,
        List<Member> citusMembers,
        HostIdentity hosts,
        Instant now) {

    /** The store ends its calls by itself; this only bounds the wait if it doesn't. */
    private static final Duration STORE_LIMIT = Duration.ofSeconds(15);

    /**
     * How an agent or a client reaches the members. Calls block, and report a failure in their
     * result.
     */
    public interface Members {
        Report report(Member member);

        MemberFacts facts(Report report);

        /** Whether this is one server without etcd. */
        boolean standalone();
    }

    /**
     * Asks etcd and all members. It blocks, and changes nothing.
     *
     * @throws ExecutionException if etcd can't be read
     */
    public static Evidence gather(OperatorStore store, Members members, InstantSource clock)
            throws ExecutionException, InterruptedException {
        ClusterView view = await(store.read());
        Future<Optional<StoreHealth>> etcd =
                members.standalone()
                        ? Future.succeededFuture(Optional.empty())
                        : store.checkHealth().otherwise(StoreHealth::unlisted).map(Optional::of);
        Map<Member, Answers> answers = ask(view, members);
        ClusterView later = await(store.read());
        // an old leader with new reports would look like two primaries
        if (!later.leader().equals(view.leader()) || !later.failover().equals(view.failover())) {
            view = later;
            answers = ask(view, members);
        }
        Map<Member, MemberFacts> facts = new LinkedHashMap<>();
        answers.forEach((member, one) -> one.facts().ifPresent(known -> facts.put(member, known)));
        List<Report> reports = answers.values().stream().map(Answers::report).toList();
        List<Member> citusMembers = citusMembers(store, reports);
        Roster roster = await(store.readRoster());
        Optional<StoreHealth> health = await(etcd);
        SiteMap asWritten =
                new SiteMap(
                        view, roster, citusMembers, etcdMembers(health), HostIdentity.AS_WRITTEN);
        return new Evidence(
                view,
                reports,
                facts,
                roster,
                await(store.readLeaderChanges()),
                await(store.readVerified()),
                health,
                citusMembers,
                HostIdentity.lookUp(asWritten.hostsToLookUp()),
                clock.instant());
    }

    private static List<Member> citusMembers(OperatorStore store, List<Report> reports)
            throws ExecutionException, InterruptedException {
        return reports.stream().anyMatch(report -> report.status().has("citus"))
                ? await(store.readGroupMembers()).values().stream()
                        .flatMap(group -> group.members().values().stream())
                        .toList()
                : List.of();
    }

    private static List<EtcdMember> etcdMembers(Optional<StoreHealth> health) {
        return health.map(StoreHealth::members).orElse(List.of());
    }

    private record Answers(Report report, Optional<MemberFacts> facts) {}

    private static Map<Member, Answers> ask(ClusterView view, Members members) {
        // the leader comes first, or a busy one would seem to be far ahead of its standbys
        Optional<Report> leader = view.leader().flatMap(view::member).map(members::report);
        return Parallel.ask(
                List.copyOf(view.members().values()),
                member -> {
                    Report report =
                            leader.filter(first -> first.member().equals(member))
                                    .orElseGet(() -> members.report(member));
                    return new Answers(
                            report,
                            Optional.of(report)
                                    .filter(_ -> report.failure().isEmpty())
                                    .map(members::facts));
                });
    }

    private static <T> T await(Future<T> answer) throws ExecutionException, InterruptedException {
        try {
            return answer.toCompletionStage()
                    .toCompletableFuture()
                    .get(STORE_LIMIT.toSeconds(), TimeUnit.SECONDS);
        } catch (TimeoutException _) {
            throw new ExecutionException(
                    new TimeoutException(
                            "etcd gave no answer in " + STORE_LIMIT.toSeconds() + " s"));
        }
    }

    Optional<Report> leader() {
        return Report.ofLeader(view, reports);
    }

    SiteMap sites() {
        return new SiteMap(view, roster, citusMembers, etcdMembers(etcd), hosts);
    }

    public Proofs proofs() {
        return new Proofs(view, reports, facts, etcdMembers(etcd));
    }

    MemberFacts factsOf(Report report) {
        return facts.getOrDefault(report.member(), MemberFacts.NONE);
    }

    Map<Member, ServerFacts> servers() {
        Map<Member, ServerFacts> servers = new LinkedHashMap<>();
        reports.stream()
                .filter(Report::running)
                .forEach(report -> servers.put(report.member(), factsOf(report).server()));
        return servers;
    }
}
