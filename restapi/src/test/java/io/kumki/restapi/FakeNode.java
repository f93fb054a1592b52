package io.kumki.restapi;

import io.kumki.common.tls.CertificateReport;
import io.kumki.dcs.StoreUnavailableException;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterSettings.StandbyCluster;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureState;
import io.kumki.dcs.cluster.ScheduledRestart;
import io.kumki.health.LossFacts;
import io.kumki.health.MemberFacts;
import io.kumki.health.TransactionAges;
import io.kumki.health.Verdict;
import io.kumki.health.VerdictJson;
import io.kumki.restapi.NodeControl.Candidacy;
import io.kumki.restapi.NodeControl.FailsafeAnswer;
import io.kumki.restapi.NodeControl.FailsafeCall;
import io.kumki.restapi.NodeControl.ReinitializeResult;
import io.kumki.restapi.NodeControl.RemoteCheck;
import io.kumki.restapi.NodeControl.RestartResult;
import io.kumki.restapi.events.EventJournal;
import io.kumki.restapi.server.Api;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** A node as the API sees it: what it is asked is kept, what it answers is set by the test. */
public final class FakeNode implements NodeView, NodeControl {

    public volatile Optional<CitusStatus> citus = Optional.empty();
    public volatile Optional<BackupStatus> backup = Optional.empty();
    public volatile Optional<DumpStatus> dumps = Optional.empty();
    public volatile Optional<Boolean> slicesFailing = Optional.empty();
    public volatile CertificateReport certificates = CertificateReport.NONE;
    public volatile Optional<BackupControl> backups = Optional.empty();
    public volatile Future<Void> citusDone = Future.succeededFuture();
    volatile long logRecordsLost;
    public final LoopTimings timings = new LoopTimings();

    public volatile NodeSnapshot snapshot = Nodes.leader();
    public volatile Optional<ClusterView> store = Optional.of(Nodes.cluster());
    public final EventJournal journal = new EventJournal("n1", Api.NOW);
    public volatile List<DecisionEntry> decisions = List.of();
    public volatile List<Candidacy> candidacies =
            List.of(new Candidacy(new MemberName("n2"), Optional.empty(), false));
    public RemoteCheck remoteCheck = new RemoteCheck.Fine();
    public volatile WriteOutcome writeOutcome = new WriteOutcome.Applied(100);

    /** What the cluster becomes when a failover request has been written. */
    public volatile UnaryOperator<ClusterView> afterRequest = UnaryOperator.identity();

    public volatile Future<RestartResult> restartResult =
            Future.succeededFuture(new RestartResult.Restarted());
    public volatile Future<Boolean> restartScheduled = Future.succeededFuture(true);
    public volatile ReinitializeResult reinitializeResult = new ReinitializeResult.Started();
    public volatile FailsafeAnswer failsafeAnswer = new FailsafeAnswer.ModeOff();
    public volatile Optional<SortedMap<MemberName, String>> failsafe = Optional.empty();

    /** Added to the clock at each look at the store: time flies. */
    public volatile long nanosPerRead;

    public final AtomicLong clockOffset = new AtomicLong();

    /** Who comes next is held up here: taken once. */
    public final AtomicReference<Optional<CountDownLatch>> hang =
            new AtomicReference<>(Optional.empty());

    /** What {@code fresh} gives in place of the snapshot. */
    public volatile Optional<Future<NodeSnapshot>> look = Optional.empty();

    /** What a look at the server's position gives. */
    public volatile Supplier<Future<Optional<Lsn>>> position =
            () -> Future.succeededFuture(Optional.empty());

    /** How often that was looked at. */
    public final AtomicInteger looks = new AtomicInteger();

    /** The agent has a bug. */
    public volatile boolean broken;

    public final List<Object> asked = Collections.synchronizedList(new ArrayList<>());

