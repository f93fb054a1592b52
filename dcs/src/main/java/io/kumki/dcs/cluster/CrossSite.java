package io.kumki.dcs.cluster;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The values of {@code synchronous_cross_site}: in which sites the synchronous standbys are. A
 * standby is local if it is in the leader's site, and remote if it is in another one.
 */
public enum CrossSite {
    /** Sites don't matter. */
    ANY,
    LOCAL_ONLY,
    REMOTE_ONLY,
    /** Other standbys fill a shortage. */
    PREFER_LOCAL,
    /** Other standbys fill a shortage. */
    PREFER_REMOTE,
    /** The sites take turns, and the leader's comes last. */
    BALANCED;

    /** As it is written in the configuration. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    public static List<String> words() {
        return Stream.of(values()).map(CrossSite::word).toList();
    }

    /** Case doesn't matter. */
    public static Optional<CrossSite> parse(String word) {
        return Stream.of(values()).filter(one -> one.word().equalsIgnoreCase(word)).findFirst();
    }

    /** Whether a standby may be synchronous at all. A leader without a site allows any. */
    public boolean allows(Optional<Site> leader, Optional<Site> standby) {
        return leader.isEmpty()
                || switch (this) {
                    case LOCAL_ONLY -> standby.equals(leader);
                    case REMOTE_ONLY -> standby.isPresent() && !standby.equals(leader);
                    case ANY, PREFER_LOCAL, PREFER_REMOTE, BALANCED -> true;
                };
    }

    /** Whether every commit waits for a remote standby while one is healthy. */
    public boolean confirmsRemotely() {
        return this == REMOTE_ONLY || this == PREFER_REMOTE || this == BALANCED;
    }
}
