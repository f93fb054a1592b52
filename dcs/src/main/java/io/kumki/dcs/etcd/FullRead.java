package io.kumki.dcs.etcd;

import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.ResponseHeader;
import java.util.List;

/**
 * The result of a full read, which a much smaller linearizable read can confirm.
 *
 * <p>That read returns the number of keys and the names of the newest ones. Every write makes a key
 * the newest, and a deletion without a write lowers the number. A restored etcd can reach the same
 * revision again. So the newest keys must match too, and a lost watch forces a full read.
 */
final class FullRead {
    private final RangeResponse full;
    private final long newestRevision;
    private final List<KeyValue> newest;

    FullRead(RangeResponse full) {
        long revision =
                full.getKvsList().stream().mapToLong(KeyValue::getModRevision).max().orElse(0);
        this.full = full;
        this.newestRevision = revision;
        this.newest =
                full.getKvsList().stream()
                        .filter(key -> key.getModRevision() == revision)
                        .map(key -> key.toBuilder().clearValue().build())
                        .toList();
    }

    List<KeyValue> keys() {
        return full.getKvsList();
    }

    /** The small form of the full read. */
    RangeRequest check(RangeRequest all) {
        return all.toBuilder().setKeysOnly(true).setMinModRevision(newestRevision).build();
    }

    /** Whether the answer to {@link #check} shows that a full read would return the same keys. */
    boolean confirmedBy(RangeResponse answer) {
        ResponseHeader before = full.getHeader();
        ResponseHeader now = answer.getHeader();
        return now.getClusterId() == before.getClusterId()
                && now.getRaftTerm() == before.getRaftTerm()
                && now.getRevision() >= before.getRevision()
                && answer.getCount() == full.getKvsCount()
                && answer.getKvsList().equals(newest);
    }
}
