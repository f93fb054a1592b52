package io.kumki.ha.model;

import io.kumki.dcs.cluster.Lsn;
import java.util.Optional;

/** A change to one replication slot. */
public sealed interface SlotChange {
    String name();

    /** A physical slot; WAL is reserved at once. */
    record Create(String name) implements SlotChange {}

    /** A logical slot, on a primary. */
    record CreateLogical(String name, String database, String plugin) implements SlotChange {}

    /** A physical slot without WAL, which keeps a consumer from creating its lost slot again. */
    record CreatePlaceholder(String name) implements SlotChange {}

    /** Only an inactive slot is dropped, of either kind. */
    record Drop(String name) implements SlotChange {}

    /**
     * Drops a standby's slot if the primary has a {@code failover} slot of that name. PostgreSQL
     * synchronises no slot until it is gone.
     */
    record DropIfBlocking(String name, Upstream primary) implements SlotChange {}

    /** A physical slot. */
    record Advance(String name, Lsn to) implements SlotChange {}

    /** A logical slot; takes as long as decoding takes. */
    record AdvanceLogical(String name, String database, Lsn to) implements SlotChange {}

    /**
     * Ask the primary whether a copied logical slot is safe to use after a promotion.
     *
     * @param primary empty while there is no leader; the last answer then remains valid
     * @param physical the slot there that holds back catalog rows on behalf of this server
     */
    record Verify(String name, Optional<Upstream> primary, String physical) implements SlotChange {}

    /**
     * A logical slot that isn't made again, since its consumer would miss changes without an error.
     *
     * @param confirmed what the consumer has
     * @param now where a new slot would begin
     */
    record Lost(String name, Lsn confirmed, Lsn now) implements SlotChange {}

    /** The slot stays as it is, but its problem is reported. */
    record Report(String name, String why) implements SlotChange {}

    /** The slot can't be created, and the reason is reported. */
    record Skip(String name, String why) implements SlotChange {}
}
