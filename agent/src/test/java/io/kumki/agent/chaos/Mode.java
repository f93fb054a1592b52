package io.kumki.agent.chaos;

/** How the cluster replicates and fails over. */
enum Mode {
    /** The file names only what has no default. */
    DEFAULT(""),
    ASYNC("synchronous_mode: false"),
    STRICT("synchronous_mode: on\nsynchronous_mode_strict: true"),
    QUORUM("synchronous_mode: quorum"),
    /** Only the lease in etcd decides, as with Patroni's defaults. */
    LEASE("synchronous_mode: on\nfast_failover: false\nfailsafe_mode: false");

    /** Lines of the dynamic configuration. */
    final String settings;

    Mode(String settings) {
        this.settings = settings;
    }

    /** Whether a lost acknowledged row is a violation. */
    boolean keepsAll() {
        return this != ASYNC;
    }

    boolean isQuorum() {
        return this == QUORUM;
    }

    /** The mode in which Patroni replicates in the same way, because it has other defaults. */
    Mode forPatroni() {
        return this == DEFAULT ? LEASE : this;
    }
}
