package io.kumki.dcs.json;

import io.kumki.dcs.cluster.LeaderChanges;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The keys {@code why/changes} and {@code why/resignation}. Patroni ignores them. */
public final class LeaderChangesJson {

    private LeaderChangesJson() {}

    public static String write(List<LeaderChanges.Entry> entries) {
        return JsonText.write(entries.stream().map(LeaderChangesJson::tree).toList());
    }

    public static String write(LeaderChanges.Resignation resignation) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("member", resignation.member().value());
        fields.put("term", resignation.term());
        fields.put("reason", resignation.reason());
        resignation.lastLsn().ifPresent(lsn -> fields.put("last_lsn", lsn.bytes()));
        putPhases(fields, resignation.phases());
        resignation
                .switchoverAt()
                .ifPresent(time -> fields.put("switchover_ms", time.toEpochMilli()));
        return JsonText.write(fields);
    }

    /** Leaves out the entries that can't be read. */
    public static Parsed<List<LeaderChanges.Entry>> readEntries(String text) {
        List<String> problems = new ArrayList<>();
        List<LeaderChanges.Entry> entries = new ArrayList<>();
        if (!(parse(text, problems) instanceof List<?> items)) {
            return Parsed.poor(entries, "not a JSON array: " + JsonFields.quoted(text));
        }
        items.forEach(item -> entry(fields(item, problems), phases(item)).ifPresent(entries::add));
        return new Parsed<>(entries, problems);
    }

    public static Parsed<Optional<LeaderChanges.Resignation>> readResignation(String text) {
        List<String> problems = new ArrayList<>();
        Object item = parse(text, problems);
        JsonFields fields = fields(item, problems);
        return new Parsed<>(
                fields.memberName("member")
                        .map(member ->
                                new LeaderChanges.Resignation(
                                        member,
                                        fields.integer("term").orElse(0),
                                        fields.text("reason").orElse(""),
                                        fields.lsn("last_lsn"),
                                        phases(item),
                                        fields.integer("switchover_ms").stream()
                                                .mapToObj(Instant::ofEpochMilli)
                                                .findFirst())),
                problems);
    }

    private static Map<String, Object> tree(LeaderChanges.Entry entry) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("time", entry.time().toString());
        fields.put("timeline", entry.timeline());
        entry.from().ifPresent(from -> fields.put("from", from.value()));
        fields.put("to", entry.to().value());
        fields.put("reason", entry.reason());
        entry.requestedBy().ifPresent(who -> fields.put("requested_by", who));
        fields.put("loss", entry.loss());
        putPhases(fields, entry.phases());
        return fields;
    }

    private static Optional<LeaderChanges.Entry> entry(
            JsonFields fields, List<LeaderChanges.Phase> phases) {
        String time = fields.text("time").orElse("");
        try {
            Instant instant = Instant.parse(time);
            return fields.memberName("to")
                    .map(to ->
                            new LeaderChanges.Entry(
                                    instant,
                                    Math.clamp(
                                            fields.integer("timeline").orElse(0),
                                            0,
                                            Integer.MAX_VALUE),
                                    fields.memberName("from"),
                                    to,
                                    fields.text("reason").orElse(""),
                                    fields.text("requested_by"),
                                    fields.text("loss").orElse(""),
                                    phases));
        } catch (DateTimeParseException _) {
            return fields.wrong("time", "a time", time);
        }
    }

    private static void putPhases(Map<String, Object> fields, List<LeaderChanges.Phase> phases) {
        if (!phases.isEmpty()) {
            fields.put(
                    "phases_ms",
                    phases.stream()
                            .map(phase -> List.<Object>of(phase.name(), phase.millis()))
                            .toList());
        }
    }

    private static List<LeaderChanges.Phase> phases(@Nullable Object item) {
        List<LeaderChanges.Phase> phases = new ArrayList<>();
        if (item instanceof Map<?, ?> object && object.get("phases_ms") instanceof List<?> pairs) {
            for (Object each : pairs) {
                if (each instanceof List<?> pair
                        && pair.size() == 2
                        && pair.get(0) instanceof String name
                        && pair.get(1) instanceof Number millis) {
                    phases.add(new LeaderChanges.Phase(name, millis.longValue()));
                }
            }
        }
        return phases;
    }

    private static JsonFields fields(@Nullable Object item, List<String> problems) {
        return new JsonFields(item instanceof Map<?, ?> object ? object : Map.of(), problems);
    }

    private static @Nullable Object parse(String text, List<String> problems) {
        try {
            return JsonText.parse(text);
        } catch (IllegalArgumentException e) {
            problems.add(String.valueOf(e.getMessage()));
            return null;
        }
    }
}
