package io.kumki.dcs;

/** The outcome of a write to the store. */
public sealed interface WriteOutcome {

    /**
     * Done.
     *
     * @param revision the store's revision of this write: the key's new modification revision
     */
    record Applied(long revision) implements WriteOutcome {}

    /**
     * Nothing was written, because the condition failed or the store refused the request.
     *
     * @param byEtcd whether the cause is one like etcd's quota or a missing permission, and not
     *     another writer
     */
    record Rejected(String reason, boolean byEtcd) implements WriteOutcome {

        /** The reason if the key's lease has expired. Refresh the lease, then repeat the write. */
        public static final String LEASE_NOT_FOUND = "lease not found";

        public Rejected(String reason) {
            this(reason, false);
        }
    }

    /**
     * No (usable) answer: it may have been written, now or a moment later. Read before acting on
     * it.
     */
    record Unknown(String reason) implements WriteOutcome {}

    default boolean applied() {
        return this instanceof Applied;
    }
}
