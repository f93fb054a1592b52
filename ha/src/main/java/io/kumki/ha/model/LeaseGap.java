package io.kumki.ha.model;

import java.util.OptionalLong;

/**
 * This member couldn't reach etcd until after its lease ended, and still finds its leader key.
 * Usually etcd was down, and restarted the lease. But etcd may also have been restored from a
 * backup, while another member leads with a lease that etcd has lost. The keys look the same in
 * both cases, so the member asks the others before its server becomes a primary again.
 *
 * <p>A new agent can't know how long it was absent. It asks too, but doesn't wait for a member that
 * gives no answer.
 *
 * @param term the revision at which this member's leader key was created; 0 if it has none
 * @param leaseEndNanos the end of its lease when it last saw that key
 * @param doubtUntilNanos how long another member's lost lease may last; empty if there was no
 *     absence, or the server has been a primary since
 */
public record LeaseGap(long term, long leaseEndNanos, OptionalLong doubtUntilNanos) {

    public static final LeaseGap NONE = new LeaseGap(0, 0, OptionalLong.empty());
}
