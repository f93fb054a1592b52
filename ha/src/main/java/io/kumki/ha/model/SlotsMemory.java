package io.kumki.ha.model;

import io.kumki.dcs.cluster.ClusterStatus;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Collections;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What a member remembers of replication slots.
 *
 * @param seenNanos slot name to when its member was last seen, on the leader
 * @param use which slots had an owner, and which are unused
 * @param copyAgainNanos until then no logical slots are copied again
 * @param matched the definition that each permanent logical slot last matched
 * @param published the unlisted logical slots that a leader has published
 */
@RecordBuilder
public record SlotsMemory(
        SortedMap<String, Long> seenNanos,
        SlotUse use,
        OptionalLong copyAgainNanos,
        SortedMap<String, PermanentSlot.Logical> matched,
        SortedMap<String, Published> published)
        implements SlotsMemoryBuilder.With {

    /**
     * @param sinceNanos when this member first saw the slot published
     * @param by the last primary that published it
     */
    public record Published(long sinceNanos, Optional<ClusterStatus.Writer> by) {}

    static final SlotsMemory FRESH =
            new SlotsMemory(
                    new TreeMap<>(),
                    SlotUse.NOTHING,
                    OptionalLong.empty(),
                    new TreeMap<>(),
                    new TreeMap<>());

    public SlotsMemory {
        published = Collections.unmodifiableSortedMap(new TreeMap<>(published));
        matched = Collections.unmodifiableSortedMap(new TreeMap<>(matched));
        seenNanos = Collections.unmodifiableSortedMap(new TreeMap<>(seenNanos));
    }
}
