package io.kumki.restapi;

import io.kumki.dcs.cluster.Durations;
import io.kumki.dcs.cluster.LenientValues;
import io.kumki.dcs.cluster.MemberName;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The body of {@code POST /citus}: a worker group reports a change of its primary to the
 * coordinator.
 *
 * @param timeout how long queries to the group may be held back
 * @param cooldown how long running transactions may delay the change before they are terminated
 */
public record CitusEvent(
        Type type, int group, MemberName leader, Duration timeout, Duration cooldown) {

    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration DEFAULT_COOLDOWN = Duration.ofSeconds(10);

    /** No request may hold queries back for longer. */
    private static final Duration LONGEST = Duration.ofMinutes(10);

    public enum Type {
        BEFORE_DEMOTE,
        BEFORE_PROMOTE,
        AFTER_PROMOTE;

        public String wireName() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Empty unless the body has a known type, a worker group and a member's name. */
    public static Optional<CitusEvent> parse(Map<String, ? extends @Nullable Object> body) {
        long group = LenientValues.integer(body.get("group")).orElse(0);
        if (group < 1
                || group > Integer.MAX_VALUE
                || !(body.get("leader") instanceof String leader)
                || leader.isBlank()
                || leader.contains("/")) {
            return Optional.empty();
        }
        return Arrays.stream(Type.values())
                .filter(type -> type.wireName().equals(body.get("type")))
                .findFirst()
                .map(type ->
                        new CitusEvent(
                                type,
                                (int) group,
                                new MemberName(leader),
                                seconds(body.get("timeout"), DEFAULT_TIMEOUT),
                                seconds(body.get("cooldown"), DEFAULT_COOLDOWN)));
    }

    private static Duration seconds(@Nullable Object value, Duration standard) {
        Duration given = LenientValues.seconds(value).filter(Duration::isPositive).orElse(standard);
        return Durations.shorter(given, LONGEST);
    }

    /** The fields of the JSON body. */
    public Map<String, Object> fields() {
        Map<String, Object> body = new LinkedHashMap<>();
        body.put("type", type.wireName());
        body.put("group", group);
        body.put("leader", leader.value());
        body.put("timeout", timeout.toSeconds());
        body.put("cooldown", cooldown.toSeconds());
        return body;
    }
}
