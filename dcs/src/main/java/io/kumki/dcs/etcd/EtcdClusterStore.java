package io.kumki.dcs.etcd;

import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.kumki.common.versions.Version;
import io.kumki.dcs.ClusterStore;
import io.kumki.dcs.ClusterStore.ChangeListener;
import io.kumki.dcs.EtcdMember;
import io.kumki.dcs.LeaseRenewal;
import io.kumki.dcs.OperatorStore.Scope;
import io.kumki.dcs.OperatorStore.StoreHealth;
import io.kumki.dcs.StoreUnavailableException;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterSettings.Timing;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.etcd.EtcdCalls.Repeat;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import java.net.URI;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link ClusterStore} in etcd.
 *
 * <p>All work runs on one event-loop context of the given Vert.x, and results return to the
 * caller's context. {@link #close} doesn't close that Vert.x.
 */
public final class EtcdClusterStore extends KeyValueStore {

    private static final Logger LOG = LoggerFactory.getLogger(EtcdClusterStore.class);

    private final Vertx vertx;
    private final ContextInternal context;

    private final Channels channels;
    private final Tokens tokens;
    private final EtcdEndpoints endpoints;
    private final EtcdCalls calls;
    private final Leases leases;
    private final Reads reads;
    private final Writes writes;
    private final ViewReader reader;

    private final ClusterWatch watch;
    private final Discovery discovery;
    private final EtcdInspection inspection;
    private final BootstrapClaim claim;
    private final HostChange hostChange;
    private long readRevision;
    private volatile String endpointInUse;
    private EtcdConfig config;

    private EtcdClusterStore(
            Vertx vertx,
            EtcdConfig config,
            ClusterPath path,
            LongSupplier nanoClock,
            Function<Context, EtcdAddresses.Resolver> names) {
        super(path);
        this.vertx = vertx;
        this.context = ((VertxInternal) vertx).createEventLoopContext();
        this.config = config;
        this.channels = new Channels(vertx, usable(config));
        this.endpoints =
                new EtcdEndpoints(
                        config.endpoints(), names.apply(context), channels::connect, nanoClock);
        this.endpointInUse =
                config.endpoints().stream().map(URI::toString).collect(Collectors.joining(", "));
        this.tokens = new Tokens(config.credentials(), context);
        this.calls =
                new EtcdCalls(vertx, context, endpoints, tokens, nanoClock, this::suspectWatchOn);
        this.inspection =
                new EtcdInspection(path, context, calls, endpoints, tokens, channels, nanoClock);
        this.claim = new BootstrapClaim(path, this::perform);
        this.leases = new Leases(calls);
        this.reads = new Reads(path.prefix());
        this.writes = new Writes(calls);
        this.reader = new ViewReader(path);

        this.watch =
                new ClusterWatch(
                        vertx, context, calls, endpoints, tokens, path.prefix(), nanoClock);
        watch.onChange(reads::expectChange);
        this.discovery = new Discovery(vertx, calls, endpoints, nanoClock);
        this.hostChange =
                new HostChange(
                        vertx,
                        calls,
                        endpoints,
                        path.key("leader"),
                        server -> trial(server, names.apply(context), nanoClock));
        Optional<ServiceDiscovery> services =
                config.srv().map(srv -> new ServiceDiscovery(srv, context, endpoints, nanoClock));
        calls.onRoundLost(() -> {
            services.ifPresent(ServiceDiscovery::lookUp);
            if (config.discoverMembers()) {
                discovery.afterLostRound();
            }
        });
        context.runOnContext(_ -> {
            endpoints.start();
            services.ifPresent(ServiceDiscovery::lookUp);
            if (config.discoverMembers()) {
                discovery.start();
            }
        });
    }

    /**
     * Opens the store of one cluster; connects in the background.
     *
     * @param nanoClock monotonic nanoseconds, such as {@code System::nanoTime}
     * @throws IllegalArgumentException if a TLS file can't be used; the message names it
     */
    public static EtcdClusterStore open(
            Vertx vertx, EtcdConfig config, ClusterPath path, LongSupplier nanoClock) {
        GrpcLogging.quiet();
        Names.forgetUnknownHostsSoon();
        return open(vertx, config, path, nanoClock, Names::new);
    }

    /**
     * @param names creates the resolver for the store's context
     */
    static EtcdClusterStore open(
            Vertx vertx,
            EtcdConfig config,
            ClusterPath path,
            LongSupplier nanoClock,
            Function<Context, EtcdAddresses.Resolver> names) {
        return new EtcdClusterStore(vertx, config, path, nanoClock, names);
    }

    /**
     * Protects an agent's small heap. A dynamic configuration beyond {@link
     * io.kumki.dcs.json.ConfigSize} is ignored, and the last one that fits stays in force.
     *
     * @param before in force until the first one that fits is read; empty if there is none
     */
    public void refuseTooLargeConfig(Map<String, Object> before) {
        Map<String, Object> copy = new LinkedHashMap<>(before);
        context.runOnContext(_ -> reader.refuseTooLargeConfig(copy));
    }

    /** Protects an agent's small heap from more members than {@link MemberLimit} allows. */
    public void limitMembers(MemberName self) {
        context.runOnContext(_ -> reader.limitMembers(self));
    }

    private HostChange.Trial trial(
            URI server, EtcdAddresses.Resolver names, LongSupplier nanoClock) {
        EtcdEndpoints one = new EtcdEndpoints(List.of(server), names, channels::connect, nanoClock);
        return new HostChange.Trial(
                one, new EtcdCalls(vertx, context, one, tokens.separate(), nanoClock, _ -> {}));
    }

