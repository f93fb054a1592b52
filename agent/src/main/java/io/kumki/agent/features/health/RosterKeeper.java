package io.kumki.agent.features.health;

import io.kumki.dcs.OperatorStore;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Roster;
import io.kumki.ha.model.Situation;
import io.vertx.core.Future;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link Roster} while this member leads. It calls etcd only when members have come, gone
 * or moved. Loop's context only.
 */
public final class RosterKeeper {

    private static final Logger LOG = LoggerFactory.getLogger(RosterKeeper.class);

    /** A new term of the leader key may mean a new etcd. */
    private record Seen(long term, Set<MemberName> members, List<Optional<Roster.Place>> places) {}

    private final OperatorStore store;
    private Optional<Seen> stored = Optional.empty();
    private boolean writing;

    public RosterKeeper(OperatorStore store) {
        this.store = store;
    }

    /** Doesn't block. After a failure, the next turn tries again. */
    public void afterTurn(Situation s) {
        if (writing
                || !s.iHoldKey()
                || !(s.cluster().leadership() instanceof Leadership.Held held)) {
            return;
        }
        Collection<Member> members = s.cluster().members().values();
        Seen seen =
                new Seen(
                        held.createRevision(),
                        s.cluster().members().keySet(),
                        members.stream().map(Roster.Place::of).toList());
        if (stored.equals(Optional.of(seen))) {
            return;
        }
        writing = true;
        store.readRoster()
                .compose(old -> {
                    Roster next = old.seeing(seen.members(), s.wallClock()).placing(members);
                    return next.equals(old)
                            ? Future.succeededFuture(true)
                            : store.putRoster(next).map(WriteOutcome.Applied.class::isInstance);
                })
                .onComplete(result -> {
                    writing = false;
                    stored = Optional.of(seen).filter(_ -> result.succeeded() && result.result());
                    if (stored.isEmpty()) {
                        LOG.atDebug()
                                .setCause(result.cause())
                                .log("the roster wasn't written, and will be tried again");
                    }
                });
    }
}
