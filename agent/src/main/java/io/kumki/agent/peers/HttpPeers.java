package io.kumki.agent.peers;

import io.kumki.agent.names.HostNames;
import io.kumki.agent.time.LoopClock;
import io.kumki.agent.time.Within;
import io.kumki.common.tls.HandshakeFailure;
import io.kumki.dcs.cluster.ApiToken;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SharedAddress;
import io.kumki.dcs.json.Recipient;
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
import io.vertx.core.http.HttpClientResponse;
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
import java.util.function.Function;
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
    private final Optional<String> cluster;
    private final Optional<ApiToken> ownToken;

    /**
     * The member that asks.
     *
     * @param token is shown in calls that are sent without the receiver's key. Otherwise the
     *     receiver's token is, because a Citus worker doesn't read the keys of all groups
     */
    public record Caller(String cluster, ApiToken token) {}

    /** Where a request goes, the member that it names, and the token that it shows. */
    private record Destination(String url, Recipient recipient, Optional<ApiToken> token) {}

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
     */
    public HttpPeers(
            Vertx vertx,
            LoopClock clock,
            Supplier<Optional<String>> authorization,
            Supplier<ClientSSLOptions> tls,
            Optional<Caller> caller) {
        this.cluster = caller.map(Caller::cluster);
        this.ownToken = caller.map(Caller::token);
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
                                : PeerDocument.read(body.toString()))
                .otherwise(failure -> new PeerAnswer.Unreachable(message(failure)));
    }

    /** The member of any cluster that answers at this {@code api_url}, if any. Never fails. */
    public Future<Optional<Recipient>> memberAt(String url, Duration limit) {
        Destination any = new Destination(url, Recipient.ANY, Optional.empty());
        return send(HttpMethod.GET, any, "/health", "", limit)
                .map(reply -> Recipient.revealedBy(reply.body()))
                .otherwise(Optional.empty());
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
        Destination to = at(member, Optional.empty());
        String url = to.url();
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
        identify(request, to);
        return exchange(
                request, limit, open -> open.send().compose(response -> bodyFrom(to, response)));
    }

    @Override
    public Future<SortedMap<MemberName, FailsafeReply>> askFailsafe(
            SortedMap<MemberName, String> members, FailsafeCall call, Duration limit) {
        SortedMap<MemberName, FailsafeReply> replies = new TreeMap<>();
        List<Future<FailsafeReply>> questions = new ArrayList<>();
        List<Member> all =
                members.entrySet().stream()
                        .map(member -> Member.reachedBy(member.getKey(), member.getValue()))
                        .toList();
        // Patroni and older agents would agree under both names
        for (SharedAddress shared : SharedAddress.among(all)) {
            FailsafeReply refusal = new FailsafeReply.Refused(shared.text());
            shared.members().forEach(name -> replies.put(name, refusal));
        }
        for (Member member : all) {
            questions.add(
                    askFailsafe(member, call, limit)
                            .onSuccess(reply -> replies.putIfAbsent(member.name(), reply)));
        }
        return questions.isEmpty()
                ? Future.succeededFuture(replies)
                : Future.join(questions).map(_ -> replies);
    }

    private Future<FailsafeReply> askFailsafe(Member member, FailsafeCall call, Duration limit) {
        return post(at(member, ownToken), "/failsafe", FailsafeDocument.write(call), limit)
                .map(reply ->
                        FailsafeDocument.reply(reply.status(), reply.body(), reply.headers()::get))
                .otherwise(failure -> new FailsafeReply.Refused(message(failure)));
    }

    /** Sends a worker's event to the Citus coordinator; fails unless it answers 200 in time. */
    public Future<Void> notifyCoordinator(Member leader, CitusEvent event, Duration limit) {
        Destination to = at(leader, ownToken);
        return post(to, "/citus", Json.write(event.fields()).toString(), limit)
                .compose(reply ->
                        reply.status() == 200
                                ? Future.succeededFuture()
                                : refused(to, reply.status()));
    }

    /** {@code POST /pooler}. Empty for Patroni and older agents, which lack the route. */
    public Future<Optional<Map<String, @Nullable Object>>> callPooler(
            Member member, String action, Duration limit) {
        Destination to = at(member, member.addresses().apiToken());
        String body = Json.write(Map.of("action", action)).toString();
        return post(to, "/pooler", body, limit)
                .compose(reply ->
                        switch (reply.status()) {
                            case 200 ->
                                    Future.succeededFuture(
                                            Json.object(Buffer.buffer(reply.body())));
                            case 404, 405, 501 -> Future.succeededFuture(Optional.empty());
                            default -> refused(to, reply.status());
                        });
    }

    /** The next part of a major upgrade's files from the leader; empty after their end. */
    public Future<Buffer> upgradeFiles(Member leader, long offset, Duration limit) {
        Destination to = at(leader, ownToken);
        RequestOptions request =
                new RequestOptions()
                        .setSslOptions(tls.get())
                        .setMethod(HttpMethod.GET)
                        .setAbsoluteURI(
                                URI.create(to.url())
                                        .resolve("/upgradefiles?offset=" + offset)
                                        .toString())
                        .setTimeout(limit.toMillis());
        identify(request, to);
        return exchange(
                request, limit, open -> open.send().compose(response -> partFrom(to, response)));
    }

    private static Future<Buffer> partFrom(Destination to, HttpClientResponse response) {
        return response.statusCode() == 200
                ? response.body()
                : bodyFrom(to, response).compose(_ -> refused(to, response.statusCode()));
    }

    private static <T> Future<T> refused(Destination to, int status) {
        return Future.failedFuture(
                to.url()
                        + " answered "
                        + status
                        + "; check that its restapi.authentication and restapi.allowlist admit this node");
    }

    /** A member's answer, with any status. */
    public record Reply(int status, MultiMap headers, String body) {}

    /** A {@code GET} request with this member's credentials. */
    public Future<Reply> read(Member member, String path, Duration limit) {
        return send(HttpMethod.GET, at(member, member.addresses().apiToken()), path, "", limit);
    }

    private Future<Reply> post(Destination to, String path, String json, Duration limit) {
        return send(HttpMethod.POST, to, path, json, limit);
    }

    private Future<Reply> send(
            HttpMethod method, Destination to, String path, String json, Duration limit) {
        String url = to.url();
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
        identify(request, to);
        request.putHeader("Content-Type", "application/json");
        return exchange(
                request,
                limit,
                open ->
                        open.send(Buffer.buffer(json))
                                .compose(response -> replyFrom(to, response)));
    }

    private static Future<Reply> replyFrom(Destination to, HttpClientResponse response) {
        return bodyFrom(to, response)
                .map(body -> new Reply(response.statusCode(), response.headers(), body.toString()));
    }

    /**
     * Closes the connection at the limit, because a machine may die in the middle of its answer.
     */
    private <T> Future<T> exchange(
            RequestOptions request, Duration limit, Function<HttpClientRequest, Future<T>> talk) {
        Future<HttpClientRequest> opened = HostNames.open(vertx, client, request);
        return Within.limit(
                        opened.compose(talk),
                        limit,
                        clock,
                        () -> new IllegalStateException("no answer in " + limit.toMillis() + " ms"))
                .onFailure(_ -> opened.onSuccess(open -> open.connection().close()));
    }

    private Destination at(Member member, Optional<ApiToken> token) {
        return new Destination(
                member.addresses().apiUrl().orElse(""),
                Recipient.of(cluster, member.name()),
                token);
    }

    /** Fails if another member has answered, so that none votes or reports under two names. */
    private static Future<Buffer> bodyFrom(Destination to, HttpClientResponse response) {
        return response.body()
                .compose(body -> {
                    String text = body.length() > MAX_BODY_BYTES ? "" : body.toString();
                    Optional<String> wrong =
                            to.recipient().wrongAnswer(response.statusCode(), text);
                    return wrong.isPresent()
                            ? Future.failedFuture(to.url() + ": " + wrong.get())
                            : Future.succeededFuture(body);
                });
    }

    private void identify(RequestOptions request, Destination to) {
        to.recipient().headers().forEach((name, value) -> request.putHeader(name, value));
        to.token().ifPresent(shown -> request.putHeader(ApiToken.HEADER, shown.value()));
        request.putHeader("User-Agent", Versions.USER_AGENT);
        authorization.get().ifPresent(value -> request.putHeader("Authorization", value));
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
