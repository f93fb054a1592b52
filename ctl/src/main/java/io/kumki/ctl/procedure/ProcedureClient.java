package io.kumki.ctl.procedure;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.EachGroup;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Waiting;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRequests;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ProcedureRun.Phase;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;

/** The requests in the key {@code procedure}. A refusal or a failure is a {@link CtlException}. */
public record ProcedureClient(Session session, ClusterAccess cluster) {
    /** An agent that knows the kind begins its check at once, and says so if it takes long. */
    private static final Duration ANSWER_LIMIT = Duration.ofMinutes(1);

    /**
     * Prints the members' reports and the plan. Then it starts the run, and follows it to its end.
     */
    public void run(ProcedureKind kind, Map<String, String> arguments, ProcedureFlow.Mode mode) {
        long number = request(kind, arguments);
        print("Checking the " + kind.title() + " of cluster " + cluster.name());
        ProcedureFlow.Request request =
                new ProcedureFlow.Request(
                        () -> showCheck(number, true),
                        "Begin the " + kind.title() + "?",
                        () ->
                                ProcedureFlow.change(
                                        cluster, view -> ProcedureRequests.start(view, number)),
                        () -> ProcedureFlow.withdraw(cluster, number));
        if (flow().begin(request, mode)) {
            follow(number);
        }
    }

    /** Prints the reports and the plan of one Citus group, and leaves no request behind. */
    void check(ProcedureKind kind, Map<String, String> arguments) {
        print("Checking the " + kind.title() + " of group " + EachGroup.number(cluster));
        long number = request(kind, arguments);
        try {
            showCheck(number, true);
        } finally {
            ProcedureFlow.withdraw(cluster, number);
        }
    }

    /** Runs what the operator has seen in {@link #check}. The members check it again. */
    void runAsChecked(ProcedureKind kind, Map<String, String> arguments) {
        long number = request(kind, arguments);
        boolean started = false;
        try {
            showCheck(number, false);
            ProcedureFlow.change(cluster, view -> ProcedureRequests.start(view, number));
            started = true;
        } finally {
            if (!started) {
                ProcedureFlow.withdraw(cluster, number);
            }
        }
        follow(number);
    }

    private long request(ProcedureKind kind, Map<String, String> arguments) {
        return ProcedureFlow.change(
                        cluster,
                        view ->
                                ProcedureRequests.check(
                                        view, kind, arguments, session.clock().instant()))
                .run()
                .orElseThrow()
                .number();
    }

    /**
     * @param inFull otherwise it prints only obstacles
     */
    private void showCheck(long number, boolean inFull) {
        Waiting.until(
                session,
                ANSWER_LIMIT,
                () -> awaited(number, (run, name) -> !run.reports().containsKey(name)));
        Waiting.until(
                session,
                Duration.ofDays(1),
                () -> awaited(number, (run, name) -> run.reports().containsKey(name)));
        ClusterView view = cluster.read();
        ProcedureRun run = ProcedureFlow.allowed(() -> ProcedureRequests.checking(view, number));
        run.reports()
                .forEach((name, report) -> {
                    if (inFull || !report.ok()) {
                        flow().printReport(name, report.ok(), report.text());
                    }
                });
        ProcedureFlow.allowed(() -> ProcedureRequests.start(view, number));
        if (inFull) {
            print(run.detail());
        }
    }

    private Optional<String> awaited(long number, BiPredicate<ProcedureRun, MemberName> counts) {
        ClusterView view = cluster.read();
        ProcedureRun run = ProcedureFlow.allowed(() -> ProcedureRequests.checking(view, number));
        return ProcedureRequests.silent(view, run).stream()
                .filter(name -> counts.test(run, name))
                .findFirst()
                .map(name -> "the check of " + name);
    }

    /** Ends a run of one of these kinds. */
    public void cancel(Set<ProcedureKind> kinds) {
        ProcedureFlow.change(
                cluster,
                view -> {
                    view.procedures()
                            .active()
                            .filter(run -> !kinds.contains(run.kind()))
                            .ifPresent(run -> {
                                throw new CtlException(
                                        "the "
                                                + run.kind().title()
                                                + " is in progress. Cancel it with its own command");
                            });
                    return ProcedureRequests.cancel(view);
                });
        print("Cancelled.");
    }

    /** Prints each step of a run that was started, and its result. */
    public void follow(long number) {
        flow().follow(() -> {
            ProcedureRun run = started(number);
            return run.active() ? List.of(run.detail()) : List.of();
        });
        print(started(number).detail());
    }

    private ProcedureRun started(long number) {
        ProcedureRun run =
                cluster.read()
                        .procedures()
                        .run()
                        .filter(last -> last.number() == number)
                        .orElseThrow(() ->
                                new CtlException(
                                        "etcd no longer shows this request. See kumkictl list"));
        if (run.phase() == Phase.FAILED) {
            throw new CtlException("the " + run.kind().title() + " was given up: " + run.detail());
        }
        return run;
    }

    private ProcedureFlow flow() {
        return new ProcedureFlow(session);
    }

    private void print(String text) {
        session.console().print(text);
    }
}
