package io.kumki.ha.model;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.Sender;
import io.kumki.ha.model.LocalServer.SyncSetting;
import java.time.Duration;
import java.util.Collections;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Which standbys are connected, have something to confirm, and confirm nothing.
 *
 * <p>PostgreSQL keeps a silent standby connected until {@code wal_sender_timeout} (60 s), and
 * commits wait that long. Only its confirmed position shows this, because it may still answer
 * without receiving. With {@code remote_apply} that is the replay position, which an idle standby
 * reports only every ten seconds. So in that mode a standby is behind only while a commit waits.
 *
 * @param server when the primary was started; a restart resets all observations
 * @param heard by application name in lower case
 */
public record SyncSilence(String server, SortedMap<String, Heard> heard) {

    public static final SyncSilence NOTHING = new SyncSilence("", new TreeMap<>());

    /** A disk or a network may hesitate this long. */
    static final Duration PATIENCE = Duration.ofSeconds(5);

    /**
     * @param confirmed up to where commits didn't wait for it
     * @param sinceNanos when it was first seen behind at that position
     */
    public record Heard(Lsn confirmed, long sinceNanos) {}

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
            if (sender.streams()
                    && confirmed.compareTo(primary.flushedLsn()) < 0
                    && (sync.commitsWait() || sync.confirmation() != Confirmation.REPLAYED)) {
                Heard before = same ? heard.get(key(sender)) : null;
                if (before != null && before.confirmed().equals(confirmed)) {
                    now.put(key(sender), before);
                } else {
                    now.put(key(sender), new Heard(confirmed, nowNanos));
                }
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

    private static String key(Sender sender) {
        return sender.applicationName().toLowerCase(Locale.ROOT);
    }
}
