package io.kumki.ha.model;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What has become of the local server since this agent started.
 *
 * @param bootstrap the progress of this member's bootstrap
 * @param wasPrimary whether the server, when it last answered, was a primary
 * @param begunNanos first turn of this agent: what it promised before isn't remembered
 * @param firstRevision etcd's revision at this agent's first read; 0 before that
 * @param leaderReachedEtcd whether a leader has renewed its lease since that read
 * @param failedWork the last operation on the server, if it failed
 */
@RecordBuilder
public record LifecycleMemory(
        BootstrapStage bootstrap,
        boolean wasPrimary,
        OptionalLong begunNanos,
        long firstRevision,
        boolean leaderReachedEtcd,
        Optional<FailedWork> failedWork)
        implements LifecycleMemoryBuilder.With {

    static final LifecycleMemory FRESH =
            new LifecycleMemory(
                    new BootstrapStage.None(),
                    false,
                    OptionalLong.empty(),
                    0,
                    false,
                    Optional.empty());

    /** The last operation on the server, if it failed. */
    public enum FailedWork {
        RESTART,
        STOP
    }

    /** The progress of this member's bootstrap. */
    public sealed interface BootstrapStage {
        record None() implements BootstrapStage {}

        /** The right to bootstrap is won; the work isn't begun or is running. */
        record Won() implements BootstrapStage {}

        /** The server runs as a primary; users are due. */
        record Created() implements BootstrapStage {}

        /** All is done but taking leadership. */
        record Ready() implements BootstrapStage {}

        record Failed(String reason) implements BootstrapStage {}

        /** The remains are set aside; the right to bootstrap is to be given back. */
        record Discarded(String reason) implements BootstrapStage {}
    }
}
