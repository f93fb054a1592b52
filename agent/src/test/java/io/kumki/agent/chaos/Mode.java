package io.kumki.agent.chaos;

/** How the cluster replicates. */
enum Mode {
    /** The file names only what has no default, and a short lease. */
    DEFAULT(""),
    ASYNC("synchronous_mode: false"),
    SYNC("synchronous_mode: on"),
    STRICT("synchronous_mode: on\nsynchronous_mode_strict: true"),
    QUORUM("synchronous_mode: quorum"),
    FAILSAFE("synchronous_mode: on\nfailsafe_mode: true"),
    FAST("synchronous_mode: on\nfast_failover: true"),
    FAST_QUORUM("synchronous_mode: quorum\nfast_failover: true");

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
        return this == QUORUM || this == FAST_QUORUM;
    }

    Mode withoutFastFailover() {
        if (!isFast()) {
            return this;
        }
        return isQuorum() ? QUORUM : SYNC;
    }

    boolean isFast() {
        return this == FAST || this == FAST_QUORUM;
    }
}
