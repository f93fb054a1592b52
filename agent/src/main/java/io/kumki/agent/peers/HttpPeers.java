package io.kumki.agent.peers;

import io.kumki.agent.names.HostNames;
import io.kumki.agent.names.MemberHosts;
import io.kumki.agent.time.LoopClock;
import io.kumki.agent.time.Within;
import io.kumki.common.tls.HandshakeFailure;
import io.kumki.dcs.cluster.ApiToken;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.restapi.CitusEvent;
import io.kumki.restapi.Lease;
import io.kumki.restapi.NodeControl.FailsafeCall;
import io.kumki.restapi.Versions;
import io.kumki.restapi.http.Json;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.ClientSSLOptions;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Asks the other members over HTTP. {@link PeerTls} says when it verifies their certificates. Only
 * etcd grants the leader key.
 */
public final class HttpPeers implements Peers {

    /** Enough for any status document; more is not one. */
    private static final int MAX_BODY_BYTES = 1 << 20;

    private final Vertx vertx;
    private final HttpClient client;
    private final LoopClock clock;
    private final Supplier<Optional<String>> authorization;
    private final Supplier<ClientSSLOptions> tls;
    private final Optional<ApiToken> ownToken;

    /** For a caller that has no member key. */
    public HttpPeers(
            Vertx vertx,
            LoopClock clock,
            Supplier<Optional<String>> authorization,
            Supplier<ClientSSLOptions> tls) {
        this(vertx, clock, authorization, tls, Optional.empty());
    }

    /**
     * @param authorization value of the {@code Authorization} header, if the members want one;
     *     asked at each call, so that a new configuration counts at once
     * @param tls see {@link PeerTls}; asked at each call too
     * @param ownToken is shown where only the receiver's URL is known. Otherwise the receiver's
     *     token is, because a Citus worker doesn't read the keys of all groups
     */
    public HttpPeers(
            Vertx vertx,
            LoopClock clock,
            Supplier<Optional<String>> authorization,
            Supplier<ClientSSLOptions> tls,
            Optional<ApiToken> ownToken) {
        this.ownToken = ownToken;
        this.client =
                vertx.createHttpClient(
                        new HttpClientOptions().setConnectTimeout(1_000).setKeepAlive(false),
                        // no connection is kept, and the cleaner would wake the agent every second
                        new PoolOptions().setCleanerPeriod(60_000));
        this.vertx = vertx;
        this.tls = tls;
        this.clock = clock;
        this.authorization = authorization;
    }

    @Override
    public Future<SortedMap<MemberName, PeerAnswer>> ask(List<Member> members, Duration limit) {
        SortedMap<MemberName, PeerAnswer> answers = new TreeMap<>();
        List<Future<PeerAnswer>> questions = new ArrayList<>();
        for (Member member : members) {
            questions.add(
                    ask(member, limit).onSuccess(answer -> answers.put(member.name(), answer)));
        }
        return Future.join(questions).map(_ -> answers);
    }

    private Future<PeerAnswer> ask(Member member, Duration limit) {
        return get(member, "?fresh=true", limit)
                .map(body ->
                        body.length() > MAX_BODY_BYTES
                                ? new PeerAnswer.Unreachable("its answer is too long")
                                : answerOf(member, body))
                .otherwise(failure -> new PeerAnswer.Unreachable(message(failure)));
    }

    /** A container may have got the last address of another one, and must not vote for both. */
    private static PeerAnswer answerOf(Member member, Buffer body) {
        boolean another =
                member.addresses()
                                .apiUrl()
                                .flatMap(MemberHosts::host)
                                .filter(HostNames::inDoubt)
                                .isPresent()
                        && Json.object(body).orElse(Map.of()).get("patroni")
                                instanceof Map<?, ?> identity
                        && identity.get("name") instanceof String name
                        && !name.equals(member.name().value());
        return another
                ? new PeerAnswer.Unreachable("another member answers at its last address")
                : PeerDocument.read(body.toString());
    }

