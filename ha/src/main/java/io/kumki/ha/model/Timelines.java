package io.kumki.ha.model;

/**
 * Which timelines belong to the cluster: those that one of its leaders began. A standby may replay
 * another one from the archive, where a test restore with this cluster's settings wrote it.
 *
 * <p>The leader key names a leader before it begins a timeline. Its member key and the key {@code
 * history} publish the number afterwards. So a timeline newer than all published ones is foreign,
 * unless the last leader was lost before it published its own.
 *
 * @param newest the newest timeline that a leader of this cluster had; 0 if unknown. It never
 *     decreases, so an etcd that was restored from a backup takes nothing back
 * @param ownBelonged whether this agent has seen the local server on a timeline of the cluster
 * @param term the revision at which the last leader key of another member was created; 0 for none
 * @param told whether a leader has published its timeline since, or has reported that it began none
 * @param stray a newer timeline that the local standby had before this agent saw a leader that
 *     could begin it, or while the last leader answered from an earlier one; 0 for none. It isn't
 *     attributed to a later leader
 * @param exposed whether this agent has seen a way by which the archive's WAL reaches the local
 *     standby. Removing that way doesn't undo what was replayed
 */
public record Timelines(
        int newest, boolean ownBelonged, long term, boolean told, int stray, boolean exposed) {

    static final Timelines UNKNOWN = new Timelines(0, false, 0, true, 0, false);

    /**
     * Whether it is certain that no leader of this cluster began a timeline. This agent must have
     * seen the server on the cluster's timelines, and the last leader must have published its own.
     */
    public boolean begunByNoLeader(int timeline) {
        return ownBelonged && told && timeline > newest;
    }

    /** With a timeline that a leader of this cluster began. */
    public Timelines including(int timeline) {
        return new Timelines(Math.max(newest, timeline), ownBelonged, term, told, stray, exposed);
    }
}
