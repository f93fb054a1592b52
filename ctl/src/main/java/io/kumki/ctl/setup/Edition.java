package io.kumki.ctl.setup;

import io.kumki.ctl.console.CtlException;

/**
 * The defaults with which a cluster was created. A machine that is added later gets the same ones,
 * so that it matches the others.
 */
public enum Edition {
    /** Each machine's file has the access rules. {@code cluster.yml} names no edition. */
    FIRST,
    /**
     * The dynamic configuration has the access rules. Servers are tuned and have log files, and
     * backups are verified.
     */
    SECOND;

    static Edition of(int number) {
        if (number < 1 || number > values().length) {
            throw new CtlException(
                    "edition is %d, but must be 1 to %d. Use the value that kumkictl init wrote, or a newer Kumki"
                            .formatted(number, values().length));
        }
        return values()[number - 1];
    }
}
