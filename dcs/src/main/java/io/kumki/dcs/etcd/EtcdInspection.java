package io.kumki.dcs.etcd;

import io.etcd.jetcd.api.MaintenanceGrpc;
import io.etcd.jetcd.api.Member;
import io.etcd.jetcd.api.MemberListRequest;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.StatusRequest;
import io.etcd.jetcd.api.StatusResponse;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kumki.common.versions.Version;
import io.kumki.dcs.EtcdMember;
import io.kumki.dcs.OperatorStore.Scope;
import io.kumki.dcs.OperatorStore.ServerHealth;
import io.kumki.dcs.OperatorStore.StoreHealth;
import io.kumki.dcs.cluster.UrlPlace;
import io.kumki.dcs.etcd.EtcdCalls.Repeat;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.net.URI;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks at etcd itself: the clusters in it, and the health of its servers. Store's context only.
 */
record EtcdInspection(
        ClusterPath path,
        Context context,
        EtcdCalls calls,
        EtcdEndpoints endpoints,
        Tokens tokens,
        LongSupplier nanoClock) {

    private static final Logger LOG = LoggerFactory.getLogger(EtcdInspection.class);
    private static final Duration LIMIT = Duration.ofSeconds(3);

    /** A scope may contain slashes, so it ends where a well-known key begins. */
    private static final Pattern CLUSTER_KEY =
            Pattern.compile("(.+?)(/[0-9]+)?/(?:initialize|config|members/[^/]+)");

    Future<List<Scope>> scopes() {
        String prefix = ("/" + path.namespace() + "/").replaceAll("/{2,}", "/");
        RangeRequest names =
                RangeRequest.newBuilder()
                        .setKey(EtcdApi.bytes(prefix))
                        .setRangeEnd(EtcdApi.endOf(prefix))
                        .setKeysOnly(true)
                        .build();
        return calls.call(EtcdApi.RANGE, names, Repeat.FREELY, calls.deadlineNanos())
                .map(answer ->
                        answer.message().getKvsList().stream()
                                .map(key ->
                                        CLUSTER_KEY.matcher(
                                                key.getKey()
                                                        .toStringUtf8()
                                                        .substring(prefix.length())))
                                .filter(Matcher::matches)
                                .map(key -> new Scope(key.group(1), key.group(2) != null))
                                .distinct()
                                .sorted(Comparator.comparing(Scope::name))
                                .toList());
    }

    /**
     * @param discovers whether the members that etcd lists now become endpoints
     */
    Future<StoreHealth> health(boolean discovers) {
        return calls.call(
                        EtcdApi.MEMBERS,
                        MemberListRequest.getDefaultInstance(),
                        Repeat.FREELY,
                        calls.deadlineNanos())
                .compose(answer -> {
                    List<String> urls = Discovery.clientUrls(answer.message().getMembersList());
                    List<String> unprotected = endpoints.withoutTls(urls);
                    if (discovers) {
                        endpoints.discovered(urls);
                    }
                    int voters =
                            (int)
                                    answer.message().getMembersList().stream()
                                            .filter(member -> !member.getIsLearner())
                                            .count();
                    return Future.all(endpoints.inOrder().stream().map(this::check).toList())
                            .map(all -> all.<Checked>list())
                            .map(all ->
                                    new StoreHealth(
                                            voters,
                                            all.stream().map(Checked::health).toList(),
                                            !discovers,
                                            unprotected,
                                            Optional.empty(),
                                            answer.message().getMembersList().stream()
                                                    .map(member -> describe(member, all))
                                                    .sorted(Comparator.comparing(EtcdMember::label))
                                                    .toList()));
                });
    }

    /**
     * @param answeredBy the ID of the member that answered there
     */
    private record Checked(URI uri, ServerHealth health, OptionalLong answeredBy) {}

    private static EtcdMember describe(Member member, List<Checked> checked) {
        List<String> hosts =
                Stream.concat(
                                member.getClientURLsList().stream(),
                                member.getPeerURLsList().stream())
                        .flatMap(text -> MemberUrls.parse(text).stream())
                        .flatMap(uri -> UrlPlace.of(uri).stream())
                        .map(UrlPlace::host)
                        .distinct()
                        .toList();
        return new EtcdMember(member.getName(), hosts, state(member, checked));
    }

    private static EtcdMember.State state(Member member, List<Checked> checked) {
        if (member.getIsLearner()) {
            return EtcdMember.State.LEARNER;
        }
        if (checked.stream()
                .anyMatch(one -> one.answeredBy().equals(OptionalLong.of(member.getID())))) {
            return EtcdMember.State.ANSWERS;
        }
        boolean failed =
                member.getClientURLsList().stream()
                        .flatMap(text -> MemberUrls.parse(text).stream())
                        .anyMatch(uri ->
                                checked.stream()
                                        .anyMatch(one ->
                                                one.uri().equals(uri)
                                                        && one.answeredBy().isEmpty()));
        return failed || member.getName().isEmpty()
                ? EtcdMember.State.SILENT
                : EtcdMember.State.UNCHECKED;
    }

    /** The first call pays for the connection, so the second one is timed. */
    private Future<Checked> check(EtcdEndpoint endpoint) {
        RangeRequest read =
                RangeRequest.newBuilder().setKey(EtcdApi.bytes(path.key("leader"))).build();
        return status(endpoint)
                .compose(status -> {
                    long startNanos = nanoClock.getAsLong();
                    return send(endpoint, EtcdApi.RANGE.grpc(), read)
                            .map(answer ->
                                    new Checked(
                                            endpoint.uri(),
                                            new ServerHealth(
                                                    endpoint.toString(),
                                                    Optional.of(
                                                            Duration.ofNanos(
                                                                    nanoClock.getAsLong()
                                                                            - startNanos)),
                                                    List.copyOf(status.getErrorsList()),
                                                    Version.in(status.getVersion())),
                                            OptionalLong.of(answer.getHeader().getMemberId())));
                })
                .otherwise(failure ->
                        new Checked(
                                endpoint.uri(),
                                new ServerHealth(
                                        endpoint.toString(),
                                        Optional.empty(),
                                        List.of(EtcdCalls.text(failure))),
                                OptionalLong.empty()));
    }

    Future<Optional<Version>> version() {
        return status(endpoints.inOrder().getFirst())
                .map(status -> Version.in(status.getVersion()));
    }

    /** An empty status if it can't be read. Some versions of etcd show it only to the role root. */
    private Future<StatusResponse> status(EtcdEndpoint endpoint) {
        return send(endpoint, MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())
                .otherwise(failure -> {
                    LOG.atDebug()
                            .addKeyValue("error", EtcdCalls.text(failure))
                            .log("etcd's status can't be read");
                    return StatusResponse.getDefaultInstance();
                });
    }

    private <Q, A> Future<A> send(EtcdEndpoint endpoint, MethodDescriptor<Q, A> method, Q request) {
        Future<String> token =
                tokens.needed() ? tokens.token(endpoint, LIMIT) : Future.succeededFuture("");
        return token.compose(text -> {
            Promise<A> promise = Promise.promise();
            OneShot.send(
                    endpoint.channel(),
                    method,
                    request,
                    Optional.of(text).filter(it -> !it.isEmpty()),
                    LIMIT,
                    new OneShot.Outcome<A>() {
                        @Override
                        public void answered(A answer) {
                            context.runOnContext(_ -> promise.complete(answer));
                        }

                        @Override
                        public void failed(Status status, boolean sent) {
                            context.runOnContext(
                                    _ -> promise.fail(CallFailure.of(status, sent).text()));
                        }
                    });
            return promise.future();
        });
    }
}
