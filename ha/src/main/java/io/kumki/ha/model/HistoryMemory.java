package io.kumki.ha.model;

import io.kumki.dcs.cluster.Lineage;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Optional;

/**
 * Whose data this is, and whether etcd can be trusted.
 *
 * @param storeTrust whether etcd was rolled back
 * @param timelines which timelines belong to the cluster
 * @param lineage which member wrote the local WAL, as far as this agent saw
 * @param received the lineage of the running standby, if another member wrote its WAL. It stays
 *     after a promotion
 * @param remoteSeen how often this standby leader was seen streaming from the remote
 */
@RecordBuilder
public record HistoryMemory(
        StoreTrust storeTrust,
        Timelines timelines,
        Optional<Lineage> lineage,
        Optional<Lineage> received,
        Optional<RemoteSeen> remoteSeen)
        implements HistoryMemoryBuilder.With {

    static final HistoryMemory FRESH =
            new HistoryMemory(
                    StoreTrust.FRESH,
                    Timelines.UNKNOWN,
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty());
}
