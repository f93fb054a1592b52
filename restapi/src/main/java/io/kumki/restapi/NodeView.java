package io.kumki.restapi;

import io.kumki.common.tls.CertificateReport;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** What the agent lets the API see. Every method answers at once, from memory, on any thread. */
public interface NodeView {

    /** The node as published at the end of the last turn, or when something changed in between. */
    NodeSnapshot snapshot();

    /**
     * Observes the server now, for {@code GET /patroni}, whose answer decides elections. Concurrent
     * callers share one observation. Completes within about two seconds, with the last snapshot if
     * the server can't be observed.
     *
     * @param maxAge a snapshot up to this age is returned at once instead
     */
    Future<NodeSnapshot> fresh(Duration maxAge);

    /**
     * The WAL position that a standby has replayed or a primary has written. Queries the server
     * with a timeout of a few seconds, and completes on any thread. Empty if the server is down or
     * doesn't answer.
     */
    Future<Optional<Lsn>> walPosition();

    /** The monotonic clock that the deadlines of {@link NodeSnapshot} are on. */
    long nowNanos();

    /**
     * The members of this node's own group, for the check of a request's sender. An agent keeps
     * them while etcd doesn't answer. Empty before its first turn.
     */
    default List<Member> knownMembers() {
        return snapshot().cluster().stream()
                .flatMap(cached -> cached.view().members().values().stream())
                .toList();
    }

    /** Empty on a node without a {@code citus} section. */
    default Optional<CitusStatus> citus() {
        return Optional.empty();
    }

    /** Whether the last update of an EndpointSlice failed. Empty outside of Kubernetes. */
    default Optional<Boolean> slicesFailing() {
        return Optional.empty();
    }

    /** Empty on a node that has no support for a pooler. */
    default Optional<PoolerControl> pooler() {
        return Optional.empty();
    }

    default Balancers balancers() {
        return (_, primary) -> primary;
    }

    /** Empty while backups are off. See {@link BackupStatus#onDuty}. */
    default Optional<BackupStatus> backup() {
        return Optional.empty();
    }

    /** Empty on a node that can't check its cluster. */
    default Optional<HealthControl> health() {
        return Optional.empty();
    }

    default Optional<DumpControl> dumps() {
        return Optional.empty();
    }

    /** Empty if dumps are off. */
    default Optional<DumpStatus> dumpStatus() {
        return dumps().flatMap(DumpControl::status);
    }

    /** The last look at the certificates in use. */
    default CertificateReport certificates() {
        return CertificateReport.NONE;
    }

    /** How many records the log file couldn't take, as on a full disk. */
    default long logRecordsLost() {
        return 0;
    }

    /** The newest decisions first, at most 100. */
    List<DecisionEntry> decisions();

    /** What changed, for {@code /events}. */
    EventSource events();

    /** The loop's measurements, for {@code /metrics}. */
    LoopMetrics loopMetrics();
}
