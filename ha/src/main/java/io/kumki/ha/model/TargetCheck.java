package io.kumki.ha.model;

/** Whether a standby's recovery settings are those that {@code Following.target} asks for. */
public enum TargetCheck {
    FOLLOWS,
    DIFFERS,
    /** An operation runs, the target has just changed, or the settings couldn't be read. */
    UNCHECKED
}
