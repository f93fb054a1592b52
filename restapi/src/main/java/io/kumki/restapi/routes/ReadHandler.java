package io.kumki.restapi.routes;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.restapi.CitusStatus;
import io.kumki.restapi.DecisionEntry;
import io.kumki.restapi.Lease;
import io.kumki.restapi.NodeControl;
import io.kumki.restapi.NodeSnapshot;
import io.kumki.restapi.NodeView;
import io.kumki.restapi.PoolerControl;
import io.kumki.restapi.PoolerStatus;
import io.kumki.restapi.documents.ClusterDocument;
import io.kumki.restapi.documents.StatusBody;
import io.kumki.restapi.documents.StatusDocument;
import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.Endpoint;
import io.kumki.restapi.http.ListenerThread;
import io.kumki.restapi.metrics.MetricsBody;
import io.kumki.restapi.metrics.MetricsFormat;
import io.kumki.restapi.metrics.RestMeter;
import io.kumki.restapi.probes.Probes;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The read-only endpoints: node, cluster, decisions and metrics. */
final class ReadHandler {

    /** The maximum age of a status while the cluster has a leader. */
    private static final Duration RECENT = Duration.ofSeconds(1);

    /**
     * Observing the server takes less, unless the loop hangs. Other members wait at most two
     * seconds.
     */
    private static final long OBSERVE_MILLIS = 3_000;

    /** After this, the answer has the pooler's last counts. */
    private static final long POOLER_MILLIS = 200;

    private final Vertx vertx;
    private final NodeView view;
    private final NodeControl control;
    private final MetricsBody metrics;
    private final StatusBody body;

    ReadHandler(Vertx vertx, NodeView view, NodeControl control, RestMeter meter, StatusBody body) {
        this.vertx = vertx;
        this.view = view;
        this.control = control;
        this.metrics = new MetricsBody(view, meter);
        this.body = body;
    }

    Probes probes() {
        return Probes.of(view);
    }

    /** This answer decides elections, so it is always fresh while there is no leader. */
    Future<Answer> status(Endpoint.Call call) {
        boolean led = probes().cluster().flatMap(ClusterView::leader).isPresent();
        boolean recentIsEnough = led && call.query().get("fresh").isEmpty();
        Future<Void> counted =
                call.query().get("fresh").isEmpty() ? countClients() : Future.succeededFuture();
        return counted.compose(_ -> observeServer(recentIsEnough ? RECENT : Duration.ZERO))
                .map(node ->
                        new Probes(
                                node,
                                view.nowNanos(),
                                view.citus(),
                                view.backup(),
                                view.dumpStatus()))
                .map(this::statusAnswer);
    }

    private Answer statusAnswer(Probes probes) {
        long lost = view.logRecordsLost();
        Optional<PoolerStatus> pooler = pooler();
        if (lost == 0 && pooler.isEmpty()) {
            return Answer.json(200, body.withLease(probes));
        }
        Map<String, @Nullable Object> document = StatusDocument.withLease(probes);
        if (lost > 0) {
            document.put("logger_records_lost", lost);
        }
        pooler.ifPresent(status -> document.put("pooler", status.toDocument()));
        return Answer.json(200, document);
    }

    private Optional<PoolerStatus> pooler() {
        return view.pooler().flatMap(PoolerControl::status);
    }

    /** Completes on the caller's event loop, even if the agent's loop hangs. */
    private Future<Void> countClients() {
        Future<Void> counted =
                view.pooler().map(PoolerControl::refresh).orElseGet(Future::succeededFuture);
        if (counted.isComplete()) {
            return Future.succeededFuture();
        }
        Context context = vertx.getOrCreateContext();
        Promise<Void> first = Promise.promise();
        vertx.setTimer(POOLER_MILLIS, _ -> first.tryComplete());
        counted.onComplete(_ -> ListenerThread.run(context, first::tryComplete));
        return first.future();
    }

    /** If the loop hangs, this returns the short form, which keeps this node out of elections. */
    private Future<NodeSnapshot> observeServer(Duration maxAge) {
        Future<NodeSnapshot> observation = view.fresh(maxAge);
        if (observation.isComplete()) {
            return observation;
        }
        Promise<NodeSnapshot> first = Promise.promise();
        long timer =
                vertx.setTimer(
                        OBSERVE_MILLIS, _ -> first.tryComplete(view.snapshot().withoutAnswer()));
        observation.onComplete(result -> {
            vertx.cancelTimer(timer);
            if (result.succeeded()) {
                first.tryComplete(result.result());
            } else {
                first.tryFail(result.cause());
            }
        });
        return first.future();
    }

    Future<Answer> liveness(Endpoint.Call call) {
        return Future.succeededFuture(probes().live() ? Answer.Bare.OK : Answer.Bare.UNAVAILABLE);
    }

    Future<Answer> readiness(Endpoint.Call call) {
        return Future.succeededFuture(
                probes().ready(call.query()) ? Answer.Bare.OK : Answer.Bare.UNAVAILABLE);
    }

    Future<Answer> cluster(Endpoint.Call call) {
        boolean withLease = call.query().get("lease").isPresent();
        return control.readCluster()
                .compose(cluster ->
                        withLease
                                ? lease(cluster).map(lease -> clusterAnswer(cluster, lease))
                                : Future.succeededFuture(clusterAnswer(cluster, Optional.empty())));
    }

    private Answer clusterAnswer(ClusterView cluster, Optional<Lease> lease) {
        NodeSnapshot node = view.snapshot();
        ClusterSettings settings =
                cluster.config().map(ClusterSettings::of).orElse(node.settings());
        Map<String, @Nullable Object> document =
                ClusterDocument.of(
                        cluster, settings, node.scope(), view.citus().map(CitusStatus::group));
        lease.ifPresent(known -> document.put("lease", known.fields()));
        return Answer.json(200, document);
    }

    /** Only the leader has the deadline, so other members ask it. */
    private Future<Optional<Lease>> lease(ClusterView cluster) {
        Optional<Lease> own = probes().lease();
        return own.isPresent()
                ? Future.succeededFuture(own)
                : cluster.leader()
                        .flatMap(cluster::member)
                        .filter(leader -> !leader.name().value().equals(view.snapshot().name()))
                        .map(control::askLease)
                        .orElse(Future.succeededFuture(Optional.empty()));
    }

    Future<Answer> history(Endpoint.Call call) {
        return probes().cluster()
                .map(Future::succeededFuture)
                .orElseGet(control::readCluster)
                .map(cluster -> Answer.json(200, ClusterDocument.history(cluster.history())));
    }

    Future<Answer> decisions(Endpoint.Call call) {
        return Future.succeededFuture(
                Answer.json(200, view.decisions().stream().map(ReadHandler::decision).toList()));
    }

    private static Map<String, Object> decision(DecisionEntry entry) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("time", entry.time().toString());
        fields.put("rule", entry.rule());
        fields.put("reason", entry.reason());
        fields.put("actions", entry.actions());
        fields.put("outcome", entry.outcome());
        fields.put("repeated", entry.repeated());
        return fields;
    }

    Future<Answer> metrics(Endpoint.Call call) {
        MetricsFormat format = metrics.formatFor(call.accept());
        return countClients()
                .map(_ ->
                        new Answer.Document(
                                200,
                                format.contentType(),
                                metrics.of(probes().withPooler(pooler()), format),
                                Map.of()));
    }
}
