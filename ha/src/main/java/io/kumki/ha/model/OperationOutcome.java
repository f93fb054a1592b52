package io.kumki.ha.model;

/** How an operation ended. */
public sealed interface OperationOutcome {
    record Done(String detail) implements OperationOutcome {}

    record Failed(String reason) implements OperationOutcome {}

    record Cancelled() implements OperationOutcome {}

    /**
     * The operation couldn't begin, because its source is unreachable. Nothing was changed, so it
     * can be repeated.
     */
    record Postponed(String reason) implements OperationOutcome {}

    record StillStarting() implements OperationOutcome {}

    /** {@link Operation.Assess} only. */
    record Assessed(Divergence divergence) implements OperationOutcome {}

    /** {@link Operation.WeighCopy} only. */
    record Weighed(boolean copies, String reason) implements OperationOutcome {}

    default String text() {
        return switch (this) {
            case Done(String detail) -> detail.isEmpty() ? "done" : "done: " + detail;
            case Failed(String reason) -> "failed: " + reason;
            case Cancelled() -> "cancelled";
            case Postponed(String reason) -> "postponed: " + reason;
            case Weighed(boolean _, String reason) -> "done: " + reason;
            case StillStarting() -> "still starting";
            case Assessed(Divergence divergence) -> "done: " + divergence.text();
        };
    }
}
