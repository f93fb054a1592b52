package io.kumki.ha.model;

import io.kumki.dcs.cluster.ApplicationNames;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.Sender;
import java.time.Duration;
import java.util.Collections;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * How fast the standbys of this primary replay. A pace can be measured only while a standby is
 * behind. Otherwise, and while a query blocks the replay, the usual pace is assumed. A promotion
 * ends such queries.
 *
 * @param standbys by application name in lower case
 */
public record ReplayPace(SortedMap<String, Pace> standbys) {

    public static final ReplayPace UNKNOWN = new ReplayPace(new TreeMap<>());

    /** Replay and crash recovery reach about this with one core and an SSD. */
    private static final long USUAL_BYTES_PER_SECOND = 160L << 20;

    /** A backlog that takes longer nearly doubles a fast failover. */
    private static final Duration SLOW = Duration.ofSeconds(2);

    /** A burst of WAL shouldn't change the synchronous standbys. */
    private static final Duration LASTING = Duration.ofSeconds(5);

    private static final Duration SHORTEST_MEASUREMENT = Duration.ofMillis(500);

    /** A standby of an idle primary reports its position only every ten seconds. */
    private static final Duration BLOCKED_AFTER = Duration.ofSeconds(15);

    /**
     * @param replayedLsn when the running measurement began
     * @param receivedLsn at the same time
     * @param slowSinceNanos since when its backlog has been long
     */
    public record Pace(
            Lsn replayedLsn,
            Lsn receivedLsn,
            long beganNanos,
            long bytesPerSecond,
            OptionalLong slowSinceNanos) {

        private static Pace begins(Sender sender, long nowNanos, long bytesPerSecond) {
            return new Pace(
                    sender.replayedLsn(),
                    sender.flushedLsn(),
                    nowNanos,
                    bytesPerSecond,
                    OptionalLong.empty());
        }

        private Pace measured(Sender sender, long nowNanos) {
            Duration time = Duration.ofNanos(nowNanos - beganNanos);
            long bytes = sender.replayedLsn().bytes() - replayedLsn.bytes();
            if (bytes < 0
                    || sender.replayedLsn().compareTo(receivedLsn) >= 0
                    || bytes == 0 && time.compareTo(BLOCKED_AFTER) > 0) {
                return begins(sender, nowNanos, USUAL_BYTES_PER_SECOND);
            }
            return bytes == 0 || time.compareTo(SHORTEST_MEASUREMENT) < 0
                    ? this
                    : begins(sender, nowNanos, Math.max(1, bytes * 1_000 / time.toMillis()));
        }

        private Pace next(Sender sender, long nowNanos) {
            Pace now = measured(sender, nowNanos);
            boolean slow = time(backlogBytes(sender), now.bytesPerSecond).compareTo(SLOW) > 0;
            return new Pace(
                    now.replayedLsn,
                    now.receivedLsn,
                    now.beganNanos,
                    now.bytesPerSecond,
                    slow ? OptionalLong.of(slowSinceNanos.orElse(nowNanos)) : OptionalLong.empty());
        }
    }

    public ReplayPace {
        standbys = Collections.unmodifiableSortedMap(new TreeMap<>(standbys));
    }

    /** Adds an observation. */
    public ReplayPace look(Answer.Primary primary, long nowNanos) {
        SortedMap<String, Pace> now = new TreeMap<>();
        for (Sender sender : primary.info().senders()) {
            if (sender.sendsWal()) {
                now.put(
                        key(sender.applicationName()),
                        of(sender.applicationName())
                                .orElseGet(
                                        () -> Pace.begins(sender, nowNanos, USUAL_BYTES_PER_SECOND))
                                .next(sender, nowNanos));
            }
        }
        return new ReplayPace(now);
    }

    /** What it has received, and must replay before a promotion. */
    public static long backlogBytes(Sender sender) {
        return sender.replayedLsn().isZero()
                ? 0
                : Math.max(0, sender.flushedLsn().bytesBeyond(sender.replayedLsn()));
    }

    /** How long this member would need for that much WAL. */
    public Duration timeFor(MemberName member, long bytes) {
        return time(
                bytes,
                of(ApplicationNames.of(member.value()))
                        .map(Pace::bytesPerSecond)
                        .orElse(USUAL_BYTES_PER_SECOND));
    }

    /** How long that much WAL takes at the usual pace. */
    public static Duration usualTimeFor(long bytes) {
        return time(bytes, USUAL_BYTES_PER_SECOND);
    }

    /** Whether its backlog would delay a promotion, and has for a while. */
    public boolean isSlow(Sender sender, long nowNanos) {
        return of(sender.applicationName()).stream()
                .flatMapToLong(pace -> pace.slowSinceNanos().stream())
                .anyMatch(since -> nowNanos - since >= LASTING.toNanos());
    }

    private Optional<Pace> of(String applicationName) {
        return Optional.ofNullable(standbys.get(key(applicationName)));
    }

    private static Duration time(long bytes, long bytesPerSecond) {
        return Duration.ofMillis(bytes * 1_000 / bytesPerSecond);
    }

    private static String key(String applicationName) {
        return applicationName.toLowerCase(Locale.ROOT);
    }
}
