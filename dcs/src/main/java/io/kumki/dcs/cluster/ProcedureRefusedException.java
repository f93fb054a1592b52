package io.kumki.dcs.cluster;

/** The cluster's state or an argument doesn't allow a request. The message has the remedy. */
public final class ProcedureRefusedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public ProcedureRefusedException(String reason) {
        super(reason, null, false, false);
    }

    static void refuseIf(boolean applies, String reason) {
        if (applies) {
            throw new ProcedureRefusedException(reason);
        }
    }
}
