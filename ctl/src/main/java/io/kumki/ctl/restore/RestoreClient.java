package io.kumki.ctl.restore;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.doctor.LossWarnings;
import io.kumki.ctl.output.Timestamps;
import io.kumki.ctl.procedure.ProcedureFlow;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Waiting;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.GroupRestores;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureStatus;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.RestoreState.Generation;
import io.kumki.dcs.cluster.RestoreState.Phase;
import io.kumki.dcs.cluster.RestoreStatus;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The requests in the key {@code restore} of each Citus group. An ordinary cluster is one group. A
 * refusal is a {@link CtlException}.
 */
public record RestoreClient(Session session, ClusterAccess cluster, ProcedureFlow.Mode mode) {

    /** For a member that doesn't say that it is at work. One that does has a limit of its own. */
    private static final Duration ANSWER_LIMIT = Duration.ofMinutes(2);

    /** Returns false if the agents had to undo it. */
    public boolean run(RestorePlan plan) {
        print(plan.title());
        long number =
                update(all -> all.check(plan.target(), plan.members(), session.clock().instant()))
                        .firstEntry()
                        .getValue()
                        .request()
                        .orElseThrow()
                        .number();
        ProcedureFlow.Request request =
                new ProcedureFlow.Request(
                        () -> showCheck(number, plan),
                        "Replace the data of cluster " + cluster.name() + "?",
                        () -> update(all -> all.start(number)),
                        () -> update(all -> all.withdraw(number)));
        return !flow().begin(request, mode)
                || follow().filter(result -> result.number() == number).isPresent();
    }

    private void showCheck(long number, RestorePlan plan) {
        Waiting.until(
                session,
                ANSWER_LIMIT,
                () ->
                        awaited(
                                number,
                                (view, request) ->
                                        new RestoreStatus(view).silent(request).stream()));
        Waiting.until(
                session,
                Duration.ofDays(1),
                () ->
                        awaited(
                                number,
                                (view, request) ->
                                        Stream.of(request.member())
                                                .filter(name ->
                                                        !request.detail().isEmpty()
                                                                && !request.reports()
                                                                        .containsKey(name)
                                                                && view.member(name).isPresent())));
        views().values().stream()
                .flatMap(view -> own(view, number))
                .forEach(request ->
                        new TreeMap<>(request.reports())
                                .forEach((name, report) ->
                                        flow().printReport(name, report.ok(), report.text())));
        ProcedureFlow.allowed(() -> new GroupRestores(views()).start(number));
        views().values().forEach(new LossWarnings(session)::ofReplacedData);
        print(plan.effect());
    }

    private Optional<String> awaited(
            long number,
            BiFunction<ClusterView, RestoreState.Request, Stream<MemberName>> members) {
        return views().values().stream()
                .flatMap(view -> own(view, number).flatMap(request -> members.apply(view, request)))
                .findFirst()
                .map(name -> "the check of " + name);
    }

    private static Stream<RestoreState.Request> own(ClusterView view, long number) {
        return view
                .restore()
                .requestIn(Phase.CHECKING)
                .filter(request -> request.number() == number)
                .stream();
    }

    /** Writes only if the keys are unchanged since the question. */
    public void confirm() {
        SortedMap<Integer, RestoreState> confirmed =
                ProcedureFlow.allowed(() -> new GroupRestores(views()).confirm());
        boolean undone =
                new RestoreStatus(cluster.read()).current().filter(Generation::undoes).isPresent();
        flow().ask(
                        "Permanently delete the data from before the "
                                + (undone ? "undo" : "restore")
                                + " of cluster "
                                + cluster.name()
                                + "?",
                        mode);
        update(_ -> confirmed);
        print(
                "Confirmed. Each member deletes its kept data once its server runs with the new data.");
    }

    public void cancel() {
        update(GroupRestores::cancel);
        print("Cancelled. No data was replaced.");
    }

    /**
     * Prints the agents' steps until they are done, and returns the generation that the cluster
     * then has.
     */
    public Optional<Generation> follow() {
        flow().follow(this::activities);
        RestoreStatus status = new RestoreStatus(cluster.read());
        print(summary(status));
        return status.current();
    }

    private List<String> activities() {
        SortedMap<Integer, ClusterView> views = views();
        List<String> failures =
                lines(
                        views,
                        view ->
                                view.restore()
                                        .requestIn(Phase.FAILED)
                                        .map(failed ->
                                                "the "
                                                        + (failed.undoes() ? "undo" : "restore")
                                                        + " failed, and no data was replaced: "
                                                        + failed.detail()));
        if (failures.isEmpty()) {
            return lines(views, view -> view.procedure().map(ProcedureStatus::activity));
        }
        RestoreStatus status = new RestoreStatus(cluster.read());
        if (status.current().filter(last -> last.stage() == RestoreState.Stage.KEPT).isPresent()) {
            print(summary(status));
        }
        throw new CtlException(String.join("\n", failures));
    }

    private List<String> lines(
            SortedMap<Integer, ClusterView> views, Function<ClusterView, Optional<String>> text) {
        List<String> lines = new ArrayList<>();
        views.forEach((group, view) ->
                text.apply(view)
                        .ifPresent(line ->
                                lines.add(
                                        cluster.citus() ? "Group " + group + ": " + line : line)));
        return lines;
    }

    /** Which data the cluster has, and what the operator can do next. */
    private static String summary(RestoreStatus status) {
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

    private SortedMap<Integer, RestoreState> update(
            Function<GroupRestores, SortedMap<Integer, RestoreState>> change) {
        return ProcedureFlow.update(
                () -> change.apply(new GroupRestores(views())),
                next ->
                        cluster.write(
                                cluster.citus()
                                        ? cluster.store().putRestores(next)
                                        : cluster.store()
                                                .putRestore(next.firstEntry().getValue())));
    }

    private SortedMap<Integer, ClusterView> views() {
        return cluster.readGroups().views();
    }

    private ProcedureFlow flow() {
        return new ProcedureFlow(session);
    }

    private void print(String text) {
        session.console().print(text);
    }
}
