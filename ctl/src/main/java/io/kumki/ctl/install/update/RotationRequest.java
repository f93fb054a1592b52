package io.kumki.ctl.install.update;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.procedure.ProcedureFlow;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Waiting;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRequests;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ProcedureRun.Phase;
import io.kumki.dcs.cluster.ProcedureState;
import io.kumki.dcs.cluster.ReportPhrases;
import io.kumki.dcs.cluster.RoutinePlans;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.Collectors;

/**
 * The request for a password rotation of one cluster or Citus group. Installations that run at the
 * same time share it.
 */
record RotationRequest(Session session, ClusterAccess cluster) {

    /** The same limit as in {@code kumkictl passwords rotate}. */
    private static final Duration ANSWER_LIMIT = Duration.ofMinutes(1);

    /** The agents give up earlier, also after a failover. */
    private static final Duration RUN_LIMIT = Duration.ofMinutes(5);

    private static final ProcedureKind KIND = ProcedureKind.PASSWORD_ROTATION;

    /**
     * What the members have answered.
     *
     * @param run empty if another installation has ended the check
     * @param refusal which members don't agree
     */
    record Check(RotationRequest request, Optional<ProcedureRun> run, Optional<String> refusal) {

        void start() {
            end(ProcedureRequests::start);
        }

        void cancel() {
            end((view, _) -> ProcedureRequests.cancel(view));
        }

        private void end(BiFunction<ClusterView, Long, ProcedureState> next) {
            run.map(ProcedureRun::number)
                    .ifPresent(number ->
                            ProcedureFlow.change(
                                    request.cluster,
                                    view ->
                                            in(view, Phase.CHECKING)
                                                            .filter(same -> same.number() == number)
                                                            .isPresent()
                                                    ? next.apply(view, number)
                                                    : view.procedures()));
        }
    }

    /** Asks the members to compare their next passwords, and leaves the request open. */
    Check check() {
        Map<String, String> arguments =
                cluster.citus() ? Map.of(RoutinePlans.ALL_GROUPS, "true") : Map.of();
        ProcedureFlow.change(
                cluster,
                view ->
                        in(view, Phase.CHECKING).isPresent() || isRunning(view)
                                ? view.procedures()
                                : ProcedureRequests.check(
                                        view, KIND, arguments, session.clock().instant()));
        Optional<String> silence = Waiting.until(session, ANSWER_LIMIT, this::missingAnswers);
        Optional<ProcedureRun> checked = in(cluster.read(), Phase.CHECKING);
        return new Check(
                this, checked, silence.or(() -> checked.flatMap(RotationRequest::objections)));
    }

    /** Why the agents have given up the last rotation, if they have. */
    Optional<String> failure() {
        return in(cluster.read(), Phase.FAILED)
                .map(run -> "the rotation was given up: " + run.detail().replace('\n', ' '));
    }

    private Optional<String> missingAnswers() {
        ClusterView view = cluster.read();
        return in(view, Phase.CHECKING)
                .map(run -> ProcedureRequests.silent(view, run))
                .filter(silent -> !silent.isEmpty())
                .map(silent -> "there is no answer from " + silent);
    }

    /** The agents' advice about {@code next_password} is for files that are edited by hand. */
    private static Optional<String> objections(ProcedureRun run) {
        return Optional.of(
                        run.reports().entrySet().stream()
                                .filter(report -> !report.getValue().ok())
                                .map(report -> objection(report.getKey(), report.getValue().text()))
                                .collect(Collectors.joining(", and ")))
                .filter(text -> !text.isEmpty());
    }

    private static String objection(MemberName member, String text) {
        if (!text.contains(ReportPhrases.NEXT_PASSWORD_DIFFERS)) {
            return member + " says: " + text;
        }
        return (text.contains(ReportPhrases.GROUP_NOT_READY) ? "another group" : member)
                + " lacks them";
    }

    void awaitEnd() {
        Waiting.until(
                        session,
                        RUN_LIMIT,
                        () ->
                                Optional.of("the " + KIND.title())
                                        .filter(_ -> isRunning(cluster.read())))
                .ifPresent(run -> {
                    throw new CtlException(run + " hasn't ended. See kumkictl list");
                });
    }

    static boolean isRunning(ClusterView view) {
        return view.procedures().of(KIND).filter(ProcedureRun::active).isPresent();
    }

    private static Optional<ProcedureRun> in(ClusterView view, Phase phase) {
        return view.procedures().of(KIND).filter(run -> run.phase() == phase);
    }
}
