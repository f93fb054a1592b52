package io.kumki.dcs.cluster;

/** The state of the leader key, as last read by this member. */
public sealed interface Leadership {

    /**
     * A member holds the leader key.
     *
     * @param holder the name in the key; it may have no member key of its own
     * @param createRevision etcd revision at which this term of leadership began; it changes with
     *     each new acquisition
     * @param modRevision the key's last revision
     * @param leaseId the etcd lease that the key is attached to; 0 if none
     */
    record Held(MemberName holder, long createRevision, long modRevision, long leaseId)
            implements Leadership {

        /** A leader that called this member in failsafe mode. etcd hasn't shown its key. */
        public static Held byFailsafeCall(MemberName holder) {
            return new Held(holder, 0, 0, 0);
        }

        /** Whether only a call in failsafe mode names the holder. */
        public boolean isByFailsafeCall() {
            return createRevision == 0;
        }
    }

    /**
     * The key has this member's name, but no agent on this machine has held its lease. Either its
     * agent has ended and the key will expire, or another node uses the same name.
     *
     * @param leaseId the lease
     */
    record Namesake(long leaseId) implements Leadership {}

    /** etcd answered, and there is no leader key. */
    record Vacant() implements Leadership {}

    /**
     * The last holder may still lead. Never the same as {@link Vacant}.
     *
     * @param why the cause, for the decision log: "etcd silent", or what invalidated the last view
     * @param storeSilent true if only etcd's silence hides the leader; false if leadership itself
     *     is in doubt
     */
    record Unknown(String why, boolean storeSilent) implements Leadership {}

    /** Whether {@code name} is confirmed to hold the leader key. */
    default boolean heldBy(MemberName name) {
        return this instanceof Held held && held.holder().equals(name);
    }
}
