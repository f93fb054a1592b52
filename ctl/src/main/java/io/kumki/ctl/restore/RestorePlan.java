package io.kumki.ctl.restore;

import io.kumki.ctl.backup.ClusterBackups;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.output.Timestamps;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Session;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.RestoreStatus;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * A restore or its undo, with the words that explain it to the operator.
 *
 * @param target empty for an undo
 * @param members those whose data an undo uses
 */
public record RestorePlan(
        Optional<Instant> target, List<MemberName> members, String title, String effect) {

    private static final String UNDO_LOSES =
            "All commits since the restore will be only in the kept data.";

    public static RestorePlan toTime(Session session, ClusterAccess cluster, OffsetDateTime time) {
        if (cluster.citus()) {
            return toPoint(session, cluster, time.toInstant());
        }
        RestoreStatus status = new RestoreStatus(cluster.read());
        refuse(status.whyNoRestore());
        return new RestorePlan(
                Optional.of(time.toInstant()),
                List.of(),
                "Plan: restore cluster " + cluster.name() + " to " + Timestamps.iso(time),
                """
                %1$s restores and checks the data while the cluster keeps running.
                Then all servers stop, %1$s starts with the restored data, and the others copy it.
                All commits after the target, in all databases, will be only in the kept data.\
                """
                        .formatted(status.view().leader().orElseThrow()));
    }

    /** Citus groups are consistent with each other only at a restore point. */
    private static RestorePlan toPoint(Session session, ClusterAccess cluster, Instant time) {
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
        return new RestorePlan(
                Optional.of(point),
                List.of(),
                "Plan: restore all groups of cluster "
                        + cluster.name()
                        + " to the restore point "
                        + point,
                "Each group prepares its data while the cluster keeps running. Then all groups change together.\nAll commits after that point, in all databases, will be only in the kept data.");
    }

    public static RestorePlan undo(ClusterAccess cluster, Optional<MemberName> chosen) {
        if (cluster.citus()) {
            return new RestorePlan(
                    Optional.empty(),
                    chosen.stream().toList(),
                    "Plan: undo the restore of all groups of cluster " + cluster.name(),
                    UNDO_LOSES
                            + chosen.map(name ->
                                            "\nWarning: "
                                                    + name
                                                    + " may lack commits that the other groups have.")
                                    .orElse(""));
        }
        RestoreStatus status = new RestoreStatus(cluster.read());
        refuse(status.whyNoUndo(chosen));
        MemberName source = status.undoMember(chosen).orElseThrow();
        MemberName former = status.current().orElseThrow().origin().leader();
        return new RestorePlan(
                Optional.empty(),
                chosen.stream().toList(),
                "Plan: undo the restore of cluster " + cluster.name(),
                "All servers stop, "
                        + source
                        + " starts with its data from before the restore, and the others follow it.\n"
                        + UNDO_LOSES
                        + (source.equals(former)
                                ? ""
                                : "\nWarning: "
                                        + source
                                        + " may lack commits of the former leader "
                                        + former
                                        + "."));
    }

    private static void refuse(Optional<String> reason) {
        if (reason.isPresent()) {
            throw new CtlException(reason.get());
        }
    }
}