    @Override
    public NodeSnapshot snapshot() {
        Optional<CountDownLatch> latch = hang.getAndSet(Optional.empty());
        if (latch.isPresent()) {
            try {
                latch.get().await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        if (broken) {
            throw new IllegalStateException("a secret of the agent");
        }
        return snapshot;
    }

    @Override
    public Future<NodeSnapshot> fresh(Duration maxAge) {
        asked.add("fresh " + maxAge);
        return look.orElseGet(() -> Future.succeededFuture(snapshot));
    }

    @Override
    public Future<Optional<Lsn>> walPosition() {
        looks.incrementAndGet();
        return position.get();
    }

    @Override
    public long logRecordsLost() {
        return logRecordsLost;
    }

    @Override
    public long nowNanos() {
        return System.nanoTime() + clockOffset.get();
    }

    @Override
    public List<DecisionEntry> decisions() {
        return decisions;
    }

    @Override
    public EventJournal events() {
        return journal;
    }

    @Override
    public Optional<CitusStatus> citus() {
        return citus;
    }

    @Override
    public Optional<HealthControl> health() {
        Verdict verdict =
                new Verdict(
                        Instant.EPOCH,
                        Verdict.withoutEtcd(Instant.EPOCH, "no answer from 192.0.2.9").findings(),
                        Map.of(),
                        Optional.empty(),
                        Optional.of(new TransactionAges(1, 1, Duration.ZERO)));
        return Optional.of(
                new HealthControl() {
                    @Override
                    public Future<Examination> examine() {
                        return Future.succeededFuture(
                                new Examination(
                                        verdict, VerdictJson.write(verdict, Optional.empty())));
                    }

                    @Override
                    public Future<MemberFacts> facts(Freshness freshness) {
                        return Future.succeededFuture(
                                MemberFacts.NONE.with(verdict.findings().getFirst()));
                    }

                    @Override
                    public Future<LossFacts> losses() {
                        return Future.succeededFuture(LossFacts.NONE);
                    }

                    @Override
                    public Optional<Verdict> sample() {
                        return Optional.of(verdict);
                    }
                });
    }

    @Override
    public Optional<Boolean> slicesFailing() {
        return slicesFailing;
    }

    @Override
    public CertificateReport certificates() {
        return certificates;
    }

    @Override
    public Optional<DumpStatus> dumpStatus() {
        return dumps;
    }

    @Override
    public Optional<BackupStatus> backup() {
        return backup;
    }

    @Override
    public Optional<BackupControl> backups() {
        return backups;
    }

    @Override
    public Future<Void> citusEvent(CitusEvent event) {
        asked.add(event);
        return citusDone;
    }

    @Override
    public LoopMetrics loopMetrics() {
        timings.renewed(OptionalLong.of(nowNanos() - 1_000_000_000L));
        return new LoopMetrics(
                7,
                12_500_000,
                new TreeMap<>(Map.of("leader.renews", 5L)),
                2,
                OptionalLong.of(20_000_000_000L),
                new TreeMap<>(Map.of("feed", true)),
                Optional.of(new WatchdogMetrics(true, 25, 3)),
                true,
                timings);
    }

    @Override
    public Future<ClusterView> readCluster() {
        clockOffset.addAndGet(nanosPerRead);
        if (reads.incrementAndGet() == 3) {
            store = store.map(lateWrite);
        }
        return beforeReads.compose(_ -> stored());
    }

    /** A slow write that the second read after it is the first to show. */
    public volatile Function<ClusterView, ClusterView> lateWrite = Function.identity();

    /** Reads of the store, each of which ends after {@link #beforeReads}. */
    public final AtomicInteger reads = new AtomicInteger();

    public volatile Future<Void> beforeReads = Future.succeededFuture();

    private Future<ClusterView> stored() {
        return store.map(Future::succeededFuture)
                .orElseGet(() ->
                        Future.failedFuture(new StoreUnavailableException("etcd is silent", null)));
    }

    @Override
    public Future<List<Candidacy>> askCandidates(Collection<MemberName> members) {
        asked.add(List.copyOf(members));
        return Future.succeededFuture(candidacies);
    }

    @Override
    public Future<Optional<Lease>> askLease(Member leader) {
        asked.add(leader.name());
        return Future.succeededFuture(
                Optional.of(new Lease(Duration.ofMillis(17_342), Duration.ofSeconds(30))));
    }

    @Override
    public Future<WriteOutcome> requestFailover(
            FailoverRequest request, OptionalLong expectedRevision) {
        asked.add(request);
        if (writeOutcome.applied()) {
            store = store.map(Nodes.with(request)).map(afterRequest);
        }
        return Future.succeededFuture(writeOutcome);
    }

    @Override
    public Future<RemoteCheck> check(StandbyCluster remote, ClusterView cluster) {
        return Future.succeededFuture(remoteCheck);
    }

    @Override
    public Future<WriteOutcome> writeConfig(
            Map<String, Object> values, OptionalLong expectedRevision) {
        asked.add(values);
        asked.add(expectedRevision);
        if (fasterWrite.isPresent()) {
            store = fasterWrite;
            fasterWrite = Optional.empty();
            return Future.succeededFuture(new WriteOutcome.Rejected("revision changed"));
        }
        return Future.succeededFuture(writeOutcome);
    }

    /**
     * What the store holds after another write, which wins against the next one of the
     * configuration.
     */
    public volatile Optional<ClusterView> fasterWrite = Optional.empty();

    @Override
    public void wake() {
        asked.add("wake");
    }

    @Override
    public Future<RestartResult> restart(ScheduledRestart.Conditions conditions) {
        asked.add(conditions);
        return restartResult;
    }

    @Override
    public Future<Boolean> scheduleRestart(ScheduledRestart restart) {
        asked.add(restart);
        return restartScheduled;
    }

    @Override
    public Future<Boolean> deleteScheduledRestart() {
        return restartScheduled;
    }

    @Override
    public Future<ReinitializeResult> reinitialize(boolean force, boolean fromLeader) {
        asked.add("reinitialize force=" + force + " fromLeader=" + fromLeader);
        return Future.succeededFuture(reinitializeResult);
    }

    @Override
    public void reload() {
        asked.add("reload");
    }

    @Override
    public Optional<SortedMap<MemberName, String>> failsafeMembers() {
        return failsafe;
    }

    @Override
    public Future<FailsafeAnswer> failsafe(FailsafeCall call) {
        asked.add(call);
        return Future.succeededFuture(failsafeAnswer);
    }

    @Override
    public Optional<ProcedureControl> procedures() {
        return Optional.of(
                new ProcedureControl() {
                    @Override
                    public Future<WriteOutcome> write(ProcedureState state) {
                        store = store.map(view -> view.withProcedures(state));
                        return Future.succeededFuture(writeOutcome);
                    }

                    @Override
                    public RestoreControl restores() {
                        return new FakeRestores(FakeNode.this);
                    }

                    @Override
                    public Future<Buffer> upgradeFiles(long offset) {
                        return Future.succeededFuture(Buffer.buffer("from " + offset));
                    }
                });
    }
}
