package io.kumki.agent.node;

import io.kumki.agent.time.LoopClock;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.restapi.LoopMetrics;
import io.kumki.restapi.LoopTimings;
import io.kumki.restapi.WatchdogMetrics;
import io.micrometer.core.instrument.Timer;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures turns, etcd requests, leases and changes of leader. Written on the loop's context, read
 * on any thread.
 *
 * <p>The winner measures a change of leader. {@code detected} runs from the last view with a leader
 * to the first without. From there, {@code elected} runs until it holds the key, {@code promoted}
 * until the promotion ends, and {@code writable} until the server takes writes under a valid lease.
 */
final class LoopMeter {

    private static final String DETECTED = "detected";
    private static final String ELECTED = "elected";
    private static final String PROMOTED = "promoted";
    private static final String WRITABLE = "writable";

    private final LoopClock clock;
    private final MemberName me;
    private final LoopTimings timings = new LoopTimings();

    private final AtomicLong turnCount = new AtomicLong();
    private final AtomicLong storeFailures = new AtomicLong();
    private volatile long lastTurnNanos;
    private volatile OptionalLong leaseLeftAtRenewal = OptionalLong.empty();

    private OptionalLong ledNanos = OptionalLong.empty();
    private OptionalLong vacantNanos = OptionalLong.empty();
    private boolean elected;
    private boolean promoted;

    LoopMeter(LoopClock clock, MemberName me) {
        this.clock = clock;
        this.me = me;
    }

    void turned(long nanos) {
        turnCount.incrementAndGet();
        lastTurnNanos = nanos;
        record(timings.turns(), nanos);
    }

    void storeFailed() {
        storeFailures.incrementAndGet();
    }

    /** Measures a request to the store until its answer, or until it isn't waited for any more. */
    <T> Future<T> timed(String request, Future<T> answer) {
        long sent = clock.nanos();
        return answer.onComplete(_ -> record(timings.storeRequest(request), clock.nanos() - sent));
    }

    /** Counts a negative duration as zero, because Micrometer would drop it. */
    private static void record(Timer timer, long nanos) {
        timer.record(Duration.ofNanos(Math.max(0, nanos)));
    }

    /** A leader is about to renew, with so much of its lease left. */
    void renews(long leaseLeftNanos) {
        leaseLeftAtRenewal = OptionalLong.of(leaseLeftNanos);
        record(timings.leaseBudget(), leaseLeftNanos);
    }

    /** When the last good renewal was sent. */
    void renewed(OptionalLong sentNanos) {
        timings.renewed(sentNanos);
    }

    void lagged(long nanos) {
        record(timings.lag(), nanos);
    }

    /** etcd has reported which member leads. */
    void saw(Leadership leadership) {
        switch (leadership) {
            case Leadership.Held held -> {
                ledNanos = OptionalLong.of(clock.nanos());
                if (held.holder().equals(me)) {
                    elected();
                } else {
                    over();
                }
            }
            case Leadership.Vacant() -> vacant();
            case Leadership.Namesake _, Leadership.Unknown _ -> {}
        }
    }

    private void vacant() {
        if (elected) {
            over();
        }
        if (vacantNanos.isEmpty() && ledNanos.isPresent()) {
            vacantNanos = OptionalLong.of(clock.nanos());
            record(timings.failoverPhase(DETECTED), clock.nanos() - ledNanos.getAsLong());
        }
    }

    /** The leader key is ours. */
    void elected() {
        if (vacantNanos.isPresent() && !elected) {
            elected = true;
            reached(ELECTED);
        }
    }

    /** The promotion is done. */
    void promoted() {
        if (elected && !promoted) {
            promoted = true;
            reached(PROMOTED);
        }
    }

    /** The server takes writes under a valid lease. */
    void writable() {
        if (elected) {
            promoted();
            reached(WRITABLE);
            over();
        }
    }

    private void reached(String phase) {
        record(timings.failoverPhase(phase), clock.nanos() - vacantNanos.orElseThrow());
    }

    private void over() {
        vacantNanos = OptionalLong.empty();
        elected = false;
        promoted = false;
    }

    LoopMetrics metrics(
            SortedMap<String, Long> byRule,
            SortedMap<String, Boolean> slotsReady,
            Optional<WatchdogMetrics> watchdog,
            boolean leaseGuardRuns) {
        return new LoopMetrics(
                turnCount.get(),
                lastTurnNanos,
                byRule,
                storeFailures.get(),
                leaseLeftAtRenewal,
                slotsReady,
                watchdog,
                leaseGuardRuns,
                timings());
    }

    LoopTimings timings() {
        return timings;
    }
}
