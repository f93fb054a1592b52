package io.kumki.ha.model;

import java.util.OptionalLong;

/**
 * A synchronous standby notifies the leader before it stops. Otherwise commits would wait until it
 * returns or times out.
 *
 * @param sinceNanos when it first notified the leader
 * @param freeNanos when the sync key stopped naming it; empty while it does
 */
public record SyncLeave(long sinceNanos, OptionalLong freeNanos) {}
