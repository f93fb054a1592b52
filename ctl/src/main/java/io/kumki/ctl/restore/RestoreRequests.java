package io.kumki.ctl.restore;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.console.Progress;
import io.kumki.ctl.output.Timestamps;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Waiting;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.ProcedureStatus;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.RestoreState.Generation;
import io.kumki.dcs.cluster.RestoreState.Phase;
import io.kumki.dcs.cluster.RestoreState.Request;
import io.kumki.dcs.cluster.RestoreStatus;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/** The operator's side of the key {@code restore}. A refusal is a {@link CtlException}. */
public record RestoreRequests(Session session, ClusterAccess cluster) {

    /** The leader reads the repository and waits for its archiver. */
    static final Duration CHECK_LIMIT = Duration.ofMinutes(2);

    static final Duration INTERVAL = Duration.ofMillis(500);

    /** The members write the key too. */
    static final int WRITE_TRIES = 20;

    /** Asks all members to check a request, and prints their reports. */
    public void check(RestoreState seen, Request request) {
        write(seen.with(request));
        Waiting.until(
                session,
                CHECK_LIMIT,
                () -> {
                    ClusterView view = cluster.read();
                    return new RestoreStatus(view)
                            .silent(own(view, request)).stream()
                                    .findFirst()
                                    .map(name -> "the check of " + name);
                });
        ClusterView view = cluster.read();
        printReports(session, own(view, request));
        checked(view, request);
    }

    /** Hands a checked request to the agents. */
    public void start(Request request) {
        update(view -> view.restore().with(checked(view, request).at(Phase.PREPARING, "")));
    }

    private static Request checked(ClusterView view, Request request) {
        Request stored = own(view, request);
        new RestoreStatus(view)
                .whyNoStart(stored)
                .ifPresent(why -> {
                    throw new CtlException(why);
                });
        return stored;
    }

    private static Request own(ClusterView view, Request request) {
        return view.restore()
                .requestIn(Phase.CHECKING)
                .filter(stored -> stored.number() == request.number())
                .orElseThrow(() ->
                        new CtlException("another kumkictl restore has replaced this request"));
    }

    /** Removes a request unless it was started. */
    public void withdraw(Request request) {
        update(view ->
                view.restore()
                                .requestIn(Phase.CHECKING)
                                .filter(stored -> stored.number() == request.number())
                                .isPresent()
                        ? view.restore().withoutRequest()
                        : view.restore());
    }

    public void cancel() {
        update(view ->
                view.restore()
                        .cancelled()
                        .orElseThrow(() ->
                                new CtlException(
                                        "there is nothing to cancel. If a restore has taken effect, use --undo")));
    }

    /** Writes only if the key is unchanged since the operator saw it. */
    public void write(RestoreState next) {
        if (cluster.write(cluster.store().putRestore(next))
                instanceof WriteOutcome.Rejected(String reason)) {
            throw new CtlException(
                    "etcd refused the change, so run the command again (" + reason + ")");
        }
    }

    private void update(Function<ClusterView, RestoreState> change) {
        for (int tries = 1; tries < WRITE_TRIES; tries++) {
            ClusterView view = cluster.read();
            RestoreState next = change.apply(view);
            if (next.equals(view.restore())
                    || cluster.write(cluster.store().putRestore(next)).applied()) {
                return;
            }
        }
        write(change.apply(cluster.read()));
    }

    /**
     * Prints the agents' steps until they are done. There is no limit, because a restore may take
     * days.
     *
     * @return the generation that the cluster then has
     */
    public Optional<Generation> follow() {
        String shown = "";
        try (Progress _ =
                session.console().progress("kumkictl why shows what each member is doing")) {
            while (true) {
                RestoreStatus status = new RestoreStatus(cluster.read());
                Optional<Request> failed = status.view().restore().requestIn(Phase.FAILED);
                if (failed.isPresent()) {
                    if (status.current()
                            .filter(last -> last.stage() == RestoreState.Stage.KEPT)
                            .isPresent()) {
                        session.console().print(summary(status));
                    }
                    throw new CtlException(
                            "the "
                                    + (failed.get().undoes() ? "undo" : "restore")
                                    + " failed, and no data was replaced: "
                                    + failed.get().detail());
                }
                Optional<String> activity =
                        status.view().procedure().map(ProcedureStatus::activity);
                if (activity.isEmpty()) {
                    session.console().print(summary(status));
                    return status.current();
                }
                if (!activity.get().equals(shown)) {
                    shown = activity.get();
                    session.console().print(shown);
                }
                session.sleep(INTERVAL);
            }
        }
    }

    /** Which data the cluster has, and what the operator can do next. */
    static String summary(RestoreStatus status) {
        Generation current = status.current().orElse(null);
        if (current == null) {
            return "This cluster hasn't been restored. To begin: kumkictl restore --to-time TIME";
        }
        String data =
                current.target()
                        .map(target ->
                                "The cluster was restored to "
                                        + Timestamps.iso(target.atOffset(ZoneOffset.UTC))
                                        + ". "
                                        + current.detail())
                        .orElse(
                                "The restore was undone"
                                        + (current.detail().isEmpty()
                                                ? "."
                                                : " after this error: " + current.detail()))
                        .strip();
        return current.stage() == RestoreState.Stage.CONFIRMED
                ? data
                : data
                        + "\nTo delete the replaced data: kumkictl restore --confirm"
                        + (current.undoes() ? "" : "\nTo return to it: kumkictl restore --undo");
    }

    static void printReports(Session session, Request request) {
        new TreeMap<>(request.reports())
                .forEach((name, report) ->
                        session.console()
                                .print(
                                        "  "
                                                + name
                                                + (report.ok() ? ":\n" : " can't take part:\n")
                                                + report.text().indent(4).stripTrailing()));
    }
}
