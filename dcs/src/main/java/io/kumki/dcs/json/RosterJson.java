package io.kumki.dcs.json;

import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Roster;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The key {@code why/roster}, such as <code>{"pg-1":{},"pg-2":{"left":1798507200}}</code>. Patroni
 * ignores it.
 */
public final class RosterJson {

    private RosterJson() {}

    public static String write(Roster roster) {
        Map<String, Object> members = new LinkedHashMap<>();
        roster.members()
                .forEach((name, left) ->
                        members.put(
                                name.value(),
                                left.map(time -> Map.of("left", time.getEpochSecond()))
                                        .orElse(Map.of())));
        return JsonText.write(members);
    }

    /** A damaged value counts as empty, so the leader replaces it. */
    public static Parsed<Roster> read(String text, long modRevision) {
        SortedMap<MemberName, Optional<Instant>> members = new TreeMap<>();
        Roster empty = new Roster(members, modRevision);
        try {
            if (!(JsonText.parse(text) instanceof Map<?, ?> object)) {
                return Parsed.poor(empty, "not a JSON object: " + Fields.quoted(text));
            }
            object.forEach((name, value) ->
                    members.put(
                            new MemberName(String.valueOf(name)),
                            value instanceof Map<?, ?> fields
                                            && fields.get("left") instanceof Number seconds
                                    ? Optional.of(Instant.ofEpochSecond(seconds.longValue()))
                                    : Optional.empty()));
            return new Parsed<>(new Roster(members, modRevision), List.of());
        } catch (IllegalArgumentException | DateTimeException e) {
            return Parsed.poor(empty, String.valueOf(e.getMessage()));
        }
    }
}
