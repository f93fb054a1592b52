package io.kumki.ha.model;

/** Why an operator's command isn't carried out. */
public sealed interface CommandRefusal {
    record ConditionsNotMet() implements CommandRefusal {}

    /** The server is coming up already; it isn't stopped amid its recovery. */
    record StillStarting() implements CommandRefusal {}

    record Busy(String what) implements CommandRefusal {}

    record NoLeader() implements CommandRefusal {}

    record IsLeader() implements CommandRefusal {}

    record NotPossible(String reason) implements CommandRefusal {}

    /** The reason in a decision. */
    default String describe() {
        return switch (this) {
            case ConditionsNotMet() -> "the conditions of the request aren't met";
            case StillStarting() -> "the server is still starting";
            case Busy(String what) -> what + " is in progress";
            case NoLeader() -> "the cluster has no leader";
            case IsLeader() -> "this member is the leader";
            case NotPossible(String reason) -> reason;
        };
    }
}
