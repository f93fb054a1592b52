package io.kumki.dcs.json;

import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * How large the user's own tags of a member may be. Each agent keeps those of all members in
 * memory.
 */
public final class TagSize {
    private static final int MAX_TAGS = 100;
    private static final int MAX_CHARACTERS = 4096;

    /** These tags steer the cluster, so they don't count and are never dropped. */
    public static final Set<String> BUILT_IN =
            Set.of(
                    "nofailover",
                    "failover_priority",
                    "nosync",
                    "sync_priority",
                    "noloadbalance",
                    "clonefrom",
                    "replicatefrom",
                    "nostream");

    private TagSize() {}

    /** Describes the exceeded limit; empty if the tags fit. */
    public static Optional<String> problem(Map<?, ?> tags) {
        if (ConfigSize.depth(tags) > ConfigSize.MAX_DEPTH) {
            return Optional.of("a tag " + ConfigSize.tooDeep(ConfigSize.MAX_DEPTH));
        }
        int count = 0;
        long characters = 0;
        for (Map.Entry<?, ?> tag : tags.entrySet()) {
            String name = String.valueOf(tag.getKey());
            if (!BUILT_IN.contains(name)) {
                count++;
                characters += name.length() + String.valueOf(tag.getValue()).length();
            }
        }
        return count <= MAX_TAGS && characters <= MAX_CHARACTERS
                ? Optional.empty()
                : Optional.of(
                        "a member may have %d custom tags with %d characters in all, not %d with %d"
                                .formatted(MAX_TAGS, MAX_CHARACTERS, count, characters));
    }
}
