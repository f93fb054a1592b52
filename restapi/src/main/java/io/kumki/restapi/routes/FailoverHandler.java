package io.kumki.restapi.routes;

import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.restapi.NodeControl;
import io.kumki.restapi.NodeView;
import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.Endpoint;
import io.kumki.restapi.http.Refusal;
import io.kumki.restapi.routes.FailoverBody.Kind;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * {@code /switchover} and {@code /failover}: checks the request, writes it, wakes the loop, and
 * polls etcd until another member leads.
 *
 * <p>The candidates are checked here so that the client gets the reason for a refusal. The loop
 * checks them again when it acts, and only that check decides.
 */
final class FailoverHandler {

    /** How much longer a request waits while the new leader is being promoted. */
    private static final Duration PROMOTION = Duration.ofSeconds(60);

    private final Vertx vertx;
    private final NodeView view;
    private final NodeControl control;
    private final InstantSource clock;
    private final CandidateCheck candidates;
    private final ReadBack readBack;

    FailoverHandler(Vertx vertx, NodeView view, NodeControl control, InstantSource clock) {
        this.vertx = vertx;
        this.view = view;
        this.control = control;
        this.clock = clock;
        this.candidates = new CandidateCheck(control);
        this.readBack = new ReadBack(vertx, view, control);
    }

    Future<Answer> switchover(Endpoint.Call call) {
        return handle(call, Kind.SWITCHOVER);
    }

    Future<Answer> failover(Endpoint.Call call) {
        return handle(call, Kind.FAILOVER);
    }

    private Future<Answer> handle(Endpoint.Call call, Kind route) {
        FailoverBody change = FailoverBody.parse(call.body());

        return control.readCluster()
                .compose(cluster -> {
                    ClusterSettings settings = settings(cluster);
                    Optional<String> at = change.check(route, settings.pause(), clock.instant());

                    FailoverRequest request =
                            new FailoverRequest(
                                    change.leaderName(),
                                    change.candidateName(),
                                    at,
                                    0,
                                    Optional.of(call.client()),
                                    change.waitLimit(),
                                    change.preparesCandidate(),
                                    change.site());
                    if (at.isPresent()) {
                        change.site()
                                .ifPresent(site -> CandidateCheck.ofSite(site, cluster, settings));
                        return schedule(request);
                    }
                    return candidates
                            .check(change, cluster, settings, call.accept())
                            .compose(_ -> write(request))
                            .compose(written -> outcome(change, cluster, settings, written));
                });
    }

    private ClusterSettings settings(ClusterView cluster) {
        return cluster.config().map(ClusterSettings::of).orElse(view.snapshot().settings());
    }

    /** The outcome is applied or unknown. */
    private Future<WriteOutcome> write(FailoverRequest request) {
        return control.requestFailover(request, OptionalLong.empty())
                .map(outcome -> {
                    if (outcome instanceof WriteOutcome.Rejected(String reason, _)) {
                        throw new Refusal(
                                Answer.text(503, "failed to write failover key into DCS", reason));
                    }
                    control.wake();
                    return outcome;
                });
    }

    private Future<Answer> schedule(FailoverRequest request) {
        return write(request)
                .compose(written ->
                        readBack.applied(written, seen -> same(seen.failover(), request)))
                .map(applied ->
                        applied
                                ? Answer.text(202, "Switchover scheduled")
                                : unconfirmed(Kind.SWITCHOVER));
    }

    private static boolean same(FailoverRequest one, FailoverRequest other) {
        return one.leader().equals(other.leader())
                && one.candidate().equals(other.candidate())
                && one.site().equals(other.site())
                && one.scheduledAt().equals(other.scheduledAt());
    }

    private static Answer unconfirmed(Kind kind) {
        return Answer.text(
                503,
                kind.noun + " status unknown",
                "etcd didn't confirm the write, so the request may be stored; check /cluster before you try again");
    }

    /** Polls often at first, because a switchover usually takes a second or two. */
    private Future<Answer> outcome(
            FailoverBody change,
            ClusterView before,
            ClusterSettings settings,
            WriteOutcome written) {
        long seconds = 2 * Math.max(10, settings.timing().loopWait().toSeconds());
        Watch watch =
                new Watch(
                        change,
                        before.leader(),
                        before.failover(),
                        written,
                        view.nowNanos(),
                        Duration.ofSeconds(seconds)
                                .plus(
                                        change.kind() == Kind.SWITCHOVER
                                                ? change.waitLimit().time()
                                                : Duration.ZERO)
                                .toNanos(),
                        Promise.promise());
        Instant began = clock.instant();
        poll(watch, false);
        return watch.answer().future().map(answer -> explained(answer, watch, began));
    }

