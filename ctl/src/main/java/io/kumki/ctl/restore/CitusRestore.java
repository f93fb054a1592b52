package io.kumki.ctl.restore;

import io.kumki.ctl.backup.ClusterBackups;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Waiting;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.GroupRestores;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureRefusedException;
import io.kumki.dcs.cluster.ProcedureStatus;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.RestoreState.Phase;
import io.kumki.dcs.cluster.RestoreStatus;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The operator's side of a restore of all Citus groups. A refusal is a {@link CtlException}.
 *
 * @param ask returns if the operator agrees
 */
public record CitusRestore(Session session, ClusterAccess cluster, Consumer<String> ask) {
    /** To the last restore point up to that time. */
    public void restore(Instant time, boolean dryRun) {
        Instant point =
                new ClusterBackups(session, cluster.read())
                        .restorePoints().stream()
                                .filter(known -> !known.isAfter(time))
                                .max(Comparator.naturalOrder())
                                .orElseThrow(() ->
                                        new CtlException(
                                                "there is no restore point up to "
                                                        + time
                                                        + ". See kumkictl citus backup --list"));
        print(
                "Plan: restore all groups of cluster "
                        + cluster.name()
                        + " to the restore point "
                        + point);
        run(
                Optional.of(point),
                List.of(),
                "Each group prepares its data while the cluster keeps running. Then all groups change together.\nAll commits after that point, in all databases, will be only in the kept data.",
                dryRun);
    }

    public void undo(Optional<MemberName> member, boolean dryRun) {
        print("Plan: undo the restore of all groups of cluster " + cluster.name());
        run(
                Optional.empty(),
                member.stream().toList(),
                "All commits since the restore will be only in the kept data."
                        + member.map(name ->
                                        "\nWarning: "
                                                + name
                                                + " may lack commits that the other groups have.")
                                .orElse(""),
                dryRun);
    }

    public void confirm() {
        SortedMap<Integer, RestoreState> confirmed = next(GroupRestores::confirm);
        ask.accept(
                "Permanently delete the replaced data in all groups of cluster "
                        + cluster.name()
                        + "?");
        update(_ -> confirmed);
        print(
                "Confirmed. Each member deletes its kept data once its server runs with the new data.");
    }

    public void cancel() {
        update(GroupRestores::cancel);
        print("Cancelled. No data was replaced.");
    }

    private void run(
            Optional<Instant> target, List<MemberName> members, String effect, boolean dryRun) {
        long number =
                update(all -> all.check(target, members, session.clock().instant()))
                        .firstEntry()
                        .getValue()
                        .request()
                        .orElseThrow()
                        .number();
        boolean started = false;
        try {
            Waiting.until(
                    session,
                    RestoreRequests.CHECK_LIMIT,
                    () ->
                            views().values().stream()
                                    .flatMap(view ->
                                            view.restore().request().stream()
                                                    .flatMap(request ->
                                                            new RestoreStatus(view)
                                                                    .silent(request).stream()))
                                    .findFirst()
                                    .map(name -> "the check of " + name));
            views().values()
                    .forEach(view ->
                            view.restore()
                                    .request()
                                    .ifPresent(request ->
                                            RestoreRequests.printReports(session, request)));
            next(all -> all.start(number));
            print(effect);
            if (dryRun) {
                return;
            }
            ask.accept("Replace the data of cluster " + cluster.name() + "?");
            update(all -> all.start(number));
            started = true;
        } finally {
            if (!started) {
                update(all -> all.withdraw(number));
            }
        }
        print(
                "Started. The agents continue if this command ends; kumkictl restore shows the progress.");
        follow();
    }

    /** Prints the groups' steps until all are done. */
    public void follow() {
        List<String> shown = List.of();
        while (true) {
            SortedMap<Integer, ClusterView> views = views();
            List<String> failures =
                    lines(
                            views,
                            view ->
                                    view.restore()
                                            .requestIn(Phase.FAILED)
                                            .map(RestoreState.Request::detail));
            if (!failures.isEmpty()) {
                throw new CtlException(
                        "it failed, and no data was replaced:\n" + String.join("\n", failures));
            }
            List<String> activities =
                    lines(views, view -> view.procedure().map(ProcedureStatus::activity));
            if (activities.isEmpty()) {
                print(RestoreRequests.summary(new RestoreStatus(cluster.read())));
                return;
            }
            activities.stream().filter(Predicate.not(shown::contains)).forEach(this::print);
            shown = activities;
            session.sleep(RestoreRequests.INTERVAL);
        }
    }

    private static List<String> lines(
            SortedMap<Integer, ClusterView> views, Function<ClusterView, Optional<String>> text) {
        return views.entrySet().stream()
                .flatMap(group ->
                        text
                                .apply(group.getValue())
                                .map(line -> "Group " + group.getKey() + ": " + line)
                                .stream())
                .toList();
    }

    private SortedMap<Integer, RestoreState> update(
            Function<GroupRestores, SortedMap<Integer, RestoreState>> change) {
        for (int tries = 1; ; tries++) {
            SortedMap<Integer, RestoreState> next = next(change);
            if (!(cluster.write(cluster.store().putRestores(next))
                    instanceof WriteOutcome.Rejected(String reason))) {
                return next;
            }
            if (tries == RestoreRequests.WRITE_TRIES) {
                throw new CtlException(
                        "etcd refused the change, so run the command again (" + reason + ")");
            }
        }
    }

    private SortedMap<Integer, RestoreState> next(
            Function<GroupRestores, SortedMap<Integer, RestoreState>> change) {
        try {
            return change.apply(new GroupRestores(views()));
        } catch (ProcedureRefusedException e) {
            throw new CtlException(String.valueOf(e.getMessage()), e);
        }
    }

    private SortedMap<Integer, ClusterView> views() {
        return cluster.readGroups().views();
    }

    private void print(String text) {
        session.console().print(text);
    }
}
