package io.kumki.dcs.etcd;

import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Linearizable reads of a cluster's keys. While no change is expected, etcd only confirms the last
 * {@link FullRead}. An unexpected change costs a second request. Used only on the store's context.
 */
final class Reads {
    /** All keys as of one revision. */
    record Keys(List<KeyValue> all, long revision) {}

    private final RangeRequest all;
    private @Nullable FullRead last;
    private long changes;

    Reads(String prefix) {
        this.all = EtcdApi.below(prefix);
    }

    /** The next read is a full one. */
    void expectChange() {
        changes++;
        last = null;
    }

    Future<Keys> read(Function<RangeRequest, Future<RangeResponse>> etcd) {
        FullRead known = last;
        if (known == null) {
            return readAll(etcd);
        }
        return etcd.apply(known.check(all))
                .onFailure(_ -> expectChange())
                .compose(answer ->
                        known.confirmedBy(answer)
                                ? Future.succeededFuture(
                                        new Keys(known.keys(), answer.getHeader().getRevision()))
                                : readAll(etcd));
    }

    private Future<Keys> readAll(Function<RangeRequest, Future<RangeResponse>> etcd) {
        last = null;
        long before = changes;
        return etcd.apply(all)
                .map(answer -> {
                    if (changes == before) {
                        last = new FullRead(answer);
                    }
                    return new Keys(answer.getKvsList(), answer.getHeader().getRevision());
                });
    }
}
