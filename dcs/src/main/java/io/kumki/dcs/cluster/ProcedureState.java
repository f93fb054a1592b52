package io.kumki.dcs.cluster;

import java.util.Optional;

/**
 * The key {@code procedure}.
 *
 * @param run the last request of any kind
 * @param upgrade the last major upgrade, which outlasts its run
 * @param modRevision the key's revision, 0 if there is no key
 */
public record ProcedureState(
        Optional<ProcedureRun> run, Optional<MajorUpgrade> upgrade, long modRevision) {
    public static final ProcedureState NONE =
            new ProcedureState(Optional.empty(), Optional.empty(), 0);

    /** The run that the agents are working on. */
    public Optional<ProcedureRun> active() {
        return run.filter(ProcedureRun::active);
    }

    public Optional<ProcedureRun> of(ProcedureKind kind) {
        return run.filter(last -> last.kind() == kind);
    }

    public ProcedureState with(ProcedureRun other) {
        return new ProcedureState(Optional.of(other), upgrade, modRevision);
    }

    public ProcedureState with(MajorUpgrade other) {
        return new ProcedureState(run, Optional.of(other), modRevision);
    }
}
