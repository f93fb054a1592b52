package io.kumki.agent.node;

import io.kumki.agent.postgres.PostgresServer;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.OperationOutcome;
import io.kumki.ha.model.StandbyTarget;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Chooses the callback that follows an operation. A start that changes the role reports only the
 * change. A new cluster's first callback is {@code on_start}. A start that outlasts its operation
 * is reported once the server runs. The server adapter reports stops and reloads itself.
 */
final class CallbackChoice {

    private enum Role {
        UNKNOWN,
        PRIMARY,
        REPLICA,
        STANDBY_LEADER,
        /** A primary or standby leader that can't be started any more. */
        DEMOTED;

        static Role of(StandbyTarget target) {
            return target.remote() ? STANDBY_LEADER : REPLICA;
        }

        /** In the contract's words; an unknown role is a replica's until it is seen. */
        String text() {
            return this == UNKNOWN ? "replica" : name().toLowerCase(Locale.ROOT);
        }
    }

    private final PostgresServer server;
    private Role role = Role.UNKNOWN;
    private Optional<Operation> starting = Optional.empty();

    CallbackChoice(PostgresServer server) {
        this.server = server;
    }

    void after(Operation operation, OperationOutcome outcome) {
        if ((operation instanceof Operation.StartPrimary
                        || operation instanceof Operation.StartStandby)
                && outcome instanceof OperationOutcome.Failed
                && (role == Role.PRIMARY || role == Role.STANDBY_LEADER)) {
            role = Role.DEMOTED;
            server.callback("on_role_change", role.text());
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
     * Another may lead, and the server here is down, whatever ended it: what follows the role, such
     * as an address, has to go.
     */
    void leadershipEnded() {
        if (role == Role.PRIMARY || role == Role.STANDBY_LEADER) {
            role = Role.DEMOTED;
            server.demoted();
        }
    }

    private void succeeded(Operation operation) {
        switch (operation) {
            case Operation.StartPrimary start -> {
                boolean onlyStarts = role == Role.UNKNOWN || role == Role.PRIMARY;
                started(Role.PRIMARY);
                if (start.elected() && onlyStarts) {
                    server.callback("on_role_change", "primary");
                }
            }
            case Operation.FinishBootstrap(), Operation.RecoverBackup() -> started(Role.PRIMARY);
            case Operation.Promote() -> {
                role = Role.PRIMARY;
                server.callback("on_role_change", "primary");
            }
            case Operation.StartStandby(StandbyTarget target, OptionalInt _) ->
                    started(Role.of(target));
            case Operation.CloneRemote _ -> started(Role.STANDBY_LEADER);
            case Operation.Follow(StandbyTarget target) -> {
                if (role != Role.of(target)) {
                    started(Role.of(target));
                }
            }
            case Operation.Restart _ -> server.callback("on_restart", role.text());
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
        if (role == Role.UNKNOWN) {
            started(primary ? Role.PRIMARY : Role.REPLICA);
        }
    }

    private void started(Role now) {
        boolean changed = role != Role.UNKNOWN && role != now;
        role = now;
        server.callback(changed ? "on_role_change" : "on_start", now.text());
    }
}
