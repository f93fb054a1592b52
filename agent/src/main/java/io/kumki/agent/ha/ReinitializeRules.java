package io.kumki.agent.ha;

import io.kumki.dcs.cluster.Member;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * An operator requests a new base backup for this member.
 *
 * <p>Without room for two copies, the old data is removed first. Two standbys must not do that at
 * the same time. So each first publishes the state {@code creating replica}, and then checks the
 * others in a read of etcd that includes this state. Of two such members, at least one sees the
 * other and keeps its data.
 */
final class ReinitializeRules {

    /** If etcd doesn't show the state by then, the copy begins and keeps the old data. */
    private static final Duration ANNOUNCE_LIMIT = Duration.ofSeconds(5);

    private ReinitializeRules() {}

    static Decision decide(Situation s, OperatorCommand.Reinitialize command) {
        if (s.iHoldKey()) {
            return OperatorRules.refuse(s, "reinitialize.is-leader", new CommandRefusal.IsLeader());
        }
        Optional<Upstream> remote = DataDirectoryRules.remoteSource(s);
        Optional<Upstream> leader = Following.leader(s.self(), s.cluster()).or(() -> remote);
        if (leader.isEmpty()) {
            return OperatorRules.refuse(s, "reinitialize.no-leader", new CommandRefusal.NoLeader());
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
                    : OperatorRules.refuse(s, "reinitialize.busy", OperatorRules.busy(s));
        }
        Optional<Decision> leaves = SyncLeave.first(s, "an operator requested a new base backup");
        if (leaves.isPresent()) {
            return leaves.get();
        }
        if (SyncLeave.named(s)) {
            return OperatorRules.refuse(
                    s,
                    "reinitialize.in-duty", // a copy of older data could be promoted
                    new CommandRefusal.Busy("leaving the key \"sync\""));
        }
        return announces(s).orElseGet(() -> clones(s, command, leader));
    }

    private static Decision clones(
            Situation s, OperatorCommand.Reinitialize command, Optional<Upstream> leader) {
        Optional<Upstream> remote = DataDirectoryRules.remoteSource(s);
        Optional<Upstream> source =
                command.fromLeader() || remote.isPresent()
                        ? leader
                        : DataDirectoryRules.cloneSource(s);
        return Decision.of(
                "reinitialize.clones",
                "an operator requested a new base backup",
                Lineage.copies(s, s.memory().withRejoin(Rejoin.FRESH), source),
                new Action.Start(
                        new Operation.Clone(
                                source,
                                remote.isPresent()
                                        ? Optional.empty() // its slot there isn't ours to make
                                        : DataDirectoryRules.follows(s),
                                command.fromLeader(),
                                purpose(s))));
    }

    /** Whether this member publishes the copy that it is about to begin. */
    static boolean isAnnouncing(Situation s) {
        return s.memory().reinitSinceNanos().isPresent()
                && s.command().orElse(null) instanceof OperatorCommand.Reinitialize;
    }

    private static Optional<Decision> announces(Situation s) {
        long since = s.memory().reinitSinceNanos().orElse(s.nowNanos());
        if (s.server().control().isEmpty()
                || isAnnounced(s)
                || s.since(since).compareTo(ANNOUNCE_LIMIT) >= 0) {
            return Optional.empty();
        }
        return Optional.of(
                Decision.of(
                                "reinitialize.announces",
                                "this member announces its new base backup, so that two standbys don't remove their data at once",
                                s.memory().withReinitSince(OptionalLong.of(since)))
                        .after(Duration.ofMillis(50)));
    }

    private static boolean isAnnounced(Situation s) {
        return s.cluster().member(s.me()).filter(ReinitializeRules::isCopying).isPresent();
    }

    private static ClonePurpose purpose(Situation s) {
        boolean anotherLacksData =
                s.cluster().members().values().stream()
                        .filter(member -> !member.name().equals(s.me()))
                        .anyMatch(member ->
                                isCopying(member)
                                        || member.status().role().equals("uninitialized"));
        boolean dispensable =
                s.server().control().isEmpty()
                        || isAnnounced(s) && (!anotherLacksData || Repair.anotherStreams(s));
        return dispensable ? ClonePurpose.REINITIALIZE : ClonePurpose.REINITIALIZE_LAST_STANDBY;
    }

    private static boolean isCopying(Member member) {
        return member.status().state().equals(Published.CREATING_REPLICA);
    }
}
