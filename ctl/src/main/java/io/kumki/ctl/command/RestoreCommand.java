package io.kumki.ctl.command;

import io.kumki.ctl.console.AbortedException;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.output.Timestamps;
import io.kumki.ctl.restore.CitusRestore;
import io.kumki.ctl.restore.RestoreRequests;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.RestoreState.Generation;
import io.kumki.dcs.cluster.RestoreState.Phase;
import io.kumki.dcs.cluster.RestoreState.Request;
import io.kumki.dcs.cluster.RestoreState.Stage;
import io.kumki.dcs.cluster.RestoreStatus;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Without an option it shows the state of the last restore, and follows one that is in progress.
 */
@Command(name = "restore", description = "Restore the cluster to a point in time, or undo that")
final class RestoreCommand extends CtlCommand {

    @Parameters(
            arity = "0..1",
            paramLabel = "CLUSTER_NAME",
            description = "default: the configured cluster")
    private @Nullable String name;

    @Option(
            names = "--to-time",
            paramLabel = "TIME",
            description = "such as '2026-12-18 10:32:40+01'; default zone: this machine's")
    private @Nullable String time;

    @Option(names = "--undo", description = "return to the data from before the restore")
    private boolean undo;

    @Option(
            names = "--member",
            paramLabel = "NAME",
            description = "with --undo: use this member's data; default: the former leader's")
    private @Nullable String member;

    @Option(names = "--confirm", description = "delete the data that the restore or undo replaced")
    private boolean confirm;

    @Option(names = "--cancel", description = "end a restore that hasn't replaced any data yet")
    private boolean cancel;

    @Option(names = "--dry-run", description = "only show the plan")
    private boolean dryRun;

    @Option(names = "--force", description = "don't ask for confirmation")
    private boolean force;

    @Override
    public Integer call() {
        checkOptions();
        Optional<OffsetDateTime> target =
                Optional.ofNullable(time)
                        .map(text ->
                                Timestamps.parse(text, session().clock())
                                        .orElseThrow(() ->
                                                wrongUsage(
                                                        "Invalid value for '--to-time': '"
                                                                + text
                                                                + "' is not a time such as '2026-12-18 10:32:40+01'")));
        try (ClusterAccess cluster = open(clusterName(name), OptionalInt.empty())) {
            existing(cluster);
            if (cluster.citus()) {
                inAllGroups(new CitusRestore(session(), cluster, this::ask), target);
                return DONE;
            }
            RestoreStatus status = new RestoreStatus(cluster.read());
            RestoreRequests requests = new RestoreRequests(session(), cluster);
            if (target.isPresent()) {
                return restore(requests, status, target.get());
            }
            if (undo) {
                return undo(requests, status);
            }
            if (confirm) {
                confirm(requests, status);
            } else if (cancel) {
                requests.cancel();
                print("Cancelled. No data was replaced.");
            } else {
                requests.follow();
            }
            return DONE;
        }
    }

    private void inAllGroups(CitusRestore groups, Optional<OffsetDateTime> target) {
        if (target.isPresent()) {
            groups.restore(target.get().toInstant(), dryRun);
        } else if (undo) {
            groups.undo(Optional.ofNullable(member).map(MemberName::new), dryRun);
        } else if (confirm) {
            groups.confirm();
        } else if (cancel) {
            groups.cancel();
        } else {
            groups.follow();
        }
    }

    private void checkOptions() {
        if (Stream.of(time != null, undo, confirm, cancel).filter(given -> given).count() > 1) {
            throw wrongUsage("Give only one of --to-time, --undo, --confirm and --cancel.");
        }
        if (dryRun && time == null && !undo) {
            throw wrongUsage("--dry-run needs --to-time or --undo.");
        }
        if (member != null && (!undo || member.isBlank() || member.contains("/"))) {
            throw wrongUsage("--member needs --undo and the name of a member.");
        }
    }

    private int restore(RestoreRequests requests, RestoreStatus status, OffsetDateTime target) {
        refuse(status.whyNoRestore());
        MemberName leader = status.view().leader().orElseThrow();
        print(
                "Plan: restore cluster "
                        + requests.cluster().name()
                        + " to "
                        + Timestamps.iso(target));
        return run(
                requests,
                status,
                Optional.of(target.toInstant()),
                leader,
                """
                %1$s restores and checks the data while the cluster keeps running.
                Then all servers stop, %1$s starts with the restored data, and the others copy it.
                All commits after the target, in all databases, will be only in the kept data.\
                """
                        .formatted(leader));
    }

    private int undo(RestoreRequests requests, RestoreStatus status) {
        Optional<MemberName> chosen = Optional.ofNullable(member).map(MemberName::new);
        refuse(status.whyNoUndo(chosen));
        MemberName source = status.undoMember(chosen).orElseThrow();
        MemberName former = status.current().orElseThrow().origin().leader();
        print("Plan: undo the restore of cluster " + requests.cluster().name());
        return run(
                requests,
                status,
                Optional.empty(),
                source,
                "All servers stop, "
                        + source
                        + " starts with its data from before the restore, and the others follow it.\n"
                        + "All commits since the restore will be only in the kept data."
                        + (source.equals(former)
                                ? ""
                                : "\nWarning: "
                                        + source
                                        + " may lack commits of the former leader "
                                        + former
                                        + "."));
    }

    private int run(
            RestoreRequests requests,
            RestoreStatus status,
            Optional<Instant> target,
            MemberName source,
            String effect) {
        RestoreState seen = status.view().restore();
        Request request =
                new Request(
                        seen.nextNumber(session().clock().instant()),
                        target,
                        source,
                        Phase.CHECKING,
                        Map.of(),
                        "");
        try {
            requests.check(seen, request);
            print(effect);
            if (dryRun) {
                return DONE;
            }
            ask("Replace the data of cluster " + requests.cluster().name() + "?");
            requests.start(request);
        } finally {
            requests.withdraw(request);
        }
        print(
                "Started. The agents continue if this command ends; kumkictl restore shows the progress.");
        return requests.follow().filter(result -> result.number() == request.number()).isPresent()
                ? DONE
                : FAILED;
    }

    private void confirm(RestoreRequests requests, RestoreStatus status) {
        refuse(status.whyNoConfirmation());
        Generation current = status.current().orElseThrow();
        ask(
                "Permanently delete the data from before the "
                        + (current.undoes() ? "undo" : "restore")
                        + " of cluster "
                        + requests.cluster().name()
                        + "?");
        requests.write(
                status.view()
                        .restore()
                        .withoutRequest()
                        .with(current.at(Stage.CONFIRMED, current.timeline(), current.detail())));
        print(
                "Confirmed. Each member deletes its kept data once its server runs with the new data.");
    }

    private void ask(String question) {
        if (!force && !console().confirm(question)) {
            throw new AbortedException();
        }
    }

    private static void refuse(Optional<String> reason) {
        if (reason.isPresent()) {
            throw new CtlException(reason.get());
        }
    }
}
