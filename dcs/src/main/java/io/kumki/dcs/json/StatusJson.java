package io.kumki.dcs.json;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SlotNames;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The key {@code status}, and the older {@code optime/leader}. */
public final class StatusJson {

    private static final String SITE = "current_site";

    /** An extension that Patroni ignores. */
    private static final String LOST = "lost_slots";

    private static final String UNLISTED = "unlisted_slots";

    private static final String REMOTE = "standby_of";

    private static final String WRITER = "written_by";
    private static final String SHUTDOWN = "shutdown_checkpoint";

    private StatusJson() {}

    public static String write(ClusterStatus status) {
        return JsonText.write(tree(status));
    }

    /** The key as tree, to compare it with what is stored ({@link ConfigPatch#same}). */
    public static Map<String, @Nullable Object> tree(ClusterStatus status) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        status.leaderLsn().ifPresent(lsn -> fields.put("optime", lsn.bytes()));
        put(fields, "slots", status.slots());
        if (!status.retainSlots().isEmpty()) {
            fields.put("retain_slots", status.retainSlots());
        }
        status.currentSite().ifPresent(site -> fields.put(SITE, site.value()));
        put(fields, LOST, status.lostSlots());
        if (!status.unlistedSlots().isEmpty()) {
            Map<String, @Nullable Object> slots = new LinkedHashMap<>();
            status.unlistedSlots().forEach((name, slot) -> slots.put(name, tree(slot)));
            fields.put(UNLISTED, slots);
        }
        status.remote().ifPresent(remote -> fields.put(REMOTE, remote));
        status.writer().ifPresent(writer -> fields.put(WRITER, tree(writer)));
        return fields;
    }

    private static Map<String, @Nullable Object> tree(ClusterStatus.Writer writer) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("name", writer.name().value());
        fields.put("system_identifier", writer.systemIdentifier());
        fields.put("timeline", (long) writer.timeline());
        writer.shutdownLsn().ifPresent(lsn -> fields.put(SHUTDOWN, lsn.bytes()));
        return fields;
    }

    private static Map<String, @Nullable Object> tree(ClusterStatus.LogicalSlot slot) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("database", slot.database());
        fields.put("plugin", slot.plugin());
        return fields;
    }

    private static void put(
            Map<String, @Nullable Object> fields, String name, SortedMap<String, Lsn> positions) {
        if (!positions.isEmpty()) {
            Map<String, @Nullable Object> slots = new LinkedHashMap<>();
            positions.forEach((slot, lsn) -> slots.put(slot, lsn.bytes()));
            fields.put(name, slots);
        }
    }

    /** Reads {@code status}; a bare integer is the position alone. */
    public static Parsed<ClusterStatus> read(String text) {
        try {
            return switch (JsonText.parse(text)) {
                case Map<?, ?> object -> read(new JsonFields(object, new ArrayList<>()));
                case Object other when JsonFields.integerOf(other).orElse(-1) >= 0 ->
                        Parsed.fine(positionOnly(JsonFields.integerOf(other).getAsLong()));
                case null, default ->
                        Parsed.poor(
                                ClusterStatus.NONE,
                                "not a JSON object: " + JsonFields.quoted(text));
            };
        } catch (IllegalArgumentException notJson) {
            return Parsed.poor(
                    ClusterStatus.NONE, notJson.getMessage() + ": " + JsonFields.quoted(text));
        }
    }

    /** Reads {@code optime/leader}, a decimal number. */
    public static Parsed<ClusterStatus> readPosition(String text) {
        OptionalLong bytes = JsonFields.integerOf(text);
        return bytes.orElse(-1) >= 0
                ? Parsed.fine(positionOnly(bytes.getAsLong()))
                : Parsed.poor(ClusterStatus.NONE, "not a position: " + JsonFields.quoted(text));
    }

    private static ClusterStatus positionOnly(long bytes) {
        return new ClusterStatus(Optional.of(new Lsn(bytes)), new TreeMap<>(), List.of());
    }

    private static Parsed<ClusterStatus> read(JsonFields fields) {
        return new Parsed<>(
                new ClusterStatus(
                        fields.lsn("optime"),
                        slots(fields, "slots"),
                        retainSlots(fields),
                        slots(fields, LOST),
                        Optional.ofNullable(fields.object().get(REMOTE)).map(Object::toString),
                        fields.map(WRITER)
                                .flatMap(map -> writer(new JsonFields(map, fields.problems()))),
                        fields.site(SITE),
                        unlistedSlots(fields)),
                fields.problems());
    }

    private static Optional<ClusterStatus.Writer> writer(JsonFields fields) {
        Optional<MemberName> name = fields.memberName("name");
        Optional<String> identifier = fields.text("system_identifier");
        long timeline = fields.integer("timeline").orElse(0);
        return name.isPresent()
                        && identifier.isPresent()
                        && timeline > 0
                        && timeline <= Integer.MAX_VALUE
                ? Optional.of(
                        new ClusterStatus.Writer(
                                name.get(), identifier.get(), (int) timeline, fields.lsn(SHUTDOWN)))
                : Optional.empty();
    }

    private static SortedMap<String, Lsn> slots(JsonFields fields, String field) {
        SortedMap<String, Lsn> slots = new TreeMap<>();
        switch (unfolded(fields, field)) {
            case null -> {}
            case Map<?, ?> map -> {
                JsonFields positions = new JsonFields(map, fields.problems());
                for (Object slot : map.keySet()) {
                    String name = String.valueOf(slot);
                    positions.lsn(name).ifPresent(lsn -> slots.put(name, lsn));
                }
            }
            case Object other -> fields.wrong(field, "an object", other);
        }
        return slots;
    }

    /** A name becomes a directory's on each standby, so it must be one that PostgreSQL allows. */
    private static SortedMap<String, ClusterStatus.LogicalSlot> unlistedSlots(JsonFields fields) {
        SortedMap<String, ClusterStatus.LogicalSlot> slots = new TreeMap<>();
        fields.map(UNLISTED)
                .ifPresent(all ->
                        all.forEach((name, value) -> {
                            if (name instanceof String text
                                    && SlotNames.isSlotName(text)
                                    && value instanceof Map<?, ?> slot
                                    && slot.get("database") instanceof String database
                                    && slot.get("plugin") instanceof String plugin) {
                                slots.put(text, new ClusterStatus.LogicalSlot(database, plugin));
                            } else {
                                fields.wrong(UNLISTED, "slots with a database and a plugin", all);
                            }
                        }));
        return slots;
    }

    private static List<String> retainSlots(JsonFields fields) {
        return switch (unfolded(fields, "retain_slots")) {
            case null -> List.of();
            case List<?> list ->
                    list.stream().filter(String.class::isInstance).map(String.class::cast).toList();
            case Object other -> {
                fields.wrong("retain_slots", "an array", other);
                yield List.of();
            }
        };
    }

    /** The field's value; JSON text inside a text is parsed once more. */
    private static @Nullable Object unfolded(JsonFields fields, String name) {
        Object value = fields.object().get(name);
        if (!(value instanceof String text)) {
            return value;
        }
        try {
            return JsonText.parse(text);
        } catch (IllegalArgumentException notJson) {
            return value;
        }
    }
}
