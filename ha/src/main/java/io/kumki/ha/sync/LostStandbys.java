package io.kumki.ha.sync;

import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SlotNames;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.Situation;
import java.util.List;
import java.util.Optional;

/**
 * In strict mode, lost standbys stay synchronous until another one can replace them. Commits wait
 * anyway, so these standbys keep every acknowledged one. They can take over if they return after
 * the primary has died.
 */
final class LostStandbys {

    private LostStandbys() {}

    /** The demand for the standbys of the sync key that may stay; empty if there is none. */
    static Optional<SyncDemand> kept(Situation s, Answer.Primary primary, SyncDemand.Kind kind) {
        SyncState key = s.cluster().sync();
        List<MemberName> kept =
                key.standbys().stream().filter(name -> mayStay(s, primary, name)).toList();
        int spare = kind == SyncDemand.Kind.ANY ? key.syncQuorum() : 0;
        return Optional.of(SyncDemand.of(kind, kept.size() - spare, SyncDemand.texts(kept)))
                .filter(demand -> demand.active() && s.settings().synchronousNodeCount() > 0);
    }

    /**
     * A member that reports that it doesn't stream must leave, because it may be waiting for that
     * to make a new base backup. Without the member's slot, a return with older data would go
     * unnoticed.
     */
    private static boolean mayStay(Situation s, Answer.Primary primary, MemberName name) {
        boolean hasSlot =
                s.self().slots().used()
                        && primary.slots().stream()
                                .anyMatch(slot -> slot.name().equals(SlotNames.of(name)));
        return hasSlot
                && SyncStandbys.doubtful(s, primary, name).isEmpty()
                && s.cluster().member(name).stream()
                        .allMatch(member ->
                                member.status().running()
                                        && member.streams()
                                        && SyncStandbys.mayConfirm(s, member));
    }
}
