package io.kumki.ctl.procedure;

import io.kumki.ctl.console.AbortedException;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.console.Progress;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Waiting;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRefusedException;
import io.kumki.dcs.cluster.ProcedureRequests;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ProcedureRun.Phase;
import io.kumki.dcs.cluster.ProcedureState;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Takes a procedure of any kind through its check, the question and its progress. A refusal or a
 * failure is a {@link CtlException}.
 */
public record ProcedureClient(Session session, ClusterAccess cluster) {
    /** An agent that knows the kind begins its check at once, and says so if it takes long. */
    private static final Duration ANSWER_LIMIT = Duration.ofMinutes(1);

    private static final Duration INTERVAL = Duration.ofMillis(250);

    /** The members write the key too. */
    private static final int WRITE_TRIES = 20;

    /** What follows the check. */
    public enum Mode {
        CHECK_ONLY,
        ASK,
        FORCE;

        public static Mode of(boolean checkOnly, boolean force) {
            if (checkOnly) {
                return CHECK_ONLY;
            }
            return force ? FORCE : ASK;
        }
    }

    /**
     * Prints the members' reports and the plan. Then it starts the run, and follows it to its end.
     */
    public void run(ProcedureKind kind, Map<String, String> arguments, Mode mode) {
        long number =
                update(view ->
                                ProcedureRequests.check(
                                        view, kind, arguments, session.clock().instant()))
                        .run()
                        .orElseThrow()
                        .number();
        try {
            print("Checking the " + kind.title() + " of cluster " + cluster.name());
            showCheck(number);
            if (mode == Mode.CHECK_ONLY) {
                print("No obstacle was found. Nothing was changed.");
                return;
            }
            if (mode == Mode.ASK && !session.console().confirm("Begin the " + kind.title() + "?")) {
                throw new AbortedException();
            }
            update(view -> ProcedureRequests.start(view, number));
        } finally {
            withdraw(number);
        }
        print(
                "Started. The agents continue if this command ends; kumkictl list shows the progress.");
        follow(number);
    }

    private void showCheck(long number) {
        Waiting.until(
                session,
                ANSWER_LIMIT,
                () -> awaited(number, (run, name) -> !run.reports().containsKey(name)));
        Waiting.until(
                session,
                Duration.ofDays(1),
                () -> awaited(number, (run, name) -> run.reports().containsKey(name)));
        ClusterView view = cluster.read();
        ProcedureRun run = allowed(() -> ProcedureRequests.checking(view, number));
        run.reports()
                .forEach((name, report) -> {
                    if (!report.text().isEmpty()) {
                        print(
                                "  "
                                        + name
                                        + (report.ok() ? ":\n" : " can't take part:\n")
                                        + report.text().indent(4).stripTrailing());
                    }
                });
        allowed(() -> ProcedureRequests.start(view, number));
        print(run.detail());
    }

    private Optional<String> awaited(long number, BiPredicate<ProcedureRun, MemberName> counts) {
        ClusterView view = cluster.read();
        ProcedureRun run = allowed(() -> ProcedureRequests.checking(view, number));
        return ProcedureRequests.silent(view, run).stream()
                .filter(name -> counts.test(run, name))
                .findFirst()
                .map(name -> "the check of " + name);
    }

    private void withdraw(long number) {
        update(view ->
                view.procedures()
                                .run()
                                .filter(run ->
                                        run.number() == number && run.phase() == Phase.CHECKING)
                                .isPresent()
                        ? ProcedureRequests.cancel(view)
                        : view.procedures());
    }

    /** Ends a run of one of these kinds. */
    public void cancel(Set<ProcedureKind> kinds) {
        update(view -> {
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
        String shown = "";
        try (Progress _ =
                session.console().progress("kumkictl why shows what each member is doing")) {
            while (true) {
                ProcedureRun run =
                        cluster.read()
                                .procedures()
                                .run()
                                .filter(last -> last.number() == number)
                                .orElseThrow(() ->
                                        new CtlException(
                                                "etcd no longer shows this request. See kumkictl list"));
                if (run.phase() == Phase.FAILED) {
                    throw new CtlException(
                            "the " + run.kind().title() + " was given up: " + run.detail());
                }
                if (!run.detail().equals(shown)) {
                    shown = run.detail();
                    print(shown);
                }
                if (!run.active()) {
                    return;
                }
                session.sleep(INTERVAL);
            }
        }
    }

    private ProcedureState update(Function<ClusterView, ProcedureState> change) {
        for (int tries = 1; ; tries++) {
            ClusterView view = cluster.read();
            ProcedureState next = allowed(() -> change.apply(view));
            if (next.equals(view.procedures())
                    || !(cluster.write(cluster.store().putProcedure(next))
                            instanceof WriteOutcome.Rejected(String reason))) {
                return next;
            }
            if (tries == WRITE_TRIES) {
                throw new CtlException(
                        "etcd refused the change, so run the command again (" + reason + ")");
            }
        }
    }

    private static <T> T allowed(Supplier<T> request) {
        try {
            return request.get();
        } catch (ProcedureRefusedException e) {
            throw new CtlException(String.valueOf(e.getMessage()), e);
        }
    }

    private void print(String text) {
        session.console().print(text);
    }
}
