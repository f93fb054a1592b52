package io.kumki.agent.ha.procedure;

import io.kumki.agent.ha.model.Situation;
import io.kumki.dcs.cluster.ProcedureRun;
import java.util.Optional;
import java.util.stream.Stream;

/** What all kinds in the key {@code procedure} decide alike. */
public final class Runs {
    private Runs() {}

    /** Why any run must be given up before its point of no return. */
    public static Optional<String> disturbance(Situation s, ProcedureRun run) {
        if (s.paused()) {
            return Optional.of("the cluster entered maintenance mode");
        }
        if (s.cluster().restore().started().isPresent()) {
            return Optional.of("a restore was started");
        }
        return run.reports().entrySet().stream()
                .filter(report -> !report.getValue().ok())
                .map(report -> report.getKey() + ": " + report.getValue().text())
                .findFirst();
    }

    /** Names a member that has left or joined since the check. */
    public static Optional<String> changeOfMembers(Situation s, ProcedureRun run) {
        return Stream.concat(
                        run.reports().keySet().stream()
                                .filter(name -> s.cluster().member(name).isEmpty())
                                .map(name -> name + " has left the cluster"),
                        s.cluster().members().keySet().stream()
                                .filter(name -> !run.reports().containsKey(name))
                                .map(name -> name + " has joined the cluster"))
                .findFirst();
    }

    /** Adds a job's result as this member's report on the current step. */
    public static ProcedureRun report(Situation s, ProcedureRun run, JobResult result) {
        return run.with(result.values()).withReport(s.me(), result.ok(), result.text());
    }
}
