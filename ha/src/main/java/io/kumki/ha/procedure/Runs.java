package io.kumki.ha.procedure;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ProcedureRun.Phase;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** What all kinds in the key {@code procedure} decide alike. */
public final class Runs {
    private static final String LEADER = "leader";
    private static final String LEADER_LSN = "leader_lsn";

    private Runs() {}

    /** The run of that kind, if it is being checked or carried out, and etcd answers. */
    public static Optional<ProcedureRun> open(Situation s, ProcedureKind kind) {
        return s.cluster()
                .procedures()
                .of(kind)
                .filter(run -> !s.etcdSilent() && (run.active() || run.phase() == Phase.CHECKING));
    }

    /** Whether this standby is configured to replay late, so that no step should wait for it. */
    public static boolean replaysLate(Situation s) {
        return s.server().answer().orElse(null) instanceof LocalServer.Answer.Standby standby
                && (standby.delayed() || s.self().tags().nostream());
    }

    /** The end of the WAL whose changes the local server shows; zero if it doesn't answer. */
    public static Lsn visibleLsn(Situation s) {
        return s.server().answer().orElse(null) instanceof LocalServer.Answer.Standby standby
                ? standby.replayedLsn()
                : s.position();
    }

    /** Notes this leader and its WAL position in the run. */
    public static ProcedureRun withLeader(Situation s, ProcedureRun run) {
        return run.with(
                Map.of(LEADER, s.me().value(), LEADER_LSN, Long.toString(visibleLsn(s).bytes())));
    }

    /** Whether the member that {@link #withLeader} noted still leads. */
    public static boolean hasSameLeader(Situation s, ProcedureRun run) {
        return s.cluster().leader().isPresent()
                && s.cluster().leader().map(MemberName::value).equals(run.value(LEADER));
    }

    /** Whether the local server has reached the position that {@link #withLeader} noted. */
    public static boolean hasCaughtUp(Situation s, ProcedureRun run) {
        return hasSameLeader(s, run) && visibleLsn(s).bytes() >= number(run, LEADER_LSN);
    }

    /** Zero if the value is missing or damaged. */
    public static long number(ProcedureRun run, String name) {
        return run.value(name)
                .filter(text -> text.matches("[0-9]{1,18}"))
                .map(Long::parseLong)
                .orElse(0L);
    }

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
                .findFirst()
                .or(() -> ReplayWait.givesUp(s));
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
