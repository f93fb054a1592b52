package io.kumki.dcs.etcd;

import io.etcd.jetcd.api.MaintenanceGrpc;
import io.etcd.jetcd.api.Member;
import io.etcd.jetcd.api.MemberListRequest;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.StatusRequest;
import io.etcd.jetcd.api.StatusResponse;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kumki.common.background.Background;
import io.kumki.common.versions.Version;
import io.kumki.dcs.EtcdMember;
import io.kumki.dcs.OperatorStore.Scope;
import io.kumki.dcs.OperatorStore.ServerHealth;
import io.kumki.dcs.OperatorStore.StoreHealth;
import io.kumki.dcs.cluster.UrlPlace;
import io.kumki.dcs.etcd.EtcdCalls.Repeat;
import io.netty.handler.ssl.SslContext;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.net.URI;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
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
        Channels channels,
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
        return members(discovers)
                .compose(members -> {
                    int voters =
                            (int) members.stream().filter(member -> !member.getIsLearner()).count();
                    Map<Long, Set<Long>> links = new TreeMap<>();
                    return askAll(endpoint ->
                                    status(endpoint)
                                            .compose(status -> check(endpoint, status))
                                            .compose(one ->
                                                    voters > 1 && one.answeredBy().isPresent()
                                                            ? activePeers(endpoint)
                                                                    .map(found -> {
                                                                        links.putAll(found);
                                                                        return one;
                                                                    })
                                                            : Future.succeededFuture(one)))
                            .map(all ->
                                    new StoreHealth(
                                            voters,
                                            all.stream().map(Checked::health).toList(),
                                            !discovers,
                                            endpoints.withoutTls(Discovery.clientUrls(members)),
                                            Optional.empty(),
                                            describe(members, all, links)));
                });
    }

    Future<List<EtcdMember>> servers(boolean discovers) {
        return members(discovers)
                .compose(members ->
                        askAll(endpoint -> check(endpoint, StatusResponse.getDefaultInstance()))
                                .map(all -> describe(members, all, Map.of())));
    }

    private Future<List<Member>> members(boolean discovers) {
        return calls.call(
                        EtcdApi.MEMBERS,
                        MemberListRequest.getDefaultInstance(),
                        Repeat.FREELY,
                        calls.deadlineNanos())
                .map(answer -> {
                    List<Member> members = answer.message().getMembersList();
                    if (discovers) {
                        endpoints.discovered(Discovery.clientUrls(members));
                    }
                    return members;
                });
    }

    private Future<List<Checked>> askAll(Function<EtcdEndpoint, Future<Checked>> question) {
        return Future.all(endpoints.inOrder().stream().map(question).toList())
                .map(all -> all.<Checked>list());
    }

    /** Empty if they can't be read, which the verdict reports. */
    private Future<Map<Long, Set<Long>>> activePeers(EtcdEndpoint endpoint) {
        Optional<SslContext> tls =
                "https".equals(endpoint.uri().getScheme())
                        ? Optional.of(channels.tls().current())
                        : Optional.empty();
        return Background.virtual("etcd-peers")
                .call(
                        () -> ActivePeers.read(endpoint.uri(), endpoint.address(), tls),
                        task -> context.runOnContext(_ -> task.run()))
                .otherwise(failure -> {
                    LOG.atDebug()
                            .addKeyValue("error", failure.toString())
                            .log("etcd's metrics can't be read");
                    return Map.of();
                });
    }

    /**
     * @param answeredBy the ID of the member that answered there
     * @param leader the ID of that member's leader; 0 if it is unknown
     */
    private record Checked(URI uri, ServerHealth health, OptionalLong answeredBy, long leader) {}

    private List<EtcdMember> describe(
            List<Member> members, List<Checked> checked, Map<Long, Set<Long>> reported) {
        Map<Long, Long> leaders = new TreeMap<>();
        checked.forEach(one -> one.answeredBy().ifPresent(id -> leaders.put(id, one.leader())));
        Map<Long, Set<Long>> links = ActivePeers.withProven(reported, leaders);
        return members.stream()
                .map(member ->
                        new EtcdMember(
                                member.getName(),
                                hosts(member),
                                state(member, checked, links),
                                Optional.ofNullable(links.get(member.getID()))
                                        .map(active -> cutFrom(member, members, active))))
                .sorted(Comparator.comparing(EtcdMember::label))
                .toList();
    }

    private static List<String> cutFrom(Member member, List<Member> members, Set<Long> active) {
        return members.stream()
                .filter(other ->
                        !other.equals(member)
                                && !other.getIsLearner()
                                && !active.contains(other.getID()))
                .map(Member::getName)
                .toList();
    }

    private static List<String> hosts(Member member) {
        return Stream.concat(member.getClientURLsList().stream(), member.getPeerURLsList().stream())
                .flatMap(text -> MemberUrls.parse(text).stream())
                .flatMap(uri -> UrlPlace.of(uri).stream())
                .map(UrlPlace::host)
                .distinct()
                .toList();
    }

    private EtcdMember.State state(
            Member member, List<Checked> checked, Map<Long, Set<Long>> links) {
        if (member.getIsLearner()) {
            return EtcdMember.State.LEARNER;
        }
        if (checked.stream()
                .anyMatch(one -> one.answeredBy().equals(OptionalLong.of(member.getID())))) {
            return EtcdMember.State.ANSWERS;
        }
        // an advertised address may be closed to this client, although the server runs
        boolean runs =
                !links.isEmpty()
                        && links.values().stream()
                                .allMatch(active -> active.contains(member.getID()));
        boolean failed =
                member.getClientURLsList().stream()
                        .flatMap(text -> MemberUrls.parse(text).stream())
                        .filter(uri -> !runs || endpoints.configured().contains(uri))
                        .anyMatch(uri ->
                                checked.stream()
                                        .anyMatch(one ->
                                                one.uri().equals(uri)
                                                        && one.answeredBy().isEmpty()));
        return failed || member.getName().isEmpty()
                ? EtcdMember.State.SILENT
                : EtcdMember.State.UNCHECKED;
    }

    /** The call for the status has paid for the connection, so this one is timed. */
    private Future<Checked> check(EtcdEndpoint endpoint, StatusResponse status) {
        RangeRequest read =
                RangeRequest.newBuilder().setKey(EtcdApi.bytes(path.key("leader"))).build();
        long startNanos = nanoClock.getAsLong();
        return send(endpoint, EtcdApi.RANGE.grpc(), read)
                .map(answer ->
                        new Checked(
                                endpoint.uri(),
                                new ServerHealth(
                                        endpoint.toString(),
                                        Optional.of(
                                                Duration.ofNanos(
                                                        nanoClock.getAsLong() - startNanos)),
                                        List.copyOf(status.getErrorsList()),
                                        Version.in(status.getVersion())),
                                OptionalLong.of(answer.getHeader().getMemberId()),
                                status.getLeader()))
                .otherwise(failure ->
                        new Checked(
                                endpoint.uri(),
                                new ServerHealth(
                                        endpoint.toString(),
                                        Optional.empty(),
                                        List.of(EtcdCalls.text(failure))),
                                OptionalLong.empty(),
                                0));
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
