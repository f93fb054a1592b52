package io.kumki.dcs.etcd;

import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.RangeResponse;
import io.kumki.dcs.LeaseRenewal;
import io.kumki.dcs.StoreUnavailableException;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterSettings.Timing;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MajorUpgrade;
import io.kumki.dcs.cluster.ProcedureState;
import io.kumki.dcs.etcd.KeyFile.Keys;
import io.kumki.dcs.json.ConfigJson;
import io.kumki.dcs.json.ProcedureJson;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The store of one server without etcd: a file that its agent and {@code kumkictl} share.
 *
 * <p>Leases live in the memory of the client that took them, and reads don't wait for writes. So a
 * full or slow disk doesn't end the leadership. The next agent removes the keys of a killed one
 * with {@link #restart}. This is safe only because a volume has at most one agent.
 */
public final class FileClusterStore extends KeyValueStore {

    private static final Logger LOG = LoggerFactory.getLogger(FileClusterStore.class);

    /** How soon another process's write, or the end of a lease, is noticed. */
    private static final Duration POLL = Duration.ofMillis(500);

    /** These keys don't depend on the member's name, which changes with the container. */
    private static final List<String> LASTING =
            List.of(
                    "initialize",
                    "config",
                    "history",
                    "restore",
                    "procedure",
                    STORAGE + "repository",
                    LeaderChangeKeys.CHANGES);

    private final Vertx vertx;
    private final KeyFile file;
    private final LongSupplier nanoClock;
    private final ViewReader views;
    private final ExecutorService reader = thread("store-reader");
    private final ExecutorService writer = thread("store-writer");
    private final Map<Long, LeaseRenewal> leases = new ConcurrentHashMap<>();
    private final SecureRandom random = new SecureRandom();
    private volatile Timing timing = Timing.DEFAULT;
    private volatile boolean closed;

    // the reader's thread only
    private SortedMap<String, KeyValue> seen = new TreeMap<>();
    private @Nullable ChangeListener listener;

    private FileClusterStore(Vertx vertx, Path file, ClusterPath path, LongSupplier nanoClock) {
        super(path);
        this.vertx = vertx;
        this.file = new KeyFile(file);
        this.nanoClock = nanoClock;
        this.views = new ViewReader(path);
    }

    /**
     * @param nanoClock monotonic nanoseconds
     */
    public static FileClusterStore open(
            Vertx vertx, Path file, ClusterPath path, LongSupplier nanoClock) {
        FileClusterStore store = new FileClusterStore(vertx, file, path, nanoClock);
        store.pollLater();
        return store;
    }

    private static ExecutorService thread(String name) {
        return Executors.newSingleThreadExecutor(Thread.ofPlatform().name(name).daemon().factory());
    }

    /**
     * Prepares the file for an agent that has locked the volume. Blocks.
     *
     * @param systemIdentifier of the data directory; the keys of other data are removed
     * @param savedConfig the data directory's copy of the dynamic configuration, used if the file
     *     has none
     */
    public void restart(Optional<String> systemIdentifier, Map<String, Object> savedConfig)
            throws IOException {
        views.refuseTooLargeConfig(savedConfig);
        file.update(keys -> {
            Optional<String> stored =
                    Optional.ofNullable(keys.byName.get(path.key("initialize")))
                            .map(key -> key.getValue().toStringUtf8());
            boolean same = stored.isPresent() && stored.equals(systemIdentifier);
            keys.byName
                    .keySet()
                    .retainAll(same ? LASTING.stream().map(path::key).toList() : List.of());
            return systemIdentifier.isPresent()
                    && keys.apply(
                            Write.putAtRevision(path, "config", ConfigJson.write(savedConfig), 0)
                                    .transaction());
        });
    }

    /**
     * Before {@link #restart}: records an upgrade that ran without an agent, unless the file has
     * it. Blocks.
     */
    public void recordUpgrade(MajorUpgrade upgrade) throws IOException {
        file.update(keys -> {
            String stored =
                    keys.byName
                            .getOrDefault(path.key("initialize"), KeyValue.getDefaultInstance())
                            .getValue()
                            .toStringUtf8();
            if (stored.equals(upgrade.newIdentifier())) {
                return false;
            }
            if (!stored.equals(upgrade.oldIdentifier())) {
                keys.byName.clear();
            }
            keys.byName.remove(path.key("history"));
            return keys.apply(
                    Write.put(path, "initialize", upgrade.newIdentifier(), 0)
                            .andPut(
                                    path.key("procedure"),
                                    ProcedureJson.write(ProcedureState.NONE.with(upgrade)))
                            .transaction());
        });
    }

    @Override
    public Future<ClusterView> read() {
        return readBelow(
                path.prefix(),
                keys -> views.view(keys.getKvsList(), keys.getHeader().getRevision()));
    }

    @Override
    <T> Future<T> readBelow(String prefix, Function<RangeResponse, T> parse) {
        return on(
                        reader,
                        () -> {
                            Keys keys = file.read();
                            report(keys.byName);
                            return parse.apply(keys.below(prefix));
                        })
                .recover(failure ->
                        Future.failedFuture(
                                new StoreUnavailableException(
                                        "can't read " + file.file() + ": " + failure, failure)));
    }

    @Override
    public Future<LeaseRenewal> refreshLease(OptionalLong current) {
        long now = nanoClock.getAsLong();
        Duration ttl = timing.ttl();
        LeaseRenewal renewal;
        synchronized (this) {
            boolean lives =
                    living(current.orElse(0)).filter(lease -> lease.ttl().equals(ttl)).isPresent();
            renewal =
                    new LeaseRenewal(
                            lives ? current.getAsLong() : random.nextLong(1, Long.MAX_VALUE),
                            now,
                            ttl,
                            !lives);
            leases.put(renewal.leaseId(), renewal);
        }
        return ((VertxInternal) vertx).getOrCreateContext().succeededFuture(renewal);
    }

    /** Synchronized with the refresh: a lease that was seen as ended never lives again. */
    private synchronized Optional<LeaseRenewal> living(long leaseId) {
        return Optional.ofNullable(leases.get(leaseId))
                .filter(lease -> nanoClock.getAsLong() - lease.deadlineNanos() < 0);
    }

    @Override
    Future<WriteOutcome> perform(Write write) {
        return on(writer, () -> file.update(keys -> outcome(write, keys)))
                .otherwise(failure ->
                        new WriteOutcome.Unknown("can't write " + file.file() + ": " + failure));
    }

    private WriteOutcome outcome(Write write, Keys keys) {
        long lease = write.transaction().getSuccess(0).getRequestPut().getLease();
        if (lease != 0 && living(lease).isEmpty()) {
            return new WriteOutcome.Rejected(WriteOutcome.Rejected.LEASE_NOT_FOUND);
        }
        return keys.apply(write.transaction())
                ? new WriteOutcome.Applied(keys.revision)
                : new WriteOutcome.Rejected(
                        Writes.refusal(
                                write,
                                Optional.ofNullable(keys.byName.get(path.key(write.key())))));
    }

    private void pollLater() {
        vertx.setTimer(
                POLL.toMillis(),
                _ -> {
                    if (!closed) {
                        endLeases()
                                .compose(_ -> readBelow(path.prefix(), Function.identity()))
                                // the loop's own reads and writes report a lasting failure
                                .onFailure(failure ->
                                        LOG.atDebug()
                                                .addKeyValue("error", failure.toString())
                                                .log("can't check the store's file for changes"))
                                .onComplete(_ -> pollLater());
                    }
                });
    }

    private Future<?> endLeases() {
        List<Long> ended = leases.keySet().stream().filter(id -> living(id).isEmpty()).toList();
        if (ended.isEmpty()) {
            return Future.succeededFuture();
        }
        return on(
                        writer,
                        () ->
                                file.update(keys ->
                                        keys.remove((_, key) -> ended.contains(key.getLease()))))
                .onSuccess(_ -> ended.forEach(leases::remove));
    }

    @Override
    public void watch(ChangeListener watcher) {
        Context caller = vertx.getOrCreateContext();
        reader.execute(
                () -> listener = change -> caller.runOnContext(_ -> watcher.changed(change)));
    }

    /** Tells the listener what differs from the last read. */
    private void report(SortedMap<String, KeyValue> now) {
        SortedMap<String, KeyValue> before = seen;
        seen = now;
        ChangeListener told = listener;
        if (told == null) {
            return;
        }
        for (KeyValue key :
                now.values().stream()
                        .sorted(Comparator.comparingLong(KeyValue::getModRevision))
                        .toList()) {
            String name = key.getKey().toStringUtf8();
            KeyValue old = before.getOrDefault(name, KeyValue.getDefaultInstance());
            if (!key.equals(old)) {
                tell(told, name, old, key);
            }
        }
    }

    private void tell(ChangeListener told, String name, KeyValue old, KeyValue key) {
        if (name.startsWith(KeyFile.DELETED)) {
            Change change = change(name.substring(KeyFile.DELETED.length()));
            told.changed(change);
            return;
        }
        Change change = change(name);
        if (key.getCreateRevision() != old.getCreateRevision()) {
            told.changed(change);
        }
        if (key.getModRevision() != key.getCreateRevision()) {
            told.changed(change == Change.MEMBER ? Change.OTHER : change);
        }
    }

    private Change change(String key) {
        return key.startsWith(path.prefix())
                ? ClusterWatch.change(key.substring(path.prefix().length()))
                : Change.OTHER;
    }

    @Override
    public Future<List<Scope>> readScopes() {
        Pattern cluster = Pattern.compile("/?(.+)/initialize");
        String namespace = ("/" + path.namespace() + "/").replaceAll("/{2,}", "/");
        return readBelow(
                namespace,
                keys ->
                        keys.getKvsList().stream()
                                .map(key ->
                                        cluster.matcher(
                                                key.getKey()
                                                        .toStringUtf8()
                                                        .substring(namespace.length())))
                                .filter(Matcher::matches)
                                .map(key -> new Scope(key.group(1), false))
                                .toList());
    }

    @Override
    public Future<StoreHealth> checkHealth() {
        long start = nanoClock.getAsLong();
        return read().map(_ ->
                new StoreHealth(
                        1,
                        List.of(
                                new ServerHealth(
                                        describe(),
                                        Optional.of(
                                                Duration.ofNanos(nanoClock.getAsLong() - start)),
                                        List.of()))));
    }

    @Override
    public void configure(Timing timing) {
        this.timing = timing;
    }

    @Override
    public String describe() {
        return "file " + file.file();
    }

    @Override
    public Future<Void> close() {
        closed = true;
        reader.shutdown();
        writer.shutdown();
        return Future.succeededFuture();
    }

    /** The result arrives on the caller's context, within the retry time-out. */
    private <T> Future<T> on(ExecutorService thread, Callable<T> work) {
        Promise<T> promise = ((VertxInternal) vertx).getOrCreateContext().promise();
        try {
            thread.execute(() -> {
                try {
                    promise.complete(work.call());
                } catch (Exception e) {
                    promise.tryFail(e);
                }
            });
        } catch (RejectedExecutionException afterClose) {
            promise.fail(afterClose);
        }
        return promise.future().timeout(timing.retryTimeout().toMillis(), TimeUnit.MILLISECONDS);
    }
}
