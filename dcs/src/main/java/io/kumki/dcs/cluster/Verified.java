package io.kumki.dcs.cluster;

import java.time.Instant;

/**
 * The last test restore that passed or failed. etcd keeps it, so that a failure outlasts the member
 * that found it.
 *
 * @param modRevision of the key as it was read, 0 if it is absent
 */
public record Verified(Instant ended, boolean passed, long modRevision) {}
