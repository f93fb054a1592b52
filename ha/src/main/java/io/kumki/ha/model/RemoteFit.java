package io.kumki.ha.model;

import io.kumki.dcs.cluster.Lsn;

/** What it would mean for the local data if this cluster followed a remote. */
public sealed interface RemoteFit {

    /** Nothing is lost, as far as that can be known. */
    record Fits(String reason) implements RemoteFit {}

    /**
     * The remote lacks the end of the local WAL.
     *
     * @param from where the WAL diverges
     * @param bytes of WAL that would be discarded
     */
    record Loses(Lsn from, long bytes) implements RemoteFit {}

    /** The remote can't be followed. */
    record Impossible(String reason) implements RemoteFit {}

    /** The local server doesn't answer, so nothing can be compared, and nothing would stop. */
    record Unknown(String reason) implements RemoteFit {}
}
