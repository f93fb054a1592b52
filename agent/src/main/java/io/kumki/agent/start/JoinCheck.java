package io.kumki.agent.start;

import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.features.citus.GroupCheck;
import io.kumki.agent.peers.NameCheck;
import io.kumki.agent.postgres.PostgresServer;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.settings.AgentConfiguration;
import io.kumki.agent.time.LoopClock;
import io.kumki.dcs.OperatorStore;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SharedAddress;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.net.ClientSSLOptions;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Waits for etcd before the loop begins, and checks that this node may join under its name and
 * addresses. On the loop's context.
 */
public final class JoinCheck {

    private static final Logger LOG = LoggerFactory.getLogger(JoinCheck.class);

    /** Between two tries to reach a store that doesn't answer at start. */
    private static final Duration STORE_RETRY = Duration.ofSeconds(5);

    private final Vertx vertx;
    private final Parts parts;
    private final BooleanSupplier ending;
    private final Promise<ClusterView> result = Promise.promise();
    private int failedReads;
    private Duration waitedForKey = Duration.ZERO;

    /** The suppliers follow a reload of the configuration. */
    public record Parts(
            Supplier<NodeConfig> node,
            Supplier<ClientSSLOptions> peerTls,
            AgentConfiguration configuration,
            ClusterClaim.Owner owner,
            OwnAddresses addresses,
            OperatorStore store,
            PostgresServer server,
            LoopClock clock) {}

    public JoinCheck(Vertx vertx, Parts parts, BooleanSupplier ending) {
        this.vertx = vertx;
        this.parts = parts;
        this.ending = ending;
    }

    /** Fails with a message for the operator if this node must not join. */
    public Future<ClusterView> run() {
        reachStore();
        return result.future();
    }

    private void reachStore() {
        parts.store()
                .read()
                .compose(view ->
                        foreignData(view)
                                .compose(refusal ->
                                        refusal.isPresent()
                                                ? Future.succeededFuture(refusal)
                                                : wrongGroup(view))
                                .map(refusal ->
                                        refusal.or(() ->
                                                StartChecks.joinRefusal(
                                                        view,
                                                        parts.node().get(),
                                                        parts.configuration().postgres())))
                                .onSuccess(refusal ->
                                        refusal.ifPresentOrElse(
                                                result::fail, () -> checkName(view))))
                .onFailure(this::storeFailed);
    }

    private void storeFailed(Throwable failure) {
        failedReads++;
        LOG.atError()
                .addKeyValue("attempt", failedReads)
                .addKeyValue("error", failure.getMessage())
                .log(
                        "etcd can't be reached; no data is touched, next try in "
                                + STORE_RETRY.toSeconds()
                                + " s");
        tryAgain();
    }

    private void tryAgain() {
        stopPrimary().onComplete(_ -> parts.clock().schedule(STORE_RETRY, this::reachStoreAgain));
    }

    private Future<Void> stopPrimary() {
        return UnprovenPrimary.stop(
                parts.server(), parts.configuration().initialSettings().pause());
    }

    private Future<Optional<String>> foreignData(ClusterView view) {
        if (!(parts.owner() instanceof ClusterClaim.Owner.OtherCluster(ForeignData data))) {
            return Future.succeededFuture(Optional.empty());
        }
        PostgresConfig postgres = parts.configuration().postgres();
        ForeignData.Settings settings =
                new ForeignData.Settings(
                        parts.configuration().initialSettings(),
                        ClusterSettings.of(parts.node().get().bootstrap().dcs()));
        return vertx.executeBlocking(() ->
                        DataDirectories.standbySignal(postgres.files().dataDir())
                                ? StartChecks.systemIdentifier(postgres).orElse(null)
                                : null)
                .map(identifier ->
                        data.refusal(view, settings, postgres, Optional.ofNullable(identifier)));
    }

    private Future<Optional<String>> wrongGroup(ClusterView view) {
        // a cluster that became a Citus group has left its old keys behind, so those prove nothing
        if (parts.node().get().citus().isPresent() && view.systemIdentifier().isPresent()) {
            return Future.succeededFuture(Optional.empty());
        }
        return vertx.executeBlocking(() ->
                        StartChecks.systemIdentifier(parts.configuration().postgres()).orElse(null))
                .compose(identifier ->
                        identifier != null
                                ? GroupCheck.refusal(
                                        parts.store(), parts.node().get().citus(), identifier)
                                : Future.succeededFuture(Optional.empty()));
    }

    private void reachStoreAgain() {
        if (!ending.getAsBoolean()) {
            reachStore();
        }
    }

    /**
     * Any answer at all from the address in our own member key means that another node has this
     * name.
     */
    private void checkName(ClusterView view) {
        Optional<String> url =
                view.member(new MemberName(parts.node().get().name()))
                        .map(Member::addresses)
                        .flatMap(Member.Addresses::apiUrl);
        if (url.isEmpty()) {
            checkAddresses(view);
            return;
        }
        NameCheck.answers(vertx, parts.clock(), url.get(), parts.peerTls().get(), NameCheck.LIMIT)
                .onSuccess(answer ->
                        answer.ifPresentOrElse(
                                how ->
                                        // the server here may be the other one's: left alone
                                        result.fail(
                                                "Can't start; there is already a node named '"
                                                        + parts.node().get().name()
                                                        + "' running (it "
                                                        + how
                                                        + " at "
                                                        + url.get()
                                                        + "); give this one another name"),
                                () -> nobodyAnswers(url.get(), view)));
    }

    /** Only this agent could answer at a local address, so no answer there proves nothing. */
    private void nobodyAnswers(String url, ClusterView view) {
        vertx.executeBlocking(() -> NameCheck.own(url))
                .onSuccess(own -> {
                    if (own) {
                        LOG.atInfo()
                                .addKeyValue("member", parts.node().get().name())
                                .addKeyValue("url", url)
                                .log(
                                        "this name resolves to this host, so it doesn't show"
                                                + " whether another node has the same name");
                    }
                    checkAddresses(view);
                })
                .onFailure(failure -> result.fail(String.valueOf(failure.getMessage())));
    }

    private void checkAddresses(ClusterView view) {
        parts.addresses()
                .atStart(view)
                .onSuccess(obstacle ->
                        obstacle.ifPresentOrElse(
                                found -> addressIsTaken(found, view), () -> result.complete(view)))
                .onFailure(this::storeFailed);
    }

    /** A new etcd leader restarts all leases, so an abandoned key may last for two ttls. */
    private void addressIsTaken(OwnAddresses.Obstacle obstacle, ClusterView view) {
        Duration longest = view.settings().timing().ttl().multipliedBy(2);
        if (!obstacle.mayExpire() || waitedForKey.compareTo(longest) > 0) {
            String refusal = "Can't start; " + obstacle.reason() + ". " + SharedAddress.REMEDY;
            stopPrimary().onComplete(_ -> result.fail(refusal));
            return;
        }
        if (waitedForKey.isZero()) {
            LOG.atWarn()
                    .addKeyValue("reason", obstacle.reason())
                    .addKeyValue("remedy", SharedAddress.REMEDY)
                    .log("this member's address is taken, so it waits for the other key to expire");
        }
        waitedForKey = waitedForKey.plus(STORE_RETRY);
        tryAgain();
    }
}
