package io.kumki.dcs.cluster;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What the leader publishes about its WAL.
 *
 * @param leaderLsn the leader's last position; empty if never written
 * @param slots slot name to position as the leader sees it, with the leader's own slot name at its
 *     current position
 * @param retainSlots physical slots of members that must be kept although the member may be gone
 * @param lostSlots logical slots that the leader can't serve, with their consumers' confirmed
 *     positions. A new slot would start later, and its consumer would silently miss changes
 * @param remote the remote server ({@code HOST:PORT}) that this standby cluster has streamed from,
 *     and whose WAL it therefore shares
 * @param writer the primary whose positions these are; empty if a standby leader or Patroni wrote
 *     them
 * @param currentSite the site of the leader that wrote this
 * @param unlistedSlots the primary's logical slots that the configuration doesn't list. Their
 *     positions are in {@code slots}
 */
@RecordBuilder
public record ClusterStatus(
        Optional<Lsn> leaderLsn,
        SortedMap<String, Lsn> slots,
        List<String> retainSlots,
        SortedMap<String, Lsn> lostSlots,
        Optional<String> remote,
        Optional<Writer> writer,
        Optional<Site> currentSite,
        SortedMap<String, LogicalSlot> unlistedSlots)
        implements ClusterStatusBuilder.With {

    /**
     * A member with its data. The data of a later cluster has another system identifier.
     *
     * @param shutdownLsn its shutdown checkpoint, if its agent ended cleanly. The next leader
     *     removes it before its server takes writes
     */
    public record Writer(
            MemberName name, String systemIdentifier, int timeline, Optional<Lsn> shutdownLsn) {
        /** A primary that runs. */
        public Writer(MemberName name, String systemIdentifier, int timeline) {
            this(name, systemIdentifier, timeline, Optional.empty());
        }

        public Writer withoutShutdown() {
            return new Writer(name, systemIdentifier, timeline);
        }
    }

    /** What a logical slot decodes, and with which output plugin. */
    public record LogicalSlot(String database, String plugin) {}

    /** For an ordinary cluster without lost slots. */
    public ClusterStatus(
            Optional<Lsn> leaderLsn, SortedMap<String, Lsn> slots, List<String> retainSlots) {
        this(
                leaderLsn,
                slots,
                retainSlots,
                new TreeMap<>(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                new TreeMap<>());
    }

    public static final ClusterStatus NONE =
            new ClusterStatus(Optional.empty(), new TreeMap<>(), List.of());

    public ClusterStatus {
        slots = Collections.unmodifiableSortedMap(new TreeMap<>(slots));
        retainSlots = List.copyOf(retainSlots);
        lostSlots = Collections.unmodifiableSortedMap(new TreeMap<>(lostSlots));
        unlistedSlots = Collections.unmodifiableSortedMap(new TreeMap<>(unlistedSlots));
    }

    /** Returns a copy with the position of this leader. Another member's name is dropped. */
    public ClusterStatus withLeaderLsn(MemberName leader, Lsn lsn) {
        return withLeaderLsn(Optional.of(lsn)).withWriter(writerIf(leader));
    }

    /** The writer, if it is this member. */
    public Optional<Writer> writerIf(MemberName member) {
        return writer.filter(known -> known.name().equals(member));
    }
}
