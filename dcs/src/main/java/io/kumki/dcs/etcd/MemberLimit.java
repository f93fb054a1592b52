package io.kumki.dcs.etcd;

import io.etcd.jetcd.api.KeyValue;
import io.kumki.dcs.cluster.ClusterSize;
import io.kumki.dcs.cluster.MemberName;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How many member keys an agent reads.
 *
 * <p>A {@linkplain ClusterSize full cluster} takes no new node, but a member with data may always
 * return. Agents therefore read more keys than nodes may join. Beyond that, they keep the members
 * that leadership depends on, and then the oldest keys. An ignored member never gets into the keys
 * {@code sync} and {@code failsafe}, so these modes keep their guarantees.
 */
final class MemberLimit {
    static final int MAX_KEYS = 256;

    private static final Logger LOG = LoggerFactory.getLogger(MemberLimit.class);

    private final MemberName self;
    private boolean exceeded;

    MemberLimit(MemberName self) {
        this.self = self;
    }

    /**
     * Removes the keys beyond the limit. Used only on the store's context.
     *
     * @param needed whether the keys {@code leader}, {@code sync}, {@code failover} or {@code
     *     failsafe} name a member
     */
    void apply(Map<MemberName, KeyValue> keys, Predicate<MemberName> needed) {
        boolean before = exceeded;
        exceeded = keys.size() > MAX_KEYS;
        if (!exceeded) {
            if (before) {
                LOG.atInfo().log("the member keys are within their limit again");
            }
            return;
        }
        if (!before) {
            LOG.atError()
                    .addKeyValue("count", keys.size())
                    .addKeyValue("limit", MAX_KEYS)
                    .addKeyValue(
                            "remedy",
                            "stop members, or delete leftover keys with etcdctl; \"kumkictl list\" shows all")
                    .log("etcd has too many member keys, so the agent ignores the newest ones");
        }
        List<Map.Entry<MemberName, KeyValue>> optional =
                keys.entrySet().stream()
                        .filter(key -> !key.getKey().equals(self) && !needed.test(key.getKey()))
                        // a key without a lease belongs to no running agent
                        .sorted(
                                Map.Entry.comparingByValue(
                                        Comparator.comparing((KeyValue key) -> key.getLease() == 0)
                                                .thenComparingLong(KeyValue::getCreateRevision)
                                                .reversed()))
                        .toList();
        optional.stream()
                .limit(keys.size() - MAX_KEYS)
                .map(Map.Entry::getKey)
                .toList()
                .forEach(keys::remove);
    }
}
