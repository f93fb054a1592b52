package io.kumki.dcs.cluster;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The dynamic configuration as stored: a JSON object as nested maps, lists and scalars, with every
 * unknown key kept.
 *
 * @param values nested {@code Map<String, Object>}, {@code List<Object>}, String, Number, Boolean;
 *     nulls possible
 * @param modRevision the key's revision; the same revision means the same content
 * @param tooLarge present if {@code values} only stand in for what is stored; never write them back
 */
public record DynamicConfig(
        Map<String, Object> values, long modRevision, Optional<TooLarge> tooLarge) {

    /**
     * A stored configuration that an agent can't hold.
     *
     * @param reason the exceeded limit
     * @param hasPrevious whether the values are those of an earlier configuration; else they are
     *     empty
     * @param paused whether the stored configuration turns maintenance mode on
     */
    public record TooLarge(String reason, boolean hasPrevious, boolean paused) {}

    public DynamicConfig(Map<String, Object> values, long modRevision) {
        this(values, modRevision, Optional.empty());
    }

    public DynamicConfig {
        values = Collections.unmodifiableMap(new LinkedHashMap<>(values));
    }

    /** Present if the stored configuration is too large and no earlier one can stand in for it. */
    public Optional<TooLarge> unusable() {
        return tooLarge.filter(stored -> !stored.hasPrevious());
    }
}
