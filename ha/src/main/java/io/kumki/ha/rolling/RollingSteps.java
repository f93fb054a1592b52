package io.kumki.ha.rolling;

import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureRequests;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ProcedureRun.Phase;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Moment;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobFacts;
import io.kumki.ha.procedure.JobResult;
import io.kumki.ha.procedure.Runs;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A member's part in a rolling restart. It only requests what an operator could, so the usual rules
 * stop and promote the servers. Any leader continues the run, and a server's start time shows a new
 * agent whether it has restarted.
 *
 * @param jobs by the name of their step. That of a look applies the configuration, and fails if the
 *     server runs on its previous one
 */
public record RollingSteps(Situation s, ProcedureRun run, JobFacts<String> jobs) {
    /** For a server to stop and start, and again for all members to catch up. */
    public static final Duration STEP_LIMIT = Duration.ofMinutes(10);

    /** A WAL receiver reconnects within 5 s. */
    private static final Duration CHECK_WAIT = Duration.ofSeconds(10);

    /** A member needs at most two rounds, unless faults interrupt them. */
    private static final int ROUNDS_PER_MEMBER = 6;

    /** What this member writes to the key. */
    public Optional<ProcedureRun> next() {
        if (run.phase() == Phase.CHECKING) {
            return run.reported(s.me()) ? Optional.empty() : check();
        }
        return failure()
                .map(why -> run.in(Phase.FAILED, why + "\nNo further member is restarted."))
                .or(this::report)
                .or(this::lead);
    }

    /** Whether the job of the current step must begin. */
    public boolean startsJob() {
        if (run.reported(s.me()) || result().isPresent() || unready().isPresent()) {
            return false;
        }
        return run.phase() == Phase.CHECKING
                || RollingStep.LOOK.isStepOf(run)
                || restartIsDue() && mayStopServer() && moment() instanceof Moment.Now;
    }

    private boolean restartIsDue() {
        return restartsHere()
                && !run.reported(s.me())
                && result().isEmpty()
                && jobs.running().isEmpty()
                && !own().restartedSinceLook(s);
    }

    private Moment moment() {
        return Moment.of(s, run.waitLimit(), jobs.stepSinceNanos());
    }

    /** The request to write, with the revision that its key must still have. */
    public Optional<FailoverRequest> switchover() {
        return RollingStep.SWITCHOVER.isStepOf(run)
                        && s.iHoldKey()
                        && !requestWasWritten()
                        && mayStopServer()
                ? Optional.of(
                        new FailoverRequest(
                                Optional.of(s.me()),
                                Optional.empty(),
                                Optional.empty(),
                                s.cluster().failover().modRevision(),
                                Optional.of(FailoverRequest.BY_ROLLING_RESTART),
                                run.waitLimit(),
                                false,
                                RollingOrder.siteToStayIn(s, run)))
                : Optional.empty();
    }

    private Optional<ProcedureRun> check() {
        if (unready().isPresent()) {
            return unready()
                    .filter(_ -> jobs.stepTook(s, CHECK_WAIT))
                    .map(why ->
                            run.withReport(s.me(), false, why + ". See kumkictl why " + s.me()));
        }
        String changes =
                s.server().pendingRestart().entrySet().stream()
                        .map(entry ->
                                entry.getKey()
                                        + ": "
                                        + entry.getValue().oldValue()
                                        + " -> "
                                        + entry.getValue().newValue())
                        .collect(Collectors.joining("\n"));
        String unfit =
                s.server()
                        .health()
                        .unfit()
                        .map(why -> "\nit won't take over, because " + why)
                        .orElse("");
        return result().map(_ ->
                run.withReport(
                        s.me(),
                        true,
                        (changes.isEmpty() ? "no restart is pending" : changes) + unfit));
    }

