package io.kumki.agent.api;

import io.kumki.agent.features.certificates.CertificateWatch;
import io.kumki.agent.features.citus.CitusNode;
import io.kumki.agent.features.kubernetes.EndpointSlices;
import io.kumki.agent.host.LogOutput;
import io.kumki.agent.node.NodePublisher;
import io.kumki.agent.time.LoopClock;
import io.kumki.common.tls.CertificateReport;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.restapi.BackupStatus;
import io.kumki.restapi.Balancers;
import io.kumki.restapi.CitusStatus;
import io.kumki.restapi.DecisionEntry;
import io.kumki.restapi.DumpControl;
import io.kumki.restapi.HealthControl;
import io.kumki.restapi.LoopMetrics;
import io.kumki.restapi.NodeSnapshot;
import io.kumki.restapi.NodeView;
import io.kumki.restapi.PoolerControl;
import io.kumki.restapi.events.EventJournal;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/** Lets the REST API see the loop. */
public final class AgentView implements NodeView {

    private final NodePublisher publisher;
    private final LoopClock clock;
    private final Supplier<Future<Optional<Lsn>>> walPosition;
    private final Optional<CitusNode> citus;
    private final Optional<PoolerControl> pooler;
    private final Optional<EndpointSlices> slices;
    private final Supplier<Optional<BackupStatus>> backup;
    private Balancers balancers = NodeView.super.balancers();
    private Optional<DumpControl> dumps = Optional.empty();
    private Supplier<CertificateReport> certificates = () -> CertificateReport.NONE;
    private Optional<HealthControl> health = Optional.empty();

    /**
     * @param walPosition asks the server, on threads of its own
     */
    public AgentView(
            NodePublisher publisher,
            LoopClock clock,
            Supplier<Future<Optional<Lsn>>> walPosition,
            Optional<CitusNode> citus,
            Supplier<Optional<BackupStatus>> backup,
            Optional<EndpointSlices> slices,
            Optional<PoolerControl> pooler) {
        this.pooler = pooler;
        this.slices = slices;
        this.backup = backup;
        this.publisher = publisher;
        this.clock = clock;
        this.walPosition = walPosition;
        this.citus = citus;
    }

    @Override
    public Optional<BackupStatus> backup() {
        return backup.get();
    }

    public AgentView with(CertificateWatch watch) {
        certificates = watch::report;
        return this;
    }

    @Override
    public CertificateReport certificates() {
        return certificates.get();
    }

    public AgentView with(Balancers known) {
        balancers = known;
        return this;
    }

    @Override
    public Balancers balancers() {
        return balancers;
    }

    public AgentView with(DumpControl control) {
        dumps = Optional.of(control);
        return this;
    }

    @Override
    public Optional<DumpControl> dumps() {
        return dumps;
    }

    @Override
    public Optional<PoolerControl> pooler() {
        return pooler;
    }

    /** The checks read this view themselves. */
    public AgentView withHealth(Function<NodeView, HealthControl> checks) {
        health = Optional.of(checks.apply(this));
        return this;
    }

    @Override
    public Optional<HealthControl> health() {
        return health;
    }

    @Override
    public Optional<Boolean> slicesFailing() {
        return slices.map(EndpointSlices::failing);
    }

    @Override
    public Optional<CitusStatus> citus() {
        return citus.map(CitusNode::status);
    }

    @Override
    public NodeSnapshot snapshot() {
        return publisher.snapshot();
    }

    @Override
    public List<Member> knownMembers() {
        return publisher.knownMembers();
    }

    @Override
    public Future<NodeSnapshot> fresh(Duration maxAge) {
        Optional<NodeSnapshot> recent = publisher.recent(maxAge);
        if (recent.isPresent()) {
            return Future.succeededFuture(recent.get()); // the loop isn't disturbed for it
        }
        Promise<NodeSnapshot> promise = Promise.promise();
        clock.execute(() -> publisher.fresh(maxAge).onComplete(promise));
        return promise.future();
    }

    @Override
    public Future<Optional<Lsn>> walPosition() {
        return walPosition.get();
    }

    @Override
    public long logRecordsLost() {
        return LogOutput.recordsLost();
    }

    @Override
    public long nowNanos() {
        return clock.nanos();
    }

    @Override
    public List<DecisionEntry> decisions() {
        return publisher.decisions();
    }

    @Override
    public EventJournal events() {
        return publisher.events();
    }

    @Override
    public LoopMetrics loopMetrics() {
        return publisher.metrics();
    }
}
