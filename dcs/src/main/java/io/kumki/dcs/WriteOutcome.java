package io.kumki.dcs;

/** The outcome of a write to the store. */
public sealed interface WriteOutcome {

    /**
     * Done.
     *
     * @param revision the store's revision of this write: the key's new modification revision
     */
    record Applied(long revision) implements WriteOutcome {}

    /** Nothing was written, because the condition failed or the store refused the request. */
    record Rejected(String reason) implements WriteOutcome {

        /** The reason if the key's lease has expired. Refresh the lease, then repeat the write. */
        public static final String LEASE_NOT_FOUND = "lease not found";

        /** How the reason begins if etcd refused the request itself. The endpoint follows. */
        public static final String BY_ETCD = "etcd at ";

        /**
         * Whether the cause is one like etcd's quota or a missing permission, and not another
         * writer.
         */
        public boolean byEtcd() {
            return reason.startsWith(BY_ETCD);
        }

        public boolean leaseNotFound() {
            return reason.equals(LEASE_NOT_FOUND);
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
