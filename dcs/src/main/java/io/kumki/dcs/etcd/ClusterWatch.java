package io.kumki.dcs.etcd;

import io.etcd.jetcd.api.Event;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.kumki.dcs.ClusterStore.Change;
import io.kumki.dcs.ClusterStore.ChangeListener;
import io.kumki.dcs.etcd.EtcdCalls.Repeat;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one watch on the cluster's keys alive.
 *
 * <p>A watch starts at the revision of the last full read, and ignores that revision's events. It
 * can't start one later, because current etcd versions report no progress on a future revision. If
 * the stream ends, is cancelled, or ignores a progress request, a new watch starts at the current
 * revision. Changes in between are unknown, so {@link Change#ANY} is reported. Used only on the
 * store's context.
 */
final class ClusterWatch implements WatchStream.Receiver {

    private static final Logger LOG = LoggerFactory.getLogger(ClusterWatch.class);

    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(6);

    /** The timeout of a progress request. */
    private static final Duration SILENCE_LIMIT = Duration.ofSeconds(2);

    /** etcd's errors for a watch whose token has expired. */
    private static final Pattern STALE_TOKEN =
            Pattern.compile("permission denied|invalid auth token|user name is empty|auth store");

    private static final Duration FIRST_PAUSE = Duration.ofMillis(50);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);

    private final Vertx vertx;
    private final Context context;
    private final EtcdCalls calls;
    private final EtcdEndpoints endpoints;
    private final Tokens tokens;
    private final String prefix;
    private final LongSupplier nanoClock;

    private @Nullable Context listenerContext;
    private @Nullable ChangeListener listener;
    private @Nullable WatchStream stream;
    private Runnable onChange = () -> {};
    private long startRevision;
    private boolean created;
    private boolean lost;
    private boolean closed;
    private Duration pause = FIRST_PAUSE;
    private long lastHeardNanos;
    private boolean asked;
    private long timer = -1;

    ClusterWatch(
            Vertx vertx,
            Context context,
            EtcdCalls calls,
            EtcdEndpoints endpoints,
            Tokens tokens,
            String prefix,
            LongSupplier nanoClock) {
        this.vertx = vertx;
        this.context = context;
        this.calls = calls;
        this.endpoints = endpoints;
        this.tokens = tokens;
        this.prefix = prefix;
        this.nanoClock = nanoClock;
    }

    /**
     * @param readRevision of the last full read, 0 if there was none
     */
    void start(ChangeListener newListener, Context newListenerContext, long readRevision) {
        boolean started = listener != null;
        listener = newListener;
        listenerContext = newListenerContext;
        if (started) {
            return; // only the listener changes
        }
        Optional<EtcdEndpoint> endpoint = endpoints.preferred();
        if (readRevision > 0 && endpoint.isPresent()) {
            open(endpoint.get(), readRevision);
        } else {
            askRevision();
        }
    }

    /** Runs on the store's context for each change, before the listener does. */
    void onChange(Runnable action) {
        onChange = action;
    }

    boolean established() {
        return stream != null && created;
    }

    void close() {
        closed = true;
        vertx.cancelTimer(timer);
        if (stream != null) {
            stream.cancel();
            stream = null;
        }
    }

    /** Checks the watch after another request to this endpoint got no answer. */
    void suspect(EtcdEndpoint endpoint) {
        if (stream != null && stream.endpoint() == endpoint && !asked) {
            ask();
        }
    }

    /** Replaces the watch unless its server answers at once. */
    void checkNow() {
        WatchStream checked = stream;
        if (checked == null) {
            return;
        }
        suspect(checked.endpoint());
        vertx.setTimer(
                CallTimes.HURRIED_TRY.toMillis(),
                _ -> {
                    if (stream == checked && asked) {
                        endpoints.failed(checked.endpoint());
                        giveUp("silent, like the leader's machine");
                    }
                });
    }

    private void askRevision() {
        if (closed) {
            return;
        }
        RangeRequest request =
                RangeRequest.newBuilder()
                        .setKey(EtcdApi.bytes(prefix))
                        .setRangeEnd(EtcdApi.endOf(prefix))
                        .setCountOnly(true)
                        .build();
        calls.call(EtcdApi.RANGE, request, Repeat.FREELY, calls.deadlineNanos())
                .onSuccess(answer ->
                        open(answer.endpoint(), answer.message().getHeader().getRevision()))
                .onFailure(failure -> later());
    }

    private void open(EtcdEndpoint endpoint, long revision) {
        if (closed) {
            return;
        }
        startRevision = revision;
        created = false;
        asked = false;
        lastHeardNanos = nanoClock.getAsLong();
        stream = WatchStream.open(endpoint, prefix, revision, token(), this);
        checkAliveIn(SILENCE_LIMIT);
    }

    private Optional<String> token() {
        return tokens.needed()
                ? tokens.current().filter(text -> !text.isEmpty())
                : Optional.empty();
    }

    @Override
    public void received(WatchStream from, WatchResponse response) {
        context.runOnContext(_ -> {
            if (from == stream) {
                heard(from.endpoint(), response);
            }
        });
    }

    @Override
    public void ended(WatchStream from, String reason) {
        context.runOnContext(_ -> {
            if (from == stream) {
                giveUp(reason);
            }
        });
    }

    private void heard(EtcdEndpoint endpoint, WatchResponse response) {
        lastHeardNanos = nanoClock.getAsLong();
        asked = false;
        if (response.getCanceled() || response.getCompactRevision() != 0) {
            giveUp(
                    "cancelled by etcd: "
                            + (response.getCompactRevision() != 0
                                    ? "compacted up to " + response.getCompactRevision()
                                    : response.getCancelReason()));
            return;
        }
        if (response.getCreated() && response.getHeader().getRevision() < startRevision) {
            giveUp("etcd has a lower revision than before: it was restored or emptied");
            return;
        }
        if (response.getCreated() && !created) {
            created = true;
            pause = FIRST_PAUSE;
            if (lost) {
                lost = false;
                LOG.atInfo().addKeyValue("endpoint", endpoint).log("watch on etcd resumed");
                report(Change.ANY);
            }
        }
        checkAliveIn(created ? PROGRESS_INTERVAL : SILENCE_LIMIT);
        response.getEventsList().stream()
                .filter(event -> event.getKv().getModRevision() > startRevision)
                .forEach(this::report);
    }

    private void report(Event event) {
        String name = event.getKv().getKey().toStringUtf8().substring(prefix.length());
        Change change = change(name);
        boolean knownMember =
                change == Change.MEMBER
                        && event.getType() == Event.EventType.PUT
                        && event.getKv().getCreateRevision() != event.getKv().getModRevision();
        if (knownMember) {
            change = Change.OTHER;
        }
        report(change);
    }

    private void report(Change change) {
        onChange.run();
        ChangeListener receiver = listener;
        if (receiver != null && listenerContext != null) {
            listenerContext.runOnContext(_ -> receiver.changed(change));
        }
    }

    static Change change(String name) {
        return switch (name) {
            case "leader" -> Change.LEADER;
            case "config" -> Change.CONFIG;
            case "status", "optime/leader" -> Change.STATUS;
            case "failover" -> Change.FAILOVER;
            case "restore", "procedure" -> Change.ANY;
            case "sync" -> Change.SYNC;
            case "initialize" -> Change.INITIALIZE;
            default ->
                    name.startsWith("members/") && ViewReader.memberName(name).isPresent()
                            ? Change.MEMBER
                            : Change.OTHER;
        };
    }

    private void checkAliveIn(Duration delay) {
        vertx.cancelTimer(timer);
        timer = vertx.setTimer(delay.toMillis(), _ -> checkAlive());
    }

    private void checkAlive() {
        if (stream == null) {
            return;
        }
        if (asked || !created) {
            endpoints.failed(stream.endpoint());
            giveUp("silent for " + (nanoClock.getAsLong() - lastHeardNanos) / 1_000_000 + " ms");
        } else {
            ask();
        }
    }

    private void ask() {
        if (stream != null) {
            asked = true;
            checkAliveIn(SILENCE_LIMIT);
            stream.askProgress();
        }
    }

    private void giveUp(String reason) {
        WatchStream old = stream;
        stream = null;
        if (old == null || closed) {
            return;
        }
        old.cancel();
        if (!lost) {
            lost = true;
            LOG.atWarn()
                    .addKeyValue("endpoint", old.endpoint())
                    .addKeyValue("error", reason)
                    .log("watch on etcd lost, starting a new one");
        }
        if (STALE_TOKEN.matcher(reason).find()) {
            tokens.forget();
        } else if (!created) {
            endpoints.failed(old.endpoint()); // perhaps a proxy that lets no watch through
        }
        later();
    }

    private void later() {
        long wait = pause.toMillis();
        Duration doubled = pause.multipliedBy(2);
        pause = doubled.compareTo(LONGEST_PAUSE) < 0 ? doubled : LONGEST_PAUSE;
        vertx.setTimer(wait, _ -> askRevision());
    }
}
