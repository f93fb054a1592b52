package io.kumki.ha.sync;

import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.SyncMemory;
import io.kumki.ha.model.SyncProof;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * When a restarted primary admits clients in strict mode.
 *
 * <p>A commit that waits for a standby is already on the primary's disk. After a restart it is
 * visible without confirmation, and a failover could lose it. So clients are kept out until every
 * possible successor has the WAL from before the restart.
 */
public final class StrictGate {

    /** A standby that comes back is seen this soon. */
    private static final Duration AGAIN = Duration.ofMillis(200);

    /** The interval while there is no standby to wait for. */
    private static final Duration LATER = Duration.ofSeconds(1);

    private StrictGate() {}

    /**
     * @param memory updated with this observation
     * @param action lets clients in
     * @param again when to check again while clients are kept out
     */
    public record Next(Memory memory, Optional<Action> action, Optional<Duration> again) {}

    /** The start of a server that will be, or was, this leader's primary. */
    public static List<Action> start(Situation s, Operation operation) {
        Action start = new Action.Start(operation);
        return wanted(s) ? List.of(new Action.HoldClientsOff(), start) : List.of(start);
    }

    private static boolean wanted(Situation s) {
        return s.synchronousMode() != SynchronousMode.OFF
                && s.settings().synchronousModeStrict()
                && !s.followsRemote();
    }

    /** Whether clients may come in now; nothing is decided while the server is silent. */
    public static Next next(Situation s) {
        boolean closed = s.server().clientsHeldOff() && s.ongoing().isEmpty();
        Answer answer = closed ? s.server().answer().orElse(null) : null;
        if (answer == null) {
            return new Next(s.memory(), Optional.empty(), Optional.empty());
        }
        if (!(answer instanceof Answer.Primary primary) || !wanted(s)) {
            return admitted(s.memory());
        }
        boolean keyless = !s.iHoldKey() && !s.etcdSilent();
        if (keyless && !s.paused()) {
            return new Next(s.memory(), Optional.empty(), Optional.empty());
        }
        if (keyless && !ownsSyncKey(s)) {
            return admitted(s.memory()); // an operator runs it beside the cluster
        }
        SyncDemand demand = SyncStandbys.inForce(s, primary);
        Memory memory = keyless || s.etcdSilent() ? looked(s, demand, primary) : s.memory();
        boolean settled = memory.sync().progress().proof().filter(SyncProof::settled).isPresent();
        return settled && backed(s, demand)
                ? admitted(memory)
                : new Next(
                        memory, Optional.empty(), Optional.of(demand.count() > 0 ? AGAIN : LATER));
    }

    /**
     * Updates the proof without the leader key, or while etcd is unreachable. Otherwise {@link
     * SyncPlan} does, and one observation must not count twice.
     */
    private static Memory looked(Situation s, SyncDemand demand, Answer.Primary primary) {
        SyncMemory.Sync before = s.memory().sync().progress();
        SyncProof proof = SyncProver.look(before.proof(), demand, primary);
        return s.memory()
                .inSync(it ->
                        it.withProgress(
                                new SyncMemory.Sync(
                                        Optional.of(proof),
                                        before.namesAreTheUsers(),
                                        before.silence(),
                                        before.unanswered())));
    }

    private static boolean ownsSyncKey(Situation s) {
        return s.cluster().sync().leader().filter(s.me()::equals).isPresent();
    }

    private static Next admitted(Memory memory) {
        return new Next(memory, Optional.of(new Action.AdmitClients()), Optional.empty());
    }

    /**
     * Whether the key is this leader's, and every successor that it allows has the confirmed
     * commits.
     */
    private static boolean backed(Situation s, SyncDemand demand) {
        SyncState key = s.cluster().sync();
        return ownsSyncKey(s)
                && SyncSteps.backs(
                        demand,
                        SyncSteps.Key.of(key.syncQuorum(), SyncDemand.texts(key.standbys())));
    }
}
