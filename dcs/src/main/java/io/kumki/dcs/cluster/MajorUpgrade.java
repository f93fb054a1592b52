package io.kumki.dcs.cluster;

import java.util.Optional;

/**
 * A major upgrade that has passed its point of no return (ADR 21).
 *
 * @param reserve the standby that keeps the old version until the confirmation
 * @param walKeptUntil once the WAL passes this position, the reserve's slots are dropped. A
 *     forgotten confirmation must not fill the primary's disk
 */
public record MajorUpgrade(
        int from,
        int to,
        String oldIdentifier,
        String newIdentifier,
        Optional<MemberName> reserve,
        Lsn walKeptUntil,
        Stage stage) {
    /** What the operator has decided. */
    public enum Stage {
        UNCONFIRMED,
        CONFIRMED,
        UNDONE
    }

    /** The system identifier of the cluster's data. */
    public String currentIdentifier() {
        return stage == Stage.UNDONE ? oldIdentifier : newIdentifier;
    }

    /** The system identifier of the data that must not run any more. */
    public String replacedIdentifier() {
        return stage == Stage.UNDONE ? newIdentifier : oldIdentifier;
    }

    public boolean unconfirmed() {
        return stage == Stage.UNCONFIRMED;
    }

    /** The reserve, while it stays stopped. */
    public Optional<MemberName> waitingReserve() {
        return reserve.filter(_ -> unconfirmed());
    }

    /** Whether the members still keep all WAL since the upgrade. */
    public boolean walIsKept(ClusterStatus status) {
        return status.leaderLsn().orElse(Lsn.ZERO).compareTo(walKeptUntil) <= 0;
    }

    public MajorUpgrade at(Stage next) {
        return new MajorUpgrade(
                from, to, oldIdentifier, newIdentifier, reserve, walKeptUntil, next);
    }

    /** What an unconfirmed upgrade asks of the operator. */
    public String reminder() {
        return "The upgrade to PostgreSQL "
                + to
                + " isn't confirmed, so no backup expires"
                + reserve.map(name -> ", and " + name + " stays stopped on " + from).orElse("")
                + ". Run kumkictl upgrade --confirm"
                + (reserve.isPresent() ? ", or --undo" : "");
    }
}
