package io.kumki.dcs.etcd;

import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterView;
import io.vertx.core.Future;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/**
 * Takes back a claim to create the cluster whose answer was lost. Otherwise all members, including
 * its writer, would wait for it indefinitely. Patroni's format leaves the key {@code initialize}
 * empty, so a second key identifies the writer. Store's context only.
 */
final class BootstrapClaim {
    static final String WRITER = LeaderChangeKeys.PREFIX + "creator";

    private final ClusterPath path;
    private final Function<Write, Future<WriteOutcome>> writes;
    private String token = "";

    /** False while a claim is under way, so that no other reader takes back one that succeeds. */
    private boolean inDoubt;

    BootstrapClaim(ClusterPath path, Function<Write, Future<WriteOutcome>> writes) {
        this.path = path;
        this.writes = writes;
    }

    Future<WriteOutcome> make() {
        boolean earlier = inDoubt;
        inDoubt = false;
        if (!earlier) {
            token = UUID.randomUUID().toString();
        }
        return writes.apply(
                        Write.create(path, "initialize", "", 0, _ -> false)
                                .andPut(path.key(WRITER), token))
                .map(outcome -> {
                    inDoubt =
                            switch (outcome) {
                                case WriteOutcome.Applied _ -> false;
                                case WriteOutcome.Rejected _ -> earlier;
                                case WriteOutcome.Unknown _ -> true;
                            };
                    return outcome;
                });
    }

    /**
     * Returns the view as it is. The watch reports a deletion, and the next read repeats one that
     * failed.
     */
    Future<ClusterView> settle(ClusterView view) {
        if (!inDoubt || !view.initialize().equals(Optional.of(""))) {
            return Future.succeededFuture(view);
        }
        // a deletion that arrives late must not hit a later claim
        return writes.apply(
                        Write.deleteWithValue(path, WRITER, token)
                                .unlessNewer(path.key("initialize"), view.revision())
                                .andDelete(path.key("initialize")))
                .map(view);
    }
}
