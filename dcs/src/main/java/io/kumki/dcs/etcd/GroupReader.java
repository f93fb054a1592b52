package io.kumki.dcs.etcd;

import io.etcd.jetcd.api.KeyValue;
import io.kumki.dcs.cluster.ClusterView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Makes one view for each Citus group from the keys of a scope. Store's context only. */
final class GroupReader {

    private static final Pattern GROUP_KEY = Pattern.compile("(0|[1-9][0-9]{0,9})/(.+)");

    private final ClusterPath scope;

    /** Kept between reads, so that a damaged key is reported only once. */
    private final Map<Integer, ViewReader> readers = new HashMap<>();

    GroupReader(ClusterPath path) {
        this.scope = ClusterPath.of(path.namespace(), path.scope());
    }

    /** What the keys of all groups begin with. */
    String prefix() {
        return scope.prefix();
    }

    SortedMap<Integer, ClusterView> views(List<KeyValue> keys, long revision, Set<String> skipped) {
        int prefixLength = prefix().length();
        Map<Integer, List<KeyValue>> byGroup = new HashMap<>();
        for (KeyValue key : keys) {
            Matcher name = GROUP_KEY.matcher(key.getKey().toStringUtf8().substring(prefixLength));
            if (name.matches()
                    && Long.parseLong(name.group(1)) <= Integer.MAX_VALUE
                    && !skipped.contains(name.group(2))) {
                byGroup.computeIfAbsent(Integer.valueOf(name.group(1)), _ -> new ArrayList<>())
                        .add(key);
            }
        }
        readers.keySet().retainAll(byGroup.keySet());
        SortedMap<Integer, ClusterView> views = new TreeMap<>();
        byGroup.forEach((group, own) ->
                views.put(group, readers.computeIfAbsent(group, this::reader).view(own, revision)));
        return views;
    }

    ClusterView ungrouped(List<KeyValue> keys, long revision, Set<String> skipped) {
        ViewReader reader = new ViewReader(scope);
        return reader.view(
                keys.stream().filter(key -> !skipped.contains(reader.name(key))).toList(),
                revision);
    }

    private ViewReader reader(int group) {
        return new ViewReader(
                new ClusterPath(
                        scope.namespace(), scope.scope(), Optional.of(Integer.toString(group))));
    }
}