    @Override
    public Runnable watchMachine(Member member, Consumer<Pulse> listener) {
        return MachineProbe.start(member, pulse -> clock.execute(() -> listener.accept(pulse)));
    }

    @Override
    public Future<Optional<Lease>> askLease(Member leader, Duration limit) {
        return get(leader, "", limit)
                .map(body ->
                        body.length() > MAX_BODY_BYTES
                                ? Optional.<Lease>empty()
                                : PeerDocument.lease(body.toString()))
                .otherwise(Optional.empty());
    }

    /** Whether the member has dumps switched on, and they don't fail. False without an answer. */
    public Future<Boolean> takesDumps(Member member) {
        return get(member, "", Duration.ofSeconds(10))
                .map(body ->
                        body.length() <= MAX_BODY_BYTES
                                && Json.object(body)
                                        .filter(status ->
                                                status.get("dumps") instanceof Map<?, ?> dumps
                                                        && dumps.get("failing")
                                                                instanceof Boolean failing
                                                        && !failing)
                                        .isPresent())
                .otherwise(false);
    }

    private Future<Buffer> get(Member member, String query, Duration limit) {
        String url = member.addresses().apiUrl().orElse("");
        RequestOptions request;
        try {
            request =
                    new RequestOptions()
                            .setSslOptions(tls.get())
                            .setMethod(HttpMethod.GET)
                            .setAbsoluteURI(url + query)
                            .setTimeout(limit.toMillis());
        } catch (VertxException | IllegalArgumentException nonsense) {
            return Future.failedFuture(
                    new IllegalArgumentException("api_url \"" + url + "\" isn't a URL", nonsense));
        }
        identify(request, Optional.empty());
        Future<Buffer> body =
                opened(request).compose(open -> open.send()).compose(response -> response.body());
        return within(limit, body);
    }

    @Override
    public Future<SortedMap<MemberName, FailsafeReply>> askFailsafe(
            SortedMap<MemberName, String> members, FailsafeCall call, Duration limit) {
        SortedMap<MemberName, FailsafeReply> replies = new TreeMap<>();
        List<Future<FailsafeReply>> questions = new ArrayList<>();
        members.forEach((name, url) ->
                questions.add(
                        askFailsafe(url, call, limit)
                                .onSuccess(reply -> replies.put(name, reply))));
        return questions.isEmpty()
                ? Future.succeededFuture(replies)
                : Future.join(questions).map(_ -> replies);
    }

    private Future<FailsafeReply> askFailsafe(String url, FailsafeCall call, Duration limit) {
        return post(url, ownToken, "/failsafe", FailsafeDocument.write(call), limit)
                .map(reply ->
                        FailsafeDocument.reply(reply.status(), reply.body(), reply.headers()::get))
                .otherwise(failure -> new FailsafeReply.Refused(message(failure)));
    }

    /** Sends a worker's event to the Citus coordinator; fails unless it answers 200 in time. */
    public Future<Void> notifyCoordinator(String url, CitusEvent event, Duration limit) {
        return post(url, ownToken, "/citus", Json.write(event.fields()).toString(), limit)
                .compose(reply ->
                        reply.status() == 200
                                ? Future.succeededFuture()
                                : Future.failedFuture(
                                        url
                                                + " answered "
                                                + reply.status()
                                                + "; check that its restapi.authentication and restapi.allowlist admit this node"));
    }