    /**
     * If this member was the leader, it adds the transactions that it ended, or why it dropped the
     * request.
     */
    private Answer explained(Answer answer, Watch watch, Instant began) {
        if (!(answer instanceof Answer.Document plain) || !plain.headers().isEmpty()) {
            return answer;
        }
        String text = plain.body().toString();
        if (plain.status() == 200) {
            return TransactionsHandler.done(
                    control, text, Duration.ofNanos(view.nowNanos() - watch.startedNanos()));
        }
        return view.decisions().stream()
                .filter(one -> one.rule().startsWith("switchover.") && !one.time().isBefore(began))
                .findFirst()
                .filter(one -> !one.actions().isEmpty())
                .map(one -> Answer.text(plain.status(), text, one.reason()))
                .orElse(answer);
    }

    private record Watch(
            FailoverBody change,
            Optional<MemberName> oldLeader,
            FailoverRequest oldRequest,
            WriteOutcome written,
            long startedNanos,
            long limitNanos,
            Promise<Answer> answer) {

        /** Empty while the outcome is open. */
        Optional<Answer> outcome(ClusterView seen) {
            if (hasNewLeader(seen)) {
                return isPromoted(seen)
                        ? seen.leader().map(leader -> changed(leader, seen))
                        : Optional.empty();
            }
            return seen.failover().present() || !arrived(seen)
                    ? Optional.empty()
                    : Optional.of(Answer.text(503, name() + " failed"));
        }

        boolean hasNewLeader(ClusterView seen) {
            return seen.leader().isPresent() && !seen.leader().equals(oldLeader);
        }

        /** A member takes the leader key before its promotion, which may take long or fail. */
        private static boolean isPromoted(ClusterView seen) {
            return seen.leaderMember()
                    .map(Member::status)
                    .filter(Member.Status::running)
                    .filter(status ->
                            status.role().is(ServerRole.PRIMARY, ServerRole.STANDBY_LEADER))
                    .isPresent();
        }

        /**
         * An unconfirmed request may still be on its way. Clearing an older one also changes the
         * key.
         */
        private boolean arrived(ClusterView seen) {
            return written.applied()
                    || (!oldRequest.present()
                            && seen.failover().modRevision() != oldRequest.modRevision());
        }

        Answer unknown() {
            return written.applied()
                    ? Answer.text(503, name() + " status unknown")
                    : unconfirmed(change.kind());
        }

        private Answer changed(MemberName leader, ClusterView seen) {
            Optional<String> missed =
                    change.candidateName()
                            .filter(wanted -> !wanted.equals(leader))
                            .map(wanted -> "\"" + wanted + "\"")
                            .or(() ->
                                    change.site()
                                            .filter(_ -> !change.site().equals(seen.siteOf(leader)))
                                            .map(site -> "the site \"" + site + "\""));
            String done = change.kind().verb.toLowerCase(Locale.ROOT);
            if (missed.isEmpty()) {
                return Answer.text(200, "Successfully " + done + " over to \"" + leader + "\"");
            }
            return Answer.text(
                    200,
                    change.kind().verb + " over to \"" + leader + "\" instead of " + missed.get());
        }

        String name() {
            return change.kind().noun;
        }
    }

    private void poll(Watch watch, boolean promoting) {
        long spent = view.nowNanos() - watch.startedNanos();
        if (spent > watch.limitNanos() + (promoting ? PROMOTION.toNanos() : 0)) {
            watch.answer().complete(watch.unknown());
            return;
        }
        long pauseMillis = spent < 5_000_000_000L ? 100 : 500;
        vertx.setTimer(
                pauseMillis,
                _ ->
                        control.readCluster()
                                .onSuccess(seen ->
                                        watch.outcome(seen)
                                                .ifPresentOrElse(
                                                        watch.answer()::complete,
                                                        () ->
                                                                poll(
                                                                        watch,
                                                                        watch.hasNewLeader(seen))))
                                .onFailure(_ -> poll(watch, promoting)));
    }

    Future<Answer> deleteSwitchover(Endpoint.Call call) {
        return control.readCluster()
                .compose(cluster -> {
                    FailoverRequest request = cluster.failover();
                    if (!request.cancellable()) {
                        return Future.succeededFuture(
                                Answer.text(404, "no switchover is scheduled"));
                    }
                    return control.requestFailover(
                                    FailoverRequest.NONE, OptionalLong.of(request.modRevision()))
                            .map(FailoverHandler::deleted);
                });
    }

    private static Answer deleted(WriteOutcome outcome) {
        return switch (outcome) {
            case WriteOutcome.Applied _ -> Answer.text(200, "scheduled switchover deleted");
            case WriteOutcome.Rejected rejected ->
                    Answer.page(
                            409,
                            rejected.byEtcd()
                                    ? rejected.reason()
                                    : "another client has just changed the request");
            case WriteOutcome.Unknown _ ->
                    Answer.text(
                            503,
                            "etcd didn't confirm the write, so the scheduled switchover"
                                    + " may have been deleted; check /cluster before you try again");
        };
    }

    static Optional<String> string(Map<String, @Nullable Object> body, String field) {
        return switch (body.get(field)) {
            case null -> Optional.empty();
            case String text when text.isEmpty() -> Optional.empty();
            case String text -> Optional.of(text);
            default -> throw Refusal.text(400, "\"" + field + "\" must be a string");
        };
    }
}