    private Optional<String> failure() {
        if (s.memory().history().storeTrust().doubt().isPresent()) {
            return Optional.of("etcd was rolled back");
        }
        if (Runs.number(run, RollingStep.ROUND) > (long) ROUNDS_PER_MEMBER * run.reports().size()) {
            return Optional.of("its steps were interrupted too often. See kumkictl history");
        }
        if (s.atRest() && s.memory().rejoin().failedStarts() > 0) {
            return Optional.of("the server of " + s.me() + " doesn't start. See its log");
        }
        if (restartIsDue() && moment() instanceof Moment.Never(String why)) {
            return Optional.of("the restart " + why);
        }
        if (jobs.stepTook(s, STEP_LIMIT.plus(run.waitLimit().time()))) {
            List<MemberName> missing =
                    Stream.concat(
                                    down(),
                                    RollingStep.LOOK.isStepOf(run)
                                            ? run.awaited().stream()
                                            : Stream.empty())
                            .distinct()
                            .toList();
            return Optional.of(
                    "the step \""
                            + run.detail()
                            + "\" took more than "
                            + STEP_LIMIT.toMinutes()
                            + " minutes"
                            + (missing.isEmpty() ? "" : ", because " + missing + " didn't return")
                            + ". See kumkictl list");
        }
        return Runs.disturbance(s, run)
                .or(() ->
                        run.reports().keySet().stream()
                                .flatMap(name -> new MemberNeeds(run, name).failure().stream())
                                .findFirst());
    }

    private Optional<ProcedureRun> report() {
        if (run.reported(s.me()) || jobs.running().isPresent()) {
            return Optional.empty();
        }
        if (restartsHere()) {
            return result().or(() ->
                            Optional.of(JobResult.done(""))
                                    .filter(_ -> own().restartedSinceLook(s)))
                    .map(result -> Runs.report(s, run, result));
        }
        if (!RollingStep.LOOK.isStepOf(run)
                || unready().isPresent()
                || !(s.iHoldKey() || Runs.replaysLate(s) || Runs.hasCaughtUp(s, run))) {
            return Optional.empty();
        }
        ProcedureRun observed = own().observed(s);
        // an earlier start that failed is no obstacle, because the operator may have removed its
        // cause
        boolean restarted = new MemberNeeds(observed, s.me()).restarted();
        return result().map(result ->
                Runs.report(s, observed, restarted ? result : JobResult.done("")));
    }

    private Optional<ProcedureRun> lead() {
        if (!s.iHoldKey() || unready().isPresent() || s.cluster().failover().present()) {
            return Optional.empty();
        }
        boolean roundIsOver =
                !Runs.hasSameLeader(s, run)
                        || RollingStep.RESTART.isStepOf(run)
                                && run.reports().keySet().stream().anyMatch(run::reported)
                        || RollingStep.SWITCHOVER.isStepOf(run) && requestWasWritten();
        if (roundIsOver) {
            return Optional.of(RollingStep.LOOK.begin(Runs.withLeader(s, run), run.detail()));
        }
        return RollingStep.LOOK.isStepOf(run)
                        && run.awaited().isEmpty()
                        && ProcedureRequests.silent(s.cluster(), run).isEmpty()
                        && mayStopServer()
                ? RollingOrder.next(s, run, jobs)
                : Optional.empty();
    }

    /** A member may have failed since its report. */
    private boolean mayStopServer() {
        return Runs.hasSameLeader(s, run)
                && !s.cluster().failover().present()
                && down().findAny().isEmpty()
                && failure().isEmpty();
    }

    private Stream<MemberName> down() {
        return run.reports().keySet().stream()
                .filter(name ->
                        s.cluster()
                                .member(name)
                                .filter(member -> member.status().running())
                                .isEmpty());
    }

    private Optional<String> unready() {
        if (s.ongoing().isPresent()
                || s.command().isPresent()
                || s.memory().leader().stepDown().isPresent()) {
            return Optional.of("its agent is busy with another operation");
        }
        return switch (s.server().answer().orElse(null)) {
            case null -> Optional.of("its server doesn't answer");
            case LocalServer.Answer.Primary _ ->
                    Optional.of("its primary isn't ready for clients")
                            .filter(_ -> !s.iHoldKey() || s.server().clientsHeldOff());
            case LocalServer.Answer.Standby standby -> {
                boolean ready =
                        s.iHoldKey()
                                ? s.followsRemote()
                                : Runs.replaysLate(s)
                                        || standby.receiver()
                                                .filter(LocalServer.Receiver::streaming)
                                                .isPresent();
                yield ready ? Optional.empty() : Optional.of("its standby doesn't stream");
            }
        };
    }

    private boolean restartsHere() {
        return RollingStep.RESTART.isStepOf(run)
                && run.value(RollingStep.MEMBER).equals(Optional.of(s.me().value()));
    }

    private boolean requestWasWritten() {
        return s.cluster().failover().modRevision()
                != Runs.number(run, RollingStep.REQUEST_REVISION);
    }

    private Optional<JobResult> result() {
        return jobs.result(run.step(), run.number());
    }

    private MemberNeeds own() {
        return new MemberNeeds(run, s.me());
    }
}