    /** Reports unusable TLS files at once, if TLS is used. */
    private static TlsFiles usable(EtcdConfig config) {
        TlsFiles files = new TlsFiles(config.tls());
        if (config.endpoints().stream().anyMatch(uri -> "https".equals(uri.getScheme()))) {
            files.current();
        }
        return files;
    }

    /**
     * Applies a changed configuration: user and password at once, TLS files with the next
     * connection. Endpoints change after the checks of {@link HostChange}.
     *
     * @throws IllegalArgumentException if a TLS file can't be used; then nothing changes
     */
    public void reconfigure(EtcdConfig changed) {
        TlsFiles files = usable(changed);
        context.runOnContext(_ -> {
            if (!changed.tls().equals(config.tls())) {
                channels.use(files);
            }
            tokens.use(changed.credentials());
            if (!changed.srv().equals(config.srv())
                    || changed.discoverMembers() != config.discoverMembers()) {
                LOG.atWarn()
                        .addKeyValue("endpoints", endpoints)
                        .log(
                                "a change of etcd3.srv or etcd3.use_proxies takes effect when the agent restarts; until then it uses the old addresses");
            } else if (changed.srv().isEmpty()) {
                hostChange.to(changed.endpoints());
            }
            config =
                    new EtcdConfig(
                            config.endpoints(),
                            changed.credentials(),
                            changed.tls(),
                            config.discoverMembers(),
                            config.srv());
        });
    }

    @Override
    public Future<ClusterView> read() {
        return onContext(() -> readView().compose(claim::settle).recover(this::unavailable));
    }

    @Override
    public Future<WriteOutcome> beginBootstrap() {
        return onContext(claim::make);
    }

    private Future<ClusterView> readView() {
        if (!watch.established()) {
            reads.expectChange();
        }
        long deadlineNanos = calls.deadlineNanos();
        return reads.read(request -> range(request, deadlineNanos))
                .map(keys -> {
                    readRevision = keys.revision();
                    return reader.view(keys.all(), readRevision);
                });
    }

    private Future<RangeResponse> range(RangeRequest request, long deadlineNanos) {
        return calls.call(EtcdApi.RANGE, request, Repeat.FREELY, deadlineNanos)
                .map(EtcdCalls.Answered::message);
    }

    @Override
    <T> Future<T> readBelow(String prefix, Function<RangeResponse, T> parse) {
        return onContext(() ->
                range(EtcdApi.below(prefix), calls.deadlineNanos())
                        .map(parse)
                        .recover(this::unavailable));
    }

    @Override
    public Future<LeaseRenewal> refreshLease(OptionalLong current) {
        return onContext(
                () -> leases.refresh(current, calls.deadlineNanos()).recover(this::unavailable));
    }

    @Override
    public Future<List<Scope>> readScopes() {
        return onContext(() -> inspection.scopes().recover(this::unavailable));
    }

    @Override
    public Future<List<EtcdMember>> readServers() {
        return onContext(
                () -> inspection.servers(config.discoverMembers()).recover(this::unavailable));
    }

    @Override
    public Future<StoreHealth> checkHealth() {

        return onContext(
                () -> inspection.health(config.discoverMembers()).recover(this::unavailable));
    }

    @Override
    public Future<Optional<Version>> readVersion() {
        return onContext(inspection::version);
    }

    @Override
    public void watch(ChangeListener listener) {
        Context caller = vertx.getOrCreateContext();
        context.runOnContext(_ -> watch.start(listener, caller, readRevision));
    }

    @Override
    public void configure(Timing timing) {
        context.runOnContext(_ -> calls.configure(timing));
    }

    @Override
    public void expectLostServer() {
        context.runOnContext(_ -> {
            calls.hurry();
            watch.checkNow();
        });
    }

    @Override
    public String describe() {
        String error = calls.lastError();
        return "etcd at " + endpointInUse + (error.isEmpty() ? "" : ", last error: " + error);
    }

    @Override
    public Future<Void> close() {
        return onContext(() -> {
            calls.close();
            discovery.close();
            hostChange.close();
            watch.close();
            endpoints.close();
            return Future.succeededFuture();
        });
    }

    @Override
    Future<WriteOutcome> perform(Write write) {
        return onContext(() ->
                writes.perform(write, calls.deadlineNanos()).andThen(_ -> reads.expectChange()));
    }

    private void suspectWatchOn(EtcdEndpoint endpoint) {
        watch.suspect(endpoint);
    }

    /** Runs on the store's context; the result arrives on the caller's. */
    private <T> Future<T> onContext(Supplier<Future<T>> work) {
        Promise<T> promise = ((VertxInternal) vertx).getOrCreateContext().promise();
        context.runOnContext(_ ->
                // an exception fails the future
                Future.<T>future(start -> work.get().onComplete(start))
                        .onComplete(result -> {
                            endpointInUse =
                                    endpoints
                                            .preferred()
                                            .map(EtcdEndpoint::toString)
                                            .orElseGet(endpoints::toString);
                            promise.handle(result);
                        }));
        return promise.future();
    }

    private <T> Future<T> unavailable(Throwable failure) {
        String expired = channels.tls().expired(Instant.now()).map(text -> "; " + text).orElse("");
        return Future.failedFuture(
                failure instanceof EtcdCallException
                        ? new StoreUnavailableException(EtcdCalls.text(failure) + expired, failure)
                        : failure);
    }
}
