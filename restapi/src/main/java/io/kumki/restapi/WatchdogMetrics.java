package io.kumki.restapi;

/**
 * The machine's watchdog.
 *
 * @param armed whether it is counting down and the agent keeps it alive
 * @param timeoutSeconds from a keep-alive to the reset; 0 while it isn't armed
 * @param failures failures to arm it or to keep it alive
 */
public record WatchdogMetrics(boolean armed, long timeoutSeconds, long failures) {}
