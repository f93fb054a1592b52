package io.kumki.ha.procedure;

import io.kumki.ha.lifecycle.ShutdownRules;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.CommandRefusal;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Procedure;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.Optional;

/** Lets a {@link Procedure} take its step, unless the agent is ending or no step is safe now. */
public final class ProcedureRules {

    /** Steps wait for changes in other members' keys, which don't start a turn. */
    public static final Duration SOON = Duration.ofMillis(500);

    private ProcedureRules() {}

    public static Optional<Decision> decide(Situation s) {
        for (Procedure procedure : s.procedures()) {
            Optional<Decision> step = procedure.step(s);
            if (step.isPresent()) {
                return interruption(s, procedure.names()).or(() -> step);
            }
        }
        return Optional.empty();
    }

    private static Optional<Decision> interruption(Situation s, Procedure.Names names) {
        if (s.endingAsked()) {
            return ShutdownRules.decide(s);
        }
        if (s.command().isPresent()) {
            return Optional.of(
                    Decision.of(
                                    names.refusesCommand(),
                                    "a " + names.kind() + " is in progress",
                                    s.memory(),
                                    new Action.RefuseCommand(new CommandRefusal.Busy(names.kind())))
                            .after(SOON));
        }
        if (s.etcdSilent()) {
            return Optional.of(waits(s, names, "etcd doesn't answer"));
        }
        return s.paused()
                ? Optional.of(
                        waits(
                                s,
                                names,
                                "maintenance mode: the "
                                        + names.kind()
                                        + " continues after kumkictl resume"))
                : Optional.empty();
    }

    /** Keeps any rule from filling the data directory from a source that a procedure bars. */
    public static Decision withoutBarredSources(Situation s, Decision decision) {
        Decision allowed = decision;
        for (Procedure procedure : s.procedures()) {
            Procedure.Names names = procedure.names();
            Optional<String> barred = barred(s, procedure, decision);
            if (barred.isPresent()) {
                return interruption(s, names).orElseGet(() -> waits(s, names, barred.get()));
            }
            if (procedure.barsReplicaMethods(s).isPresent()) {
                allowed =
                        new Decision(
                                decision.rule(),
                                decision.reason(),
                                decision.actions().stream()
                                        .map(ProcedureRules::asBaseBackup)
                                        .toList(),
                                decision.memory(),
                                decision.next(),
                                decision.severity());
            }
        }
        return allowed;
    }

    private static Optional<String> barred(Situation s, Procedure procedure, Decision decision) {
        for (Action action : decision.actions()) {
            if (action instanceof Action.BeginBootstrap) {
                return procedure.barsBootstrap(s);
            }
            if (action instanceof Action.Start(Operation.Clone clone) && clone.source().isEmpty()) {
                return procedure.barsReplicaMethods(s);
            }
        }
        return Optional.empty();
    }

    private static Action asBaseBackup(Action action) {
        return action instanceof Action.Start(Operation.Clone clone)
                ? new Action.Start(
                        new Operation.Clone(clone.source(), clone.follows(), true, clone.purpose()))
                : action;
    }

    public static Decision waits(Situation s, Procedure.Names names, String reason) {
        return Decision.of(names.waits(), reason, s.memory()).after(SOON);
    }
}
