package io.kumki.agent.config.merge;

/** A value of the configuration that was replaced or ignored. */
public sealed interface ConfigWarning {

    /** One sentence for the operator. */
    String text();

    /** About a server parameter. The member also publishes these. */
    record Parameter(String text) implements ConfigWarning {}

    /** About the rules of {@code pg_hba}. The member also publishes these. */
    record Access(String text) implements ConfigWarning {}

    /** About anything else. */
    record General(String text) implements ConfigWarning {}
}
