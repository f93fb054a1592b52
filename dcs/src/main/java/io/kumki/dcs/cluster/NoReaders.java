package io.kumki.dcs.cluster;

import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** Why a standby gets no readers. */
public enum NoReaders {
    /** It has replayed WAL that the cluster lacks, so it may show rows that don't exist. */
    DIVERGED,
    /** It was a primary and may have a successor, whose WAL hasn't been compared with its own. */
    UNCOMPARED,
    /** PostgreSQL has found damaged pages in its data. */
    DAMAGED,
    /** It lacks WAL that the leader had a minute ago. */
    BEHIND;

    /** The field's name in the member key and in the status document. */
    public static final String FIELD = "no_readers";

    /** The value of {@link #FIELD}. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Empty for an unknown text. */
    public static Optional<NoReaders> parse(String text) {
        return Stream.of(values()).filter(cause -> cause.text().equals(text)).findFirst();
    }
}
