package io.kumki.ha.model;

import io.kumki.dcs.cluster.Lsn;

/**
 * A standby can't replay all the WAL that it has received.
 *
 * @param timeline the standby's when the damage was found
 * @param damagedLsn the start of the first record that can't be read
 * @param receivedLsn the position that it had confirmed
 * @param problem what is wrong with that record
 */
public record DamagedWal(int timeline, Lsn damagedLsn, Lsn receivedLsn, String problem) {

    /** Whether the standby has received the WAL again, or has left that timeline. */
    public boolean isOverFor(LocalServer.Answer.Standby standby) {
        return standby.timeline() > timeline
                || standby.replayedLsn().compareTo(damagedLsn) > 0
                        && standby.position().compareTo(receivedLsn) >= 0;
    }

    /** For messages. */
    public String described() {
        return "its WAL is damaged at "
                + damagedLsn
                + " ("
                + problem
                + "), so it can't replay the commits up to "
                + receivedLsn;
    }
}
