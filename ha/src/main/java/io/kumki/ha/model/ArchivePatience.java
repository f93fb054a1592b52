package io.kumki.ha.model;

/** How long a failover waits for an archive that doesn't answer. */
public enum ArchivePatience {
    /** The archive may have WAL or a timeline that the elected standby needs. */
    FULL,
    /** Only a little longer than the archive usually takes. */
    BRIEF
}
