package io.kumki.ha.lifecycle;

import io.kumki.dcs.cluster.ServerRole;
import io.kumki.ha.history.Following;
import io.kumki.ha.history.WalOrigin;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.ClonePurpose;
import io.kumki.ha.model.CommandRefusal;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.OperatorCommand;
import io.kumki.ha.model.Rejoin;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.Upstream;
import io.kumki.ha.standby.CloneSources;
import io.kumki.ha.standby.CopyAnnouncement;
import io.kumki.ha.standby.Repair;
import io.kumki.ha.sync.SyncLeaveRules;
import java.time.Duration;
import java.util.Optional;

/** An operator requests a new base backup for this member. */
final class ReinitializeRules {

    private ReinitializeRules() {}

    static Decision decide(Situation s, OperatorCommand.Reinitialize command) {
        if (s.iHoldKey()) {
            return OperatorRules.refuse(s, "reinitialize.is-leader", new CommandRefusal.IsLeader());
        }
        Optional<Upstream> remote = CloneSources.remoteSource(s);
        Optional<Upstream> leader = Following.leader(s.self(), s.cluster()).or(() -> remote);
        if (leader.isEmpty()) {
            return OperatorRules.refuse(s, "reinitialize.no-leader", new CommandRefusal.NoLeader());
        }
        if (s.server().control().isPresent() && s.leaderAwaitsPromotion()) {
            return waitsForPromotion(s);
        }
        if (s.ongoing().isPresent()) {
            return command.force()
                    ? Decision.of(
                                    "reinitialize.ends-operation",
                                    "an operator wants "
                                            + s.ongoing().get().operation().title()
                                            + " to end",
                                    s.memory(),
                                    new Action.CancelOperation())
                            .after(Duration.ofMillis(200))
                    : OperatorRules.waitOrRefuse(s, "reinitialize.busy");
        }
        Optional<Decision> leaves =
                SyncLeaveRules.first(s, "an operator requested a new base backup");
        if (leaves.isPresent()) {
            return leaves.get();
        }
        if (SyncLeaveRules.named(s)) {
            return OperatorRules.refuse(
                    s,
                    "reinitialize.in-duty", // a copy of older data could be promoted
                    new CommandRefusal.Busy("leaving the key \"sync\""));
        }
        return CopyAnnouncement.first(s, CopyAnnouncement.ON_REQUEST)
                .orElseGet(() -> clones(s, command, leader));
    }

    /** If the promotion fails, the data that a copy would replace may be the best that is left. */
    private static Decision waitsForPromotion(Situation s) {
        return CopyAnnouncement.waits(
                        s,
                        CopyAnnouncement.ON_REQUEST,
                        "the new base backup waits until the leader is a primary")
                .orElseGet(() ->
                        OperatorRules.refuse(
                                s,
                                "reinitialize.leader-not-promoted",
                                new CommandRefusal.Busy("the leader's promotion")));
    }

    private static Decision clones(
            Situation s, OperatorCommand.Reinitialize command, Optional<Upstream> leader) {
        Optional<Upstream> remote = CloneSources.remoteSource(s);
        Optional<Upstream> source =
                command.fromLeader() || remote.isPresent() ? leader : CloneSources.cloneSource(s);
        return Decision.of(
                "reinitialize.clones",
                "an operator requested a new base backup",
                WalOrigin.copies(s, s.memory().withRejoin(Rejoin.FRESH), source),
                new Action.Start(
                        new Operation.Clone(
                                source,
                                remote.isPresent()
                                        ? Optional.empty() // its slot there isn't ours to make
                                        : CloneSources.follows(s),
                                command.fromLeader(),
                                purpose(s))));
    }

    private static ClonePurpose purpose(Situation s) {
        boolean anotherLacksData =
                s.cluster().members().values().stream()
                        .filter(member -> !member.name().equals(s.me()))
                        .anyMatch(member ->
                                CopyAnnouncement.isCopying(member)
                                        || member.status().role().is(ServerRole.UNINITIALIZED));
        boolean dispensable =
                s.server().control().isEmpty()
                        || CopyAnnouncement.isPublished(s)
                                && (!anotherLacksData || Repair.anotherStreams(s));
        return dispensable ? ClonePurpose.REINITIALIZE : ClonePurpose.REINITIALIZE_LAST_STANDBY;
    }
}
