package io.kumki.agent.chaos;

/** How the cluster replicates and fails over. */
enum Mode {
    /** What Kumki does without any option. Its files then leave this line out. */
    DEFAULT("synchronous_mode: on"),
    ASYNC("synchronous_mode: false"),
    STRICT("synchronous_mode: on\nsynchronous_mode_strict: true"),
    QUORUM("synchronous_mode: quorum"),
    /** Only the lease in etcd decides. */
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
}
