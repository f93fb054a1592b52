package io.kumki.ha.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The crashes of this member's server after successful starts as the leader's primary.
 *
 * @param atNanos their times, oldest first
 * @param up the primary that this leader observed last; empty if there was none
 * @param handOverTried whether a clean hand-over was tried since the last crash, or since the last
 *     time without trouble
 */
public record Crashes(List<Long> atNanos, Optional<Life> up, boolean handOverTried) {

    public static final Crashes NONE = new Crashes(List.of(), Optional.empty(), false);

    /** No limit can be set higher. */
    private static final int MOST = 20;

    public Crashes {
        atNanos = List.copyOf(atNanos);
    }

    /**
     * Identifies one run of the server.
     *
     * @param postmaster when it was started
     * @param memory when its processes were started; newer than the postmaster if a backend's crash
     *     made it start them again
     */
    public record Life(String postmaster, String memory) {}

    public Crashes another(long nowNanos) {
        List<Long> all = new ArrayList<>(atNanos);
        all.add(nowNanos);
        return new Crashes(all.subList(Math.max(0, all.size() - MOST), all.size()), up, false);
    }

    public Crashes with(Optional<Life> running) {
        return new Crashes(atNanos, running, handOverTried);
    }

    public Crashes withHandOverTried() {
        return new Crashes(atNanos, up, true);
    }

    public Crashes withoutHandOverTried() {
        return new Crashes(atNanos, up, false);
    }
}
