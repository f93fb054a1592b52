package io.kumki.agent.lease;

import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects another agent with this member's name. The later one must stop, so that starting a copy
 * doesn't end the original. The signs are:
 *
 * <ol>
 *   <li>Another agent writes the leader key under this name.
 *   <li>The leader key already named this member, and its unknown lease doesn't end.
 *   <li>The member key that this agent replaced keeps coming back.
 *   <li>A later agent keeps writing the member key.
 * </ol>
 *
 * <p>The member key never ends the agent that holds the leader key. A key that reappears once may
 * come from a restored etcd.
 */
public final class NameWatch {

    private static final Logger LOG = LoggerFactory.getLogger(NameWatch.class);

    /** A new etcd leader restarts all leases, so an abandoned one may last for two ttls. */
    private static final int LEASE_LENGTHS = 2;

    private static final int RETURNS = 2;

    private static final int REWRITES = 5;

    private final MemberName me;
    private final LeaseKeeper lease;
    private long begunAt = Long.MAX_VALUE;
    private long begunNanos;
    private long lastRevision;
    private OptionalLong replaced = OptionalLong.empty();
    private boolean published;
    private int returned;
    private int rewritten;
    private OptionalLong foreignSinceNanos = OptionalLong.empty();
    private Optional<String> other = Optional.empty();

    public NameWatch(MemberName me, LeaseKeeper lease) {
        this.me = me;
        this.lease = lease;
    }

    /** Why there must be another agent of this name; stays once it is known. */
    public Optional<String> other() {
        return other;
    }

    /** This agent has written its member key. */
    public void published() {
        published = true;
    }

    /** Whether the key was there before this agent. */
    public boolean inherited(Leadership.Held held) {
        return held.modRevision() <= begunAt;
    }

    /** A view as the store gave it. */
    public void saw(ClusterView view, long nowNanos, Duration ttl) {
        if (view.revision() < lastRevision || begunAt == Long.MAX_VALUE) {
            begin(view);
            begunNanos = nowNanos;
        }
        lastRevision = view.revision();
        if (other.isEmpty()) {
            boolean justBegun = nowNanos - begunNanos < ttl.toNanos();
            other = leaderKey(view, nowNanos, ttl).or(() -> memberKey(view, justBegun));
        }
    }

    /** etcd restarts all leases after an outage, so their age proves no renewal. */
    public void etcdFellSilent() {
        foreignSinceNanos = OptionalLong.empty();
    }

    private void begin(ClusterView view) {
        begunAt = view.revision();
        replaced = foreign(view);
        published = false;
    }

    private Optional<String> leaderKey(ClusterView view, long nowNanos, Duration ttl) {
        boolean ours =
                !(view.leadership() instanceof Leadership.Held held)
                        || !held.holder().equals(me)
                        || lease.had(held.leaseId());
        if (ours) {
            foreignSinceNanos = OptionalLong.empty();
            return Optional.empty();
        }
        if (!inherited((Leadership.Held) view.leadership())) {
            return Optional.of("it took the leader key");
        }
        if (foreignSinceNanos.isEmpty()) {
            foreignSinceNanos = OptionalLong.of(nowNanos);
        }
        Duration since = Duration.ofNanos(nowNanos - foreignSinceNanos.getAsLong());
        return since.compareTo(ttl.multipliedBy(LEASE_LENGTHS)) > 0
                ? Optional.of(
                        "it holds the leader key and has renewed it for "
                                + since.toSeconds()
                                + " s")
                : Optional.empty();
    }

    private Optional<String> memberKey(ClusterView view, boolean justBegun) {
        OptionalLong writer = foreign(view);
        if (!published || writer.isEmpty()) {
            return Optional.empty();
        }
        published = false; // until this agent has written it again
        if (writer.equals(replaced)) {
            returned++;
        } else {
            rewritten++;
            boolean mayBeLate = justBegun && rewritten == 1;
            (mayBeLate ? LOG.atWarn() : LOG.atError())
                    .addKeyValue("member", me)
                    .addKeyValue(
                            "remedy",
                            "give the node that was started last another name, or stop it")
                    .log(
                            "another agent writes the key of this member: two nodes have the same name"
                                    + (mayBeLate
                                            ? ", unless this was a late write of the previous agent"
                                            : ""));
        }
        // a copy that its service manager restarts again and again must not end the primary
        boolean leads =
                view.leadership() instanceof Leadership.Held held
                        && held.holder().equals(me)
                        && lease.had(held.leaseId());
        return !leads && (returned >= RETURNS || rewritten >= REWRITES)
                ? Optional.of("it keeps writing the key of this member")
                : Optional.empty();
    }

    /** The lease of the member key, if no agent of this machine has had it. */
    private OptionalLong foreign(ClusterView view) {
        Member stored = view.members().get(me);
        return stored == null || lease.had(stored.leaseId())
                ? OptionalLong.empty()
                : OptionalLong.of(stored.leaseId());
    }
}
