package io.kumki.dcs.etcd;

import io.etcd.jetcd.api.KeyValue;
import io.kumki.dcs.cluster.LeaderChanges;
import io.kumki.dcs.cluster.Roster;
import io.kumki.dcs.cluster.Verified;
import io.kumki.dcs.json.LeaderChangesJson;
import io.kumki.dcs.json.Parsed;
import io.kumki.dcs.json.RosterJson;
import io.kumki.dcs.json.VerifiedJson;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The keys below {@code why/}. These are for people: no decision depends on them. */
final class LeaderChangeKeys {

    static final String PREFIX = "why/";
    static final String CHANGES = PREFIX + "changes";
    static final String RESIGNATION = PREFIX + "resignation";
    static final String ROSTER = PREFIX + "roster";
    static final String VERIFIED = PREFIX + "verified";

    private static final Logger LOG = LoggerFactory.getLogger(LeaderChangeKeys.class);

    private LeaderChangeKeys() {}

    static LeaderChanges read(ClusterPath path, List<KeyValue> keys) {
        Optional<KeyValue> changes = find(keys, path.key(CHANGES));
        return new LeaderChanges(
                changes.map(key -> parse(key, LeaderChangesJson::readEntries)).orElse(List.of()),
                changes.map(KeyValue::getModRevision).orElse(0L),
                find(keys, path.key(RESIGNATION))
                        .flatMap(key -> parse(key, LeaderChangesJson::readResignation)));
    }

    static Optional<Verified> readVerified(ClusterPath path, List<KeyValue> keys) {
        return find(keys, path.key(VERIFIED))
                .map(key -> parse(key, text -> VerifiedJson.read(text, key.getModRevision())));
    }

    static Roster readRoster(ClusterPath path, List<KeyValue> keys) {
        return find(keys, path.key(ROSTER))
                .map(key -> parse(key, text -> RosterJson.read(text, key.getModRevision())))
                .orElse(Roster.NONE);
    }

    private static Optional<KeyValue> find(List<KeyValue> keys, String name) {
        return keys.stream().filter(key -> key.getKey().toStringUtf8().equals(name)).findFirst();
    }

    private static <T> T parse(KeyValue key, Function<String, Parsed<T>> reader) {
        Parsed<T> parsed = reader.apply(key.getValue().toStringUtf8());
        if (!parsed.problems().isEmpty()) {
            LOG.atWarn()
                    .addKeyValue("key", key.getKey().toStringUtf8())
                    .addKeyValue("error", parsed.problems().getFirst())
                    .log("ignoring the part of an etcd key that can't be parsed");
        }
        return parsed.value();
    }
}
