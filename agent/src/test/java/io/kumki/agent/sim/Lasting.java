package io.kumki.agent.sim;

import java.util.EnumSet;
import java.util.Set;

/** A fault that never heals. */
enum Lasting {
    /** The machine is gone with all that is on it. */
    MACHINE_LOST,
    /** The server runs as a standby, and each promotion of it fails. */
    PROMOTIONS_FAIL,
    /** The disk doesn't answer: the server runs and does nothing, and can't be started again. */
    SERVER_HANGS;

    /** The faults that lead to one. */
    static final Set<SimFaults.Kind> KINDS =
            EnumSet.of(
                    SimFaults.Kind.MACHINE_LOST,
                    SimFaults.Kind.PROMOTIONS_FAIL,
                    SimFaults.Kind.SERVER_HANGS);
}
