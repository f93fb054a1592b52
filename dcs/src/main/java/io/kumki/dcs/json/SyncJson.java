package io.kumki.dcs.json;

import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SyncState;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The key {@code sync}. */
public final class SyncJson {

    private SyncJson() {}

    public static String write(SyncState state) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("leader", state.leader().map(MemberName::value).orElse(null));
        fields.put("quorum", state.syncQuorum());
        fields.put(
                "sync_standby",
                state.standbys().isEmpty()
                        ? null
                        : state.standbys().stream()
                                .map(MemberName::value)
                                .collect(Collectors.joining(",")));
        return JsonText.write(fields);
    }

    /**
     * Reads the state. Without a leader, synchronous replication isn't active. An invalid leader or
     * quorum gives {@link SyncState#unreadable}, which lets no member take over.
     */
    public static Parsed<SyncState> read(String text, long modRevision) {
        SyncState unreadable = SyncState.unreadable(modRevision);
        try {
            if (!(JsonText.parse(text) instanceof Map<?, ?> object)) {
                return Parsed.poor(unreadable, "not a JSON object: " + JsonFields.quoted(text));
            }
            JsonFields fields = new JsonFields(object, new ArrayList<>());
            Optional<MemberName> leader = fields.memberName("leader");
            long syncQuorum = fields.integer("quorum").orElse(0);
            if (syncQuorum < 0) {
                fields.wrong("quorum", "a number of members", syncQuorum);
            }
            if (!fields.problems().isEmpty()) {
                return new Parsed<>(unreadable, fields.problems());
            }
            SyncState state =
                    leader.isEmpty()
                            ? new SyncState(leader, 0, List.of(), modRevision)
                            : new SyncState(
                                    leader,
                                    Math.clamp(syncQuorum, 0, Integer.MAX_VALUE),
                                    standbys(fields),
                                    modRevision);
            return new Parsed<>(state, fields.problems());
        } catch (IllegalArgumentException notJson) {
            return Parsed.poor(unreadable, notJson.getMessage() + ": " + JsonFields.quoted(text));
        }
    }

    private static List<MemberName> standbys(JsonFields fields) {
        List<MemberName> standbys = new ArrayList<>();
        for (String name : fields.text("sync_standby").orElse("").split(",", -1)) {
            if (name.indexOf('/') >= 0) {
                fields.wrong("sync_standby", "a list of member names", name);
            } else if (!name.isBlank()) {
                standbys.add(new MemberName(name.strip()));
            }
        }
        return standbys;
    }
}