    /** {@code POST /pooler}. Empty for Patroni and older agents, which lack the route. */
    public Future<Optional<Map<String, @Nullable Object>>> callPooler(
            Member member, String action, Duration limit) {
        String url = member.addresses().apiUrl().orElse("");
        String body = Json.write(Map.of("action", action)).toString();
        return post(url, member.addresses().apiToken(), "/pooler", body, limit)
                .compose(reply ->
                        switch (reply.status()) {
                            case 200 ->
                                    Future.succeededFuture(
                                            Json.object(Buffer.buffer(reply.body())));
                            case 404, 405, 501 -> Future.succeededFuture(Optional.empty());
                            default ->
                                    Future.failedFuture(
                                            url
                                                    + " answered "
                                                    + reply.status()
                                                    + "; check that its restapi.authentication and restapi.allowlist admit this node");
                        });
    }

    /** The next part of a major upgrade's files from the leader; empty after their end. */
    public Future<Buffer> upgradeFiles(String url, long offset, Duration limit) {
        RequestOptions request =
                new RequestOptions()
                        .setSslOptions(tls.get())
                        .setMethod(HttpMethod.GET)
                        .setAbsoluteURI(
                                URI.create(url)
                                        .resolve("/upgradefiles?offset=" + offset)
                                        .toString())
                        .setTimeout(limit.toMillis());
        identify(request, ownToken);
        return within(
                limit,
                opened(request)
                        .compose(open ->
                                open.send()
                                        .compose(response ->
                                                response.statusCode() == 200
                                                        ? response.body()
                                                        : Future.failedFuture(
                                                                url
                                                                        + " answered "
                                                                        + response.statusCode()
                                                                        + "; check that its restapi.authentication and restapi.allowlist admit this node"))));
    }

    /** A member's answer, with any status. */
    public record Reply(int status, MultiMap headers, String body) {}

    /** A {@code GET} request with this member's credentials. */
    public Future<Reply> read(Member member, String path, Duration limit) {
        Member.Addresses to = member.addresses();
        return send(HttpMethod.GET, to.apiUrl().orElse(""), to.apiToken(), path, "", limit);
    }

    private Future<Reply> post(
            String url, Optional<ApiToken> token, String path, String json, Duration limit) {
        return send(HttpMethod.POST, url, token, path, json, limit);
    }

    private Future<Reply> send(
            HttpMethod method,
            String url,
            Optional<ApiToken> token,
            String path,
            String json,
            Duration limit) {
        RequestOptions request;
        try {
            request =
                    new RequestOptions()
                            .setSslOptions(tls.get())
                            .setMethod(method)
                            .setAbsoluteURI(URI.create(url).resolve(path).toString())
                            .setTimeout(limit.toMillis());
        } catch (VertxException | IllegalArgumentException invalid) {
            return Future.failedFuture(
                    new IllegalArgumentException(
                            "its address \"" + url + "\" isn't a URL", invalid));
        }
        identify(request, token);
        request.putHeader("Content-Type", "application/json");
        return within(
                limit,
                opened(request)
                        .compose(open -> open.send(Buffer.buffer(json)))
                        .compose(response ->
                                response.body()
                                        .map(body ->
                                                new Reply(
                                                        response.statusCode(),
                                                        response.headers(),
                                                        body.toString()))));
    }

    private <T> Future<T> within(Duration limit, Future<T> answer) {
        return Within.limit(
                answer,
                limit,
                clock,
                () -> new IllegalStateException("no answer in " + limit.toMillis() + " ms"));
    }

    private void identify(RequestOptions request, Optional<ApiToken> token) {
        token.ifPresent(shown -> request.putHeader(ApiToken.HEADER, shown.value()));
        request.putHeader("User-Agent", Versions.USER_AGENT);
        authorization.get().ifPresent(value -> request.putHeader("Authorization", value));
    }

    private Future<HttpClientRequest> opened(RequestOptions request) {
        return HostNames.open(vertx, client, request);
    }

    private static String message(Throwable failure) {
        String message = failure.getMessage();
        return HandshakeFailure.explain(
                        failure, "the member", "ctl.cacert or restapi.cafile", "ctl.certfile")
                .orElse(message == null ? failure.getClass().getSimpleName() : message);
    }

    public Future<Void> close() {
        return client.close();
    }
}
