package io.kumki.agent.features.health;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.kumki.agent.peers.HttpPeers;
import io.kumki.agent.time.LoopClock;
import io.kumki.dcs.OperatorStore;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.health.EtcdOutage;
import io.kumki.health.Evidence;
import io.kumki.health.FactsJson;
import io.kumki.health.Finding;
import io.kumki.health.LossFacts;
import io.kumki.health.MemberFacts;
import io.kumki.health.Parallel;
import io.kumki.health.Report;
import io.kumki.health.ServerFacts;
import io.kumki.health.Verdict;
import io.kumki.health.VerdictJson;
import io.kumki.health.WorkerVerdicts;
import io.kumki.restapi.HealthControl;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the checks of {@code kumkictl doctor} from this member. It works only while there is a
 * reader.
 */
public final class ClusterHealth implements HealthControl, Evidence.Members {

    private static final Logger LOG = LoggerFactory.getLogger(ClusterHealth.class);

    /** Limits the load that readers without a password can cause. */
    private static final Duration SHARED = Duration.ofSeconds(1);

    private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(25);

    /** Prometheus treats a series as stale after the same time. */
    private static final Duration SAMPLE_LIFE = Duration.ofMinutes(5);

    private static final Duration STATUS_LIMIT = Duration.ofSeconds(4);

    /** An agent may need the whole time-out of a login. */
    private static final Duration FACTS_LIMIT = Duration.ofSeconds(8);

    private final OperatorStore store;
    private final HttpPeers peers;
    private final LoopClock clock;
    private final Supplier<Optional<ClusterView>> lastView;
    private final LocalFacts local;
    private final Fitness fitness;
    private final SharedWork<Examination> examinations;
    private final SharedWork<MemberFacts> facts;
    private final SharedWork<MemberFacts> newFacts;
    private final SharedWork<LossFacts> losses;

    /**
     * @param lastView the last one that etcd gave
     */
    public ClusterHealth(
            OperatorStore store,
            HttpPeers peers,
            LoopClock clock,
            Supplier<Optional<ClusterView>> lastView,
            LocalFacts local,
            Fitness fitness) {
        this.fitness = fitness;
        this.store = store;
        this.peers = peers;
        this.clock = clock;
        this.lastView = lastView;
        this.local = local;
        this.examinations = new SharedWork<>(this::check, clock::nanos);
        this.losses = new SharedWork<>(local::losses, clock::nanos);
        this.facts = new SharedWork<>(() -> local.read(Freshness.RECENT), clock::nanos);
        this.newFacts = new SharedWork<>(() -> local.read(Freshness.NEW), clock::nanos);
    }

    @Override
    public Future<Examination> examine() {
        return examinations.get(SHARED);
    }

    @Override
    public Optional<Verdict> sample() {
        examinations.get(SAMPLE_INTERVAL);
        return examinations.last(SAMPLE_LIFE).map(Examination::verdict);
    }

    private Examination check() throws InterruptedException {
        Verdict verdict;
        try {
            List<CompletableFuture<List<Finding>>> workers = askWorkers();
            Evidence evidence = Evidence.gather(store, this, clock::wall);
            verdict =
                    Verdict.of(evidence)
                            .with(
                                    workers.stream()
                                            .flatMap(group -> group.join().stream())
                                            .toList());
            return new Examination(verdict, VerdictJson.write(verdict, Optional.of(evidence)));
        } catch (ExecutionException e) {
            verdict =
                    Verdict.withoutEtcd(clock.wall(), reason(e))
                            .with(local.certificates())
                            .with(outage());
        } catch (RuntimeException e) {
            // what another member sends must not leave the alerts without a verdict
            LOG.atWarn().setCause(e).log("the cluster's health can't be checked");
            verdict =
                    Verdict.only(
                            clock.wall(),
                            Finding.Check.members.unknown(
                                    "the members' answers can't be evaluated",
                                    "Read this member's log."));
        }
        return new Examination(verdict, VerdictJson.write(verdict, Optional.empty()));
    }

