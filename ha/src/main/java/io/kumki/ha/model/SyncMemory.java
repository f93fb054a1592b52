package io.kumki.ha.model;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The progress of changes to synchronous replication.
 *
 * @param progress the leader's progress with synchronous replication
 * @param leave the progress of leaving the synchronous standbys before a planned stop
 */
@RecordBuilder
public record SyncMemory(Sync progress, Optional<SyncLeave> leave)
        implements SyncMemoryBuilder.With {

    static final SyncMemory FRESH = new SyncMemory(Sync.NOTHING, Optional.empty());

    /**
     * @param proof what is shown of the demand in force
     * @param namesAreTheUsers {@code synchronous_standby_names} was given back to the user
     * @param silence the standbys that confirm nothing
     * @param unanswered the revision of the sync key on which a write may still succeed
     */
    public record Sync(
            Optional<SyncProof> proof,
            boolean namesAreTheUsers,
            SyncSilence silence,
            OptionalLong unanswered) {
        static final Sync NOTHING =
                new Sync(Optional.empty(), false, SyncSilence.NOTHING, OptionalLong.empty());
    }

    /** Setting {@code synchronous_standby_names} failed: nothing is known of it. */
    public SyncMemory withSyncNamesUnknown() {
        return withProgress(
                new Sync(Optional.empty(), false, progress.silence(), progress.unanswered()));
    }

    /** A write of the sync key at this revision had no answer: it may be on its way. */
    public SyncMemory withSyncUnanswered(long revision) {
        return withProgress(
                new Sync(
                        progress.proof(),
                        progress.namesAreTheUsers(),
                        progress.silence(),
                        OptionalLong.of(revision)));
    }
}
