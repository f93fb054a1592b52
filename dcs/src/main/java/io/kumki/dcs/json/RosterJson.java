package io.kumki.dcs.json;

import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Roster;
import io.kumki.dcs.cluster.Site;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The key {@code why/roster}, such as <code>{"pg-1":{},"pg-2":{"left":1798507200}}</code>. A member
 * with a site also has {@code site} and {@code hosts}. Patroni ignores the key.
 */
public final class RosterJson {

    private RosterJson() {}

    public static String write(Roster roster) {
        Map<String, Object> members = new LinkedHashMap<>();
        roster.members()
                .forEach((name, left) -> {
                    Map<String, Object> fields = new LinkedHashMap<>();
                    left.ifPresent(time -> fields.put("left", time.getEpochSecond()));
                    Roster.Place place = roster.places().get(name);
                    if (place != null) {
                        fields.put("site", place.site().value());
                        fields.put("hosts", place.hosts());
                    }
                    members.put(name.value(), fields);
                });
        return JsonText.write(members);
    }

    /** A damaged value counts as empty, so the leader replaces it. */
    public static Parsed<Roster> read(String text, long modRevision) {
        SortedMap<MemberName, Optional<Instant>> members = new TreeMap<>();
        Roster empty = new Roster(members, modRevision);
        try {
            if (!(JsonText.parse(text) instanceof Map<?, ?> object)) {
                return Parsed.poor(empty, "not a JSON object: " + JsonFields.quoted(text));
            }
            object.forEach((name, value) ->
                    members.put(
                            new MemberName(String.valueOf(name)),
                            value instanceof Map<?, ?> fields
                                            && fields.get("left") instanceof Number seconds
                                    ? Optional.of(Instant.ofEpochSecond(seconds.longValue()))
                                    : Optional.empty()));
            SortedMap<MemberName, Roster.Place> places = new TreeMap<>();
            object.forEach((name, value) ->
                    place(value)
                            .ifPresent(place ->
                                    places.put(new MemberName(String.valueOf(name)), place)));
            return new Parsed<>(new Roster(members, places, modRevision), List.of());
        } catch (IllegalArgumentException | DateTimeException e) {
            return Parsed.poor(empty, String.valueOf(e.getMessage()));
        }
    }

    private static Optional<Roster.Place> place(@Nullable Object value) {
        return value instanceof Map<?, ?> fields
                        && fields.get("site") instanceof String name
                        && fields.get("hosts") instanceof List<?> hosts
                ? Site.parse(name)
                        .map(site ->
                                new Roster.Place(
                                        site, hosts.stream().map(String::valueOf).toList()))
                : Optional.empty();
    }
}