    private List<Finding> outage() {
        return lastView
                .get()
                .filter(_ -> !standalone())
                .map(last -> Parallel.ask(List.copyOf(last.members().values()), this::report))
                .flatMap(reports -> EtcdOutage.of(local.node().scope(), reports.values()))
                .stream()
                .toList();
    }

    /** On a member of the Citus coordinator group, all worker groups at once. */
    private List<CompletableFuture<List<Finding>>> askWorkers() {
        return local.workerGroups().entrySet().stream()
                .map(group ->
                        CompletableFuture.supplyAsync(
                                () -> ofWorker(group.getKey(), group.getValue()),
                                Thread::startVirtualThread))
                .toList();
    }

    private List<Finding> ofWorker(int group, ClusterView view) {
        Optional<Member> member =
                view.leaderMember().or(() -> view.members().values().stream().findFirst());
        if (member.isEmpty()) {
            return List.of(WorkerVerdicts.missing(group, "none of its agents is running"));
        }
        try {
            HttpPeers.Reply reply = get(member.get(), "/verdict", FACTS_LIMIT);
            return WorkerVerdicts.of(
                    group,
                    reply.status() == 200
                            ? FactsJson.parse(reply.body())
                            : MissingNode.getInstance());
        } catch (CompletionException | IllegalArgumentException e) {
            return List.of(WorkerVerdicts.missing(group, reason(e)));
        }
    }

    @Override
    public boolean standalone() {
        return local.node().standalone();
    }

    @Override
    public Report report(Member member) {
        try {
            Instant sent = clock.wall();
            HttpPeers.Reply reply = get(member, "/patroni?fresh=true", STATUS_LIMIT);
            Duration offset =
                    Report.offset(
                            Optional.ofNullable(reply.headers().get("Date"))
                                    .map(date ->
                                            DateTimeFormatter.RFC_1123_DATE_TIME.parse(
                                                    date, Instant::from)),
                            sent,
                            clock.wall());
            JsonNode status = FactsJson.parse(reply.body());
            return status.has("state")
                    ? new Report(member, status, Optional.empty(), offset, Optional.empty())
                    : Report.failed(
                            member, "GET /patroni gave no state (status " + reply.status() + ")");
        } catch (CompletionException | IllegalArgumentException | DateTimeParseException e) {
            return Report.failed(member, reason(e));
        }
    }

    @Override
    public Future<MemberFacts> facts(Freshness freshness) {
        return freshness == Freshness.NEW
                ? newFacts.get(Duration.ZERO).onSuccess(_ -> fitness.testsRepeated())
                : facts.get(Duration.ZERO);
    }

    @Override
    public Future<LossFacts> losses() {
        return losses.get(Duration.ZERO);
    }

    @Override
    public MemberFacts facts(Report report) {
        try {
            if (report.name().equals(local.node().name())) {
                return await(facts(Freshness.RECENT), FACTS_LIMIT);
            }
            HttpPeers.Reply reply = get(report.member(), "/facts", FACTS_LIMIT);
            return FactsJson.read(reply.status(), reply.body());
        } catch (CompletionException | IllegalArgumentException e) {
            return MemberFacts.missing(reason(e), ServerFacts.failed(reason(e)));
        }
    }

    private HttpPeers.Reply get(Member member, String path, Duration limit) {
        Promise<HttpPeers.Reply> reply = Promise.promise();
        clock.execute(() -> peers.read(member, path, limit).onComplete(reply));
        return await(reply.future(), limit);
    }

    private static <T> T await(Future<T> answer, Duration limit) {
        return answer.toCompletionStage()
                .toCompletableFuture()
                .orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }

    private static String reason(Exception failure) {
        return Objects.requireNonNullElse(
                Objects.requireNonNullElse(failure.getCause(), failure).getMessage(),
                "it gave no answer in time");
    }
}
