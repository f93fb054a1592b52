package io.kumki.agent.config;

/** A role's {@code password} and {@code next_password}, and which of them the servers have. */
public record PasswordPair(String old, String next, InForce inForce) {
    /** What this agent last found. */
    public enum InForce {
        UNKNOWN,
        OLD,
        NEXT
    }

    @Override
    public String toString() {
        return "PasswordPair[inForce=" + inForce + "]";
    }
}
