package io.kumki.ctl.restore;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.console.Progress;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Waiting;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureStatus;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.RestoreState.Generation;
import io.kumki.dcs.cluster.RestoreState.Phase;
import io.kumki.dcs.cluster.RestoreState.Report;
import io.kumki.dcs.cluster.RestoreState.Request;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/** The operator's side of the key {@code restore}. A refusal is a {@link CtlException}. */
public record RestoreRequests(Session session, ClusterAccess cluster) {

    /** The leader reads the repository and waits for its archiver. */
    private static final Duration CHECK_LIMIT = Duration.ofMinutes(2);

    private static final Duration INTERVAL = Duration.ofMillis(500);

    /** The members write the key too. */
    private static final int WRITE_TRIES = 20;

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
        new TreeMap<>(own(view, request).reports())
                .forEach((name, report) ->
                        session.console()
                                .print(
                                        "  "
                                                + name
                                                + (report.ok() ? ":\n" : " can't take part:\n")
                                                + report.text().indent(4).stripTrailing()));
        checked(view, request);
    }

    /** Hands a checked request to the agents. */
    public void start(Request request) {
        update(view -> view.restore().with(checked(view, request).at(Phase.PREPARING, "")));
    }

    private static Request checked(ClusterView view, Request request) {
        Request stored = own(view, request);
        List<MemberName> silent = new RestoreStatus(view).silent(stored);
        if (!silent.isEmpty()) {
            throw new CtlException(
                    "no answer from "
                            + silent
                            + ". Patroni and older versions of Kumki can't take part: upgrade such members, or remove them. Nothing was changed");
        }
        if (!stored.reports().values().stream().allMatch(Report::ok)) {
            throw new CtlException("not all members can take part. Nothing was changed");
        }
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
                        session.console().print(status.summary());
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
                    session.console().print(status.summary());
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
}
