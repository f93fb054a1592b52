package io.kumki.ha.sync;

import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.dcs.cluster.Tags;
import io.kumki.dcs.cluster.UpgradePlans;
import io.kumki.ha.keys.SyncKey;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.SyncLeave;
import io.kumki.ha.model.SyncMemory;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/** Before a planned stop, synchronous replication moves to the members that stay. */
public final class SyncLeaveRules {

    /** The leader hears of a changed member within this. */
    private static final Duration SOON = Duration.ofMillis(200);

    /**
     * The time for the leader's next turn and a reload. Its server stops waiting after the key
     * changes, which a standby can't observe.
     */
    static final Duration SERVER_FOLLOWS = Duration.ofSeconds(1);

    /** A WAL receiver reconnects within 5 s, and {@code docker stop} waits for 10 s. */
    private static final Duration SUCCESSOR_WAIT = Duration.ofSeconds(7);

    private SyncLeaveRules() {}

    /**
     * Waits until the sync key doesn't name this member, and the leader's server doesn't either.
     *
     * @param why the reason for stopping
     * @return empty when it may stop, also if the leader is too slow or unknown
     */
    public static Optional<Decision> first(Situation s, String why) {
        SyncState key = s.cluster().sync();
        Optional<SyncLeave> begun = s.memory().sync().leave();
        boolean maySync =
                s.synchronousMode() != SynchronousMode.OFF
                        && s.server().standby()
                        && s.otherLeads()
                        && key.leader().equals(s.cluster().leader())
                        && !s.self().tags().nosync();
        boolean named = key.namesStandby(s.me());
        if (!maySync || !named && begun.isEmpty()) {
            return Optional.empty();
        }
        long since = begun.map(SyncLeave::sinceNanos).orElse(s.nowNanos());
        long free =
                begun.map(SyncLeave::freeNanos)
                        .filter(OptionalLong::isPresent)
                        .map(OptionalLong::getAsLong)
                        .orElse(s.nowNanos());
        Duration limit = s.settings().timing().loopWait().multipliedBy(2).plus(SERVER_FOLLOWS);
        boolean released = !named && s.since(free).compareTo(SERVER_FOLLOWS) >= 0;
        if (released || s.since(since).compareTo(limit) >= 0) {
            return Optional.empty();
        }
        SyncLeave leave =
                new SyncLeave(since, named ? OptionalLong.empty() : OptionalLong.of(free));
        return Optional.of(
                Decision.of(
                                "sync.leaves-duty",
                                why
                                        + ", and commits wait for this standby until the leader takes"
                                        + " it off the key \"sync\" and has reloaded its server",
                                s.memory().inSync(it -> it.withLeave(Optional.of(leave))))
                        .after(SOON));
    }

    /** A leader that ends first makes a standby synchronous, because no other one may take over. */
    public static Optional<Decision> ofLeader(Situation s) {
        if (!s.iHoldKey()
                || !(s.server().answer().orElse(null) instanceof LocalServer.Answer.Primary primary)
                || !SyncTakeover.mayClaim(s)
                || !SyncPlan.awaitsSuccessor(s, primary)) {
            return Optional.empty();
        }
        SyncLeave leave =
                s.memory().sync().leave().orElse(new SyncLeave(s.nowNanos(), OptionalLong.empty()));
        return s.since(leave.sinceNanos()).compareTo(SUCCESSOR_WAIT) >= 0
                ? Optional.empty()
                : Optional.of(
                        Decision.of(
                                        "sync.leaves-duty",
                                        "the agent was asked to end, and waits up to "
                                                + SUCCESSOR_WAIT.toSeconds()
                                                + " s for a synchronous standby that can take over",
                                        s.memory().inSync(it -> it.withLeave(Optional.of(leave))))
                                .after(SOON));
    }

    /**
     * Whether the sync key still lets this member take over. A copy of data that is older than what
     * was acknowledged mustn't be made under such a name.
     */
    public static boolean named(Situation s) {
        return SyncKey.syncActive(s) && s.cluster().sync().names(s.me());
    }

    /** Forgets the notice when the command and its operation are over. */
    public static SyncMemory observe(Situation s) {
        SyncMemory known = s.memory().sync();
        return s.command().isEmpty() && s.ongoing().isEmpty()
                ? known.withLeave(Optional.empty())
                : known;
    }

    /** The tags that this member publishes. */
    public static Tags tags(Situation s) {
        Tags own = s.self().tags();
        if (s.memory().sync().leave().isEmpty() && !isReserve(s) || s.iHoldKey()) {
            return own;
        }
        TreeMap<String, Object> leaving = new TreeMap<>(own.values());
        leaving.put("nosync", true);
        leaving.put("sync_priority", 0);
        return new Tags(leaving);
    }

    /** The reserve of a major upgrade stays stopped, so commits must not depend on it. */
    private static boolean isReserve(Situation s) {
        return s.cluster()
                .procedures()
                .of(ProcedureKind.UPGRADE)
                .filter(ProcedureRun::active)
                .flatMap(run -> run.value(UpgradePlans.RESERVE))
                .or(() -> s.cluster().reserve().map(MemberName::value))
                .filter(s.me().value()::equals)
                .isPresent();
    }
}
