package io.kumki.ha.model;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.Sender;
import io.kumki.ha.model.LocalServer.SyncSetting;
import java.time.Duration;
import java.util.Collections;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Which standbys are connected, have something to confirm, and confirm nothing.
 *
 * <p>PostgreSQL keeps a silent standby connected until {@code wal_sender_timeout} (60 s), and
 * commits wait that long. Only its confirmed position shows this, because it may still answer
 * without receiving. With {@code remote_apply} that is the replay position, which an idle standby
 * reports only every ten seconds. So in that mode a synchronous standby is behind only while a
 * commit waits.
 *
 * @param server when the primary was started; a restart resets all observations
 * @param heard by application name in lower case
 */
public record SyncSilence(String server, SortedMap<String, Heard> heard) {

    public static final SyncSilence NOTHING = new SyncSilence("", new TreeMap<>());

    /** A disk or a network may hesitate this long. */
    static final Duration PATIENCE = Duration.ofSeconds(5);

    /** A stream that works has advanced within this time. */
    public static final Duration STANDS = Duration.ofMillis(200);

    /** Under a bulk load, a standby may catch up only once commits wait for it. */
    private static final Duration CATCH_UP_LIMIT = Duration.ofSeconds(30);

    /**
     * @param confirmed up to where commits didn't wait for it
     * @param sinceNanos when it was first seen behind at that position
     * @param backlog present if its stream has stood still, until it has caught up
     */
    public record Heard(Lsn confirmed, long sinceNanos, Optional<Backlog> backlog) {
        private Heard next(Lsn position, Lsn primaryLsn, long nowNanos) {
            boolean moved = !position.equals(confirmed);
            if (!moved && nowNanos - sinceNanos >= STANDS.toNanos()) {
                return new Heard(
                        position, sinceNanos, Optional.of(new Backlog(primaryLsn, nowNanos)));
            }
            return new Heard(
                    position,
                    moved ? nowNanos : sinceNanos,
                    backlog.filter(open -> position.compareTo(open.goalLsn()) < 0)
                            .filter(open -> nowNanos - open.stoodNanos() < CATCH_UP_LIMIT.toNanos())
                            .map(open -> new Backlog(primaryLsn, open.stoodNanos())));
        }
    }

    /**
     * @param goalLsn the primary's position at the last observation
     * @param stoodNanos when the stream was last seen standing still
     */
    public record Backlog(Lsn goalLsn, long stoodNanos) {}

    public SyncSilence {
        heard = Collections.unmodifiableSortedMap(new TreeMap<>(heard));
    }

    /** Adds an observation. */
    public SyncSilence look(Answer.Primary primary, long nowNanos) {
        boolean same = server.equals(primary.info().postmasterStartTime());
        SortedMap<String, Heard> now = new TreeMap<>();
        SyncSetting sync = primary.info().sync();
        for (Sender sender : primary.info().senders()) {
            Lsn confirmed = sync.confirmation().by(sender);
            boolean receivesLate =
                    sender.syncPriority() == 0
                            && sender.flushedLsn().compareTo(primary.flushedLsn()) < 0;
            if (sender.streams()
                    && confirmed.compareTo(primary.flushedLsn()) < 0
                    && (sync.commitsWait()
                            || receivesLate
                            || sync.confirmation() != Confirmation.REPLAYED)) {
                Heard before = same ? heard.get(key(sender)) : null;
                now.put(
                        key(sender),
                        before == null
                                ? new Heard(confirmed, nowNanos, Optional.empty())
                                : before.next(confirmed, primary.flushedLsn(), nowNanos));
            }
        }
        return new SyncSilence(primary.info().postmasterStartTime(), now);
    }

    /** Whether commits would wait for this one in vain; to be asked after {@link #look}. */
    public boolean silent(Sender sender, long nowNanos) {
        return behindFor(PATIENCE, sender, nowNanos);
    }

    /** Whether it has been behind at the same position for that long. */
    public boolean behindFor(Duration time, Sender sender, long nowNanos) {
        Heard one = heard.get(key(sender));
        return one != null && nowNanos - one.sinceNanos() >= time.toNanos();
    }

    /** Whether its stream stands still, or hasn't caught up since it did. */
    public boolean hasBacklog(Sender sender) {
        Heard one = heard.get(key(sender));
        return one != null && one.backlog().isPresent();
    }

    private static String key(Sender sender) {
        return sender.applicationName().toLowerCase(Locale.ROOT);
    }
}
