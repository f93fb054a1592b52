package io.kumki.ctl.procedure;

import io.kumki.ctl.console.AbortedException;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.console.Progress;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Session;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureRefusedException;
import io.kumki.dcs.cluster.ProcedureRequests;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ProcedureState;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The operator's side of every cluster-wide operation: check, ask, start or withdraw, and follow. A
 * refusal is a {@link CtlException}.
 */
public record ProcedureFlow(Session session) {

    static final String NO_OBSTACLE = "No obstacle was found. Nothing was changed.";

    private static final Duration INTERVAL = Duration.ofMillis(250);

    /** The members write the same keys. */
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
     * A request that the members are checking.
     *
     * @param showCheck waits for their reports, prints them with the plan, and fails for an
     *     obstacle
     * @param withdraw removes the request unless it was started
     */
    public record Request(Runnable showCheck, String question, Runnable start, Runnable withdraw) {}

    /** Returns false after a mere check. */
    public boolean begin(Request request, Mode mode) {
        boolean started = false;
        try {
            request.showCheck().run();
            if (mode == Mode.CHECK_ONLY) {
                session.console().print(NO_OBSTACLE);
                return false;
            }
            ask(request.question(), mode);
            request.start().run();
            started = true;
        } finally {
            if (!started) {
                request.withdraw().run();
            }
        }
        session.console()
                .print(
                        "Started. The agents continue if this command ends; kumkictl list shows the progress.");
        return true;
    }

    /** Returns if the operator agrees. */
    public void ask(String question, Mode mode) {
        if (mode == Mode.ASK && !session.console().confirm(question)) {
            throw new AbortedException();
        }
    }

    public void printReport(MemberName member, boolean ok, String text) {
        if (!text.isEmpty()) {
            session.console()
                    .print(
                            "  "
                                    + member
                                    + (ok ? ":\n" : " can't take part:\n")
                                    + text.indent(4).stripTrailing());
        }
    }

    /**
     * Prints each new activity until there is none. There is no limit, because a restore may take
     * days.
     */
    public void follow(Supplier<List<String>> activities) {
        List<String> shown = List.of();
        try (Progress _ =
                session.console().progress("kumkictl why shows what each member is doing")) {
            for (List<String> now = activities.get(); !now.isEmpty(); now = activities.get()) {
                now.stream()
                        .filter(Predicate.not(shown::contains))
                        .filter(line -> !line.isEmpty())
                        .forEach(session.console()::print);
                shown = now;
                session.sleep(INTERVAL);
            }
        }
    }

    /**
     * Works out the next contents of the keys and writes them, again if a member wrote in between.
     */
    public static <T> T update(Supplier<T> change, Function<T, WriteOutcome> write) {
        for (int tries = 1; ; tries++) {
            T next = allowed(change);
            if (!(write.apply(next) instanceof WriteOutcome.Rejected(String reason, _))) {
                return next;
            }
            if (tries == WRITE_TRIES) {
                throw new CtlException(
                        "etcd refused the change, so run the command again (" + reason + ")");
            }
        }
    }

    public static <T> T allowed(Supplier<T> request) {
        try {
            return request.get();
        } catch (ProcedureRefusedException e) {
            throw new CtlException(String.valueOf(e.getMessage()), e);
        }
    }

    /** Changes the key {@code procedure}, again if a member wrote in between. */
    public static ProcedureState change(
            ClusterAccess cluster, Function<ClusterView, ProcedureState> change) {
        return update(
                () -> change.apply(cluster.read()),
                next -> cluster.write(cluster.store().putProcedure(next)));
    }

    /** Cancels this request, unless it has started or another one has replaced it. */
    public static void withdraw(ClusterAccess cluster, long number) {
        Predicate<ProcedureRun> open =
                run -> run.number() == number && run.phase() == ProcedureRun.Phase.CHECKING;
        change(
                cluster,
                view ->
                        view.procedures().run().filter(open).isPresent()
                                ? ProcedureRequests.cancel(view)
                                : view.procedures());
    }
}
