package io.kumki.agent.node;

import io.kumki.agent.postgres.PostgresServer;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.OperationOutcome;
import io.kumki.ha.model.StandbyTarget;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Chooses the callback that follows an operation. A start that changes the role reports only the
 * change. A new cluster's first callback is {@code on_start}. A start that outlasts its operation
 * is reported once the server runs. The server adapter reports stops and reloads itself.
 */
final class CallbackChoice {

    private final PostgresServer server;
    private ServerRole role = ServerRole.NONE;
    private Optional<Operation> starting = Optional.empty();

    CallbackChoice(PostgresServer server) {
        this.server = server;
    }

    void after(Operation operation, OperationOutcome outcome) {
        if ((operation instanceof Operation.StartPrimary
                        || operation instanceof Operation.StartStandby)
                && outcome instanceof OperationOutcome.Failed
                && role.is(ServerRole.PRIMARY, ServerRole.STANDBY_LEADER)) {
            role = ServerRole.DEMOTED;
            server.callback("on_role_change", role);
        }
        starting =
                outcome instanceof OperationOutcome.StillStarting
                        ? Optional.of(operation)
                        : Optional.empty();
        if (outcome instanceof OperationOutcome.Done) {
            succeeded(operation);
        }
    }

    /**
     * Another member may lead, and the local server is down. So the callback must remove whatever
     * belongs to the leader, such as a virtual address.
     */
    void leadershipEnded() {
        if (role.is(ServerRole.PRIMARY, ServerRole.STANDBY_LEADER)) {
            role = ServerRole.DEMOTED;
            server.demoted();
        }
    }

    private void succeeded(Operation operation) {
        switch (operation) {
            case Operation.StartPrimary start -> {
                boolean onlyStarts = role.is(ServerRole.NONE, ServerRole.PRIMARY);
                started(ServerRole.PRIMARY);
                if (start.elected() && onlyStarts) {
                    server.callback("on_role_change", ServerRole.PRIMARY);
                }
            }
            case Operation.FinishBootstrap(), Operation.RecoverBackup() ->
                    started(ServerRole.PRIMARY);
            case Operation.Promote() -> {
                role = ServerRole.PRIMARY;
                server.callback("on_role_change", ServerRole.PRIMARY);
            }
            case Operation.StartStandby(StandbyTarget target, OptionalInt _) ->
                    started(target.role());
            case Operation.CloneRemote _ -> started(ServerRole.STANDBY_LEADER);
            case Operation.Follow(StandbyTarget target) -> {
                if (!role.is(target.role())) {
                    started(target.role());
                }
            }
            case Operation.Restart _ ->
                    server.callback(
                            "on_restart", role.is(ServerRole.NONE) ? ServerRole.REPLICA : role);
            case Operation.StepDown _,
                    Operation.DemoteCluster(),
                    Operation.StopInTime _,
                    Operation.FenceStop(),
                    Operation.Bootstrap(),
                    Operation.DiscardBootstrap(),
                    Operation.Clone _,
                    Operation.CopySlots _,
                    Operation.KeepTimeline _,
                    Operation.Assess _,
                    Operation.WeighCopy _,
                    Operation.Rewind _,
                    Operation.SingleUserRecovery() -> {}
        }
    }

    /**
     * The server answers and no operation runs. Either this agent is new and found it running, or a
     * slow start has just finished.
     */
    void adopted(boolean primary) {
        Optional<Operation> started = starting;
        starting = Optional.empty();
        started.ifPresent(this::succeeded);
        if (role.is(ServerRole.NONE)) {
            started(primary ? ServerRole.PRIMARY : ServerRole.REPLICA);
        }
    }

    private void started(ServerRole now) {
        boolean changed = !role.is(ServerRole.NONE) && !role.is(now);
        role = now;
        server.callback(changed ? "on_role_change" : "on_start", now);
    }
}
