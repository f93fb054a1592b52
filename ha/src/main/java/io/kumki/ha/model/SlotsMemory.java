package io.kumki.ha.model;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Collections;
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
 */
@RecordBuilder
public record SlotsMemory(
        SortedMap<String, Long> seenNanos,
        SlotUse use,
        OptionalLong copyAgainNanos,
        SortedMap<String, PermanentSlot.Logical> matched)
        implements SlotsMemoryBuilder.With {

    static final SlotsMemory FRESH =
            new SlotsMemory(
                    new TreeMap<>(), SlotUse.NOTHING, OptionalLong.empty(), new TreeMap<>());

    public SlotsMemory {
        matched = Collections.unmodifiableSortedMap(new TreeMap<>(matched));
        seenNanos = Collections.unmodifiableSortedMap(new TreeMap<>(seenNanos));
    }
}
