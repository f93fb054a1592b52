package io.kumki.agent.node;

import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Operation;
import io.kumki.restapi.DecisionEntry;
import io.kumki.restapi.NodeSnapshot;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The last decisions, and how often each rule decided. A decision that only repeats the one before
 * is counted, not logged.
 */
final class DecisionLog {

    private static final Logger LOG = LoggerFactory.getLogger(DecisionLog.class);

    /** How many are kept. */
    static final int CAPACITY = 100;

    private final MemberName self;
    private final Deque<DecisionEntry> newestFirst = new ArrayDeque<>();
    private final Map<String, Long> byRule = new ConcurrentHashMap<>();
    private Optional<NodeSnapshot.Rejoin> rejoin = Optional.empty();
    private volatile List<DecisionEntry> published = List.of();

    DecisionLog(MemberName self) {
        this.self = self;
    }

    /** The current step of rejoining the cluster, if there is one. */
    Optional<NodeSnapshot.Rejoin> rejoin() {
        return rejoin;
    }

    private Optional<NodeSnapshot.Rejoin> step(Instant time, Decision decision) {
        if (decision.rule().startsWith("rejoin.")) {
            Instant since =
                    rejoin.filter(step -> step.rule().equals(decision.rule()))
                            .map(NodeSnapshot.Rejoin::since)
                            .orElse(time);
            return Optional.of(new NodeSnapshot.Rejoin(decision.rule(), decision.reason(), since));
        }
        return decision.rule().equals("operation.under-way") ? rejoin : Optional.empty();
    }

    /**
     * Notes a decision and what became of it.
     *
     * @return the decision, unless it repeats the one before
     */
    Optional<DecisionEntry> note(
            Instant time, Decision decision, String outcome, String leader, long leaseLeftMs) {
        rejoin = step(time, decision);
        byRule.merge(decision.rule(), 1L, Long::sum);

        List<String> actions = describe(decision.actions());
        DecisionEntry last = newestFirst.peekFirst();
        boolean repeats =
                last != null
                        && last.rule().equals(decision.rule())
                        && last.actions().equals(actions)
                        && last.outcome().equals(outcome);
        if (repeats) {
            newestFirst.removeFirst();
            newestFirst.addFirst(
                    entry(last.time(), decision, actions, outcome, last.repeated() + 1));
        } else {
            newestFirst.addFirst(entry(time, decision, actions, outcome, 1));
            if (newestFirst.size() > CAPACITY) {
                newestFirst.removeLast();
            }
            LOG.atLevel(level(decision))
                    .addKeyValue("member", self)
                    .addKeyValue("rule", decision.rule())
                    .addKeyValue("action", String.join(", ", actions))
                    .addKeyValue("outcome", actions.isEmpty() ? "" : outcome)
                    .addKeyValue("leader", leader)
                    .addKeyValue("leaseLeftMs", leaseLeftMs > 0 ? leaseLeftMs : null)
                    .log(decision.reason());
        }
        published = Collections.unmodifiableList(new ArrayList<>(newestFirst));
        return repeats ? Optional.empty() : Optional.of(newestFirst.getFirst());
    }

    private static Level level(Decision decision) {
        return switch (decision.severity()) {
            case ROUTINE -> Level.INFO;
            case WARNING -> Level.WARN;
            case NEEDS_OPERATOR -> Level.ERROR;
        };
    }

    private static DecisionEntry entry(
            Instant time, Decision decision, List<String> actions, String outcome, long repeated) {
        return new DecisionEntry(
                time, decision.rule(), decision.reason(), actions, outcome, repeated);
    }

    static List<String> describe(List<Action> actions) {
        return actions.isEmpty() ? List.of() : actions.stream().map(DecisionLog::describe).toList();
    }

    static String describe(Action action) {
        return switch (action) {
            case Action.Start(var operation) ->
                    operation instanceof Operation.StartPrimary
                                    || operation instanceof Operation.StartStandby
                            ? operation.title()
                            : "start " + operation.title();
            case Action.AskMembers(var members) -> "ask " + members.size() + " members";
            case Action.ReleaseLeadership(var lsn) ->
                    "release leadership" + lsn.map(position -> " at " + position).orElse("");
            case Action.Exit exit -> "exit";
            case Action.PublishMember _ -> "publish member";
            case Action.PublishStatus _ -> "publish status";
            case Action.Fence _ -> "stop the server by force";
            case Action.CancelOperation _ -> "cancel the running operation";
            case Action.AcquireLeadership _ -> "take the leader key";
            case Action.FreeLeaderKey _ -> "free the leader key";
            case Action.EndGrants _ -> "refuse the short lease";
            case Action.BeginBootstrap _ -> "begin the bootstrap";
            case Action.CancelBootstrap _ -> "cancel the bootstrap";
            case Action.TakeLeadAfterBootstrap _ -> "take the new cluster's leader key";
            case Action.RecordIdentifier _ -> "record the system identifier";
            case Action.WriteOwnConfig _ -> "write the dynamic configuration";
            case Action.ChangeConfig _ -> "change the dynamic configuration";
            case Action.ReplaceRequest _ -> "name the candidate in the request";
            case Action.ClearRequest _ -> "clear the request for another leader";
            case Action.RefuseCommand _ -> "refuse the command";
            case Action.RefreshLease _ -> "renew the lease";
            case Action.AskFailsafe _ -> "ask all members to confirm the leader";
            case Action.PublishFailsafe _ -> "publish the members for failsafe mode";
            case Action.PublishHistory _ -> "publish the timeline history";
            case Action.CheckpointAfterPromote _ -> "run a checkpoint";
            case Action.WriteSync _ -> "write the sync key";
            case Action.DeleteSync _ -> "delete the sync key";
            case Action.SetSyncNames _ -> "set synchronous_standby_names";
            case Action.HoldClientsOff _ -> "keep clients out";
            case Action.AdmitClients _ -> "admit clients";
            case Action.MarkEarlierCopy _ -> "mark the data as an earlier copy";
            case Action.ResumeReplay _ -> "resume the replay";
            case Action.PauseWalRecycling() -> "pause the recycling of WAL files";
            case Action.AcceptDamagedWal() -> "accept the loss of damaged WAL";
            case Action.UnblockReplay _ -> "end the sessions that block the replay";
            case Action.Reconnect() -> "reconnect to the upstream";
            case Action.StopArchiver() -> "stop the archiver";
            case Action.ReconcileSlots _ -> "update the replication slots";
        };
    }

    /** On any thread. */
    List<DecisionEntry> newestFirst() {
        return published;
    }

    /** On any thread. */
    SortedMap<String, Long> byRule() {
        return new TreeMap<>(byRule);
    }
}
