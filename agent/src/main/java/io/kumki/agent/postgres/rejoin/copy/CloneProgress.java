package io.kumki.agent.postgres.rejoin.copy;

import java.util.OptionalLong;

/**
 * How far a clone has come.
 *
 * @param source where it comes from; {@code none} for a method without a source
 * @param bytes the current size of the data directory and its tablespaces
 * @param totalBytes the size of the source; empty if it is unknown
 * @param seconds since the method began
 */
public record CloneProgress(
        String method, String source, long bytes, OptionalLong totalBytes, long seconds) {}
