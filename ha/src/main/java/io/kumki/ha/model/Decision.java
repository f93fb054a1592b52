package io.kumki.ha.model;

import io.kumki.dcs.cluster.Member;
import java.time.Duration;
import java.util.List;

/**
 * The result of a turn.
 *
 * @param rule the rule's stable name: in logs, metrics, {@code GET /decisions}, tests
 * @param reason the facts that led to it, for messages
 * @param actions to be performed in order, up to the first that fails
 * @param memory what is kept for later turns
 * @param next when the next turn is due
 * @param severity how much attention it needs
 */
public record Decision(
        String rule,
        String reason,
        List<Action> actions,
        Memory memory,
        Next next,
        Severity severity) {

    public Decision {
        actions = List.copyOf(actions);
    }

    /** A routine decision. */
    public Decision(String rule, String reason, List<Action> actions, Memory memory, Next next) {
        this(rule, reason, actions, memory, next, Severity.ROUTINE);
    }

    /** How much attention a decision needs. It determines the log level. */
    public enum Severity {
        ROUTINE,
        /** The cluster continues, but an operator should check something. */
        WARNING,
        /** The situation doesn't end until an operator acts. */
        NEEDS_OPERATOR
    }

    /** When to turn again; any event may come earlier. */
    public sealed interface Next {
        /** The next turn begins after {@code loop_wait}. */
        record LoopWait() implements Next {}

        /** At once, because the actions changed the facts. */
        record AtOnce() implements Next {}

        record After(Duration delay) implements Next {}
    }

    public static Decision of(String rule, String reason, Memory memory, Action... actions) {
        return new Decision(rule, reason, List.of(actions), memory, new Next.LoopWait());
    }

    public Decision atOnce() {
        return new Decision(rule, reason, actions, memory, new Next.AtOnce(), severity);
    }

    public Decision after(Duration delay) {
        return new Decision(rule, reason, actions, memory, new Next.After(delay), severity);
    }

    public Decision asWarning() {
        return new Decision(rule, reason, actions, memory, next, Severity.WARNING);
    }

    public Decision needingOperator() {
        return new Decision(rule, reason, actions, memory, next, Severity.NEEDS_OPERATOR);
    }

    /** The member list to be asked before this can be decided; empty for a final decision. */
    public List<Member> questions() {
        return actions.size() == 1 && actions.getFirst() instanceof Action.AskMembers(var members)
                ? members
                : List.of();
    }
}
