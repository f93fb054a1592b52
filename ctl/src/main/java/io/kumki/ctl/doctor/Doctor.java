package io.kumki.ctl.doctor;

import io.kumki.common.sql.Sql;
import io.kumki.config.environment.ImageFiles;
import io.kumki.ctl.config.CtlConfig;
import io.kumki.ctl.config.StoreChoice;
import io.kumki.ctl.console.AbortedException;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.members.Reports;
import io.kumki.ctl.rest.ApiAnswer;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Groups;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.sql.Login;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.json.Recipient;
import io.kumki.health.EtcdOutage;
import io.kumki.health.Evidence;
import io.kumki.health.FactsJson;
import io.kumki.health.FencingCheck;
import io.kumki.health.Finding;
import io.kumki.health.Finding.Check;
import io.kumki.health.MemberFacts;
import io.kumki.health.Report;
import io.kumki.health.ServerFacts;
import io.kumki.health.Verdict;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;

/** Runs the checks from this machine. It changes nothing. */
public record Doctor(Session session, ClusterAccess cluster, Set<Check> skipped)
        implements Evidence.Members {

    private static final Duration SQL_LIMIT = Duration.ofSeconds(5);

    /** An agent may need the whole time-out of a login, and it waits for its self-tests. */
    private static final Duration FACTS_LIMIT = Duration.ofSeconds(15);

    public Verdict examine(Groups groups) {
        session.api(); // reports unusable TLS files before other threads need them
        Verdict verdict;
        if (cluster.allGroups()) {
            SortedMap<Integer, Verdict> each = new TreeMap<>();
            for (int number : groups.views().keySet()) {
                try (ClusterAccess group = session.open(cluster.name(), OptionalInt.of(number))) {
                    each.put(number, examine(group));
                }
            }
            verdict = Verdict.ofGroups(each);
        } else {
            verdict = examine(cluster);
        }
        return withLocalFiles(verdict).without(skipped);
    }

    /** An expired local certificate is a likely reason why etcd doesn't answer. */
    public Verdict withoutEtcd(String error) {
        return withLocalFiles(Verdict.withoutEtcd(session.clock().instant(), error))
                .with(askLocalAgent());
    }

    /** Without etcd, only an agent still has the members' addresses. */
    private List<Finding> askLocalAgent() {
        CtlConfig config = session.config();
        Optional<String> address =
                config.value("restapi.connect_address").or(() -> config.value("restapi.listen"));
        if (address.isEmpty() || !config.scope().equals(Optional.of(cluster.name()))) {
            return List.of();
        }
        String scheme = config.value("restapi.certfile").isPresent() ? "https://" : "http://";
        Member local = Member.reachedBy(Recipient.LOCAL_AGENT, scheme + address.get());
        try {
            return EtcdOutage.in(session.api().get(local, "verdict").json());
        } catch (ApiUnreachableException | CtlException e) {
            return List.of(
                    Check.members.unknown(
                            String.valueOf(e.getMessage()),
                            "Read its log. After a restart, it waits for etcd before it answers."));
        }
    }

    private Verdict withLocalFiles(Verdict verdict) {
        return verdict.with(
                Certificates.ofFiles(
                        session.config(), session.clock().instant(), verdict.findings()));
    }

    private Verdict examine(ClusterAccess group) {
        try {
            return Verdict.of(gather(group));
        } catch (ExecutionException e) {
            return Verdict.withoutEtcd(session.clock().instant(), reason(e));
        }
    }

    /** What the checks would read about one of the groups. */
    public Evidence evidence(int number) {
        session.api(); // reports unusable TLS files before other threads need them
        try {
            if (!cluster.allGroups()) {
                return gather(cluster);
            }
            try (ClusterAccess group = session.open(cluster.name(), OptionalInt.of(number))) {
                return gather(group);
            }
        } catch (ExecutionException e) {
            throw new CtlException(reason(e), e);
        }
    }

    private static String reason(ExecutionException failure) {
        return String.valueOf(Objects.requireNonNullElse(failure.getCause(), failure).getMessage());
    }

    private Evidence gather(ClusterAccess group) throws ExecutionException {
        try {
            return Evidence.gather(group.store(), this, session.clock());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AbortedException();
        }
    }

    @Override
    public boolean standalone() {
        return StoreChoice.etcd3(session.config().root()).containsKey(ImageFiles.STORE_KEY);
    }

    @Override
    public Report report(Member member) {
        return Reports.ask(session.api(), session.clock(), member);
    }

    @Override
    public MemberFacts facts(Report report) {
        try {
            MemberFacts facts = ask(session, report.member());
            return skipped.contains(Check.sql) ? facts.with(ServerFacts.NONE) : facts;
        } catch (ApiUnreachableException | IllegalArgumentException e) {
            return fromOutside(report, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Lets a member's agent repeat its self-tests, and returns its facts.
     *
     * @throws IllegalArgumentException if the agent refuses, or has none
     */
    static MemberFacts ask(Session session, Member member) throws ApiUnreachableException {
        ApiAnswer answer = session.api().send(member, "GET", "facts?fresh=true", null, FACTS_LIMIT);
        return FactsJson.read(answer.status(), answer.body());
    }

    /** What can be seen of Patroni, or of an agent that refuses this client. */
    private MemberFacts fromOutside(Report report, String why) {
        MemberFacts facts = MemberFacts.missing(why, server(report));
        facts = fencing(report).map(facts::with).orElse(facts);
        return report.certificateEnd()
                .flatMap(end ->
                        Certificates.check("the REST certificate", end, session.clock().instant()))
                .map(facts::with)
                .orElse(facts);
    }

    private ServerFacts server(Report report) {
        if (skipped.contains(Check.sql) || !report.running()) {
            return ServerFacts.NONE;
        }
        try (Connection connection = Login.superuser(session, SQL_LIMIT).connect(report.member())) {
            return ServerFacts.read(connection);
        } catch (SQLException e) {
            return ServerFacts.failed(Sql.message(e));
        }
    }

    private Optional<Finding> fencing(Report report) {
        if (!report.primary() || !report.status().has("kumki") || report.status().has("pause")) {
            return Optional.empty();
        }
        try {
            String metrics =
                    session.api()
                            .send(report.member(), "GET", "metrics", null, MemberApi.PROBE)
                            .body();
            return new FencingCheck(
                            hasValue(metrics, "kumki_watchdog_armed", 1),
                            !hasValue(metrics, "kumki_lease_guard_running", 0))
                    .finding();
        } catch (ApiUnreachableException e) {
            return Optional.of(
                    Check.fencing.unknown(
                            "its watchdog wasn't checked: " + e.getMessage(), "Run doctor again."));
        }
    }

    private static boolean hasValue(String metrics, String name, int value) {
        return metrics.lines()
                .anyMatch(line -> line.matches(name + "(\\{.*})? " + value + "(\\.0)?"));
    }
}
