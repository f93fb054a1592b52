package io.kumki.dcs.cluster;

import static io.kumki.dcs.cluster.ProcedureRefusedException.refuseIf;

import io.kumki.dcs.cluster.ProcedureRequests.Plan;
import java.util.Map;

/**
 * What etcd's keys must show before a rolling restart or a password rotation. The members check the
 * rest.
 */
public final class RoutinePlans {
    /** If it is {@code true}, only members with a pending restart are restarted. */
    public static final String PENDING = "pending";

    /** Says that all Citus groups rotate their passwords, so that the superuser's may change. */
    public static final String ALL_GROUPS = "all_groups";

    private RoutinePlans() {}

    static Plan rollingRestart(ClusterView view, Map<String, String> arguments) {
        ProcedureRequests.allowOnly(arguments, PENDING, WaitLimit.MAX_WAIT, WaitLimit.GIVE_UP);
        String pending = arguments.getOrDefault(PENDING, "false");
        refuseIf(
                !pending.matches("true|false"),
                "\"pending\" is \"" + pending + "\", but must be true or false");
        refuseIf(view.leader().isEmpty(), "the cluster has no leader. See kumkictl why");
        refuseIf(
                view.failover().present(),
                "a switchover is requested. Wait for it, or run kumkictl flush switchover");
        Map<String, String> values =
                WaitLimit.parse(arguments, ProcedureRefusedException::new).fields();
        values.put(PENDING, pending);
        return new Plan(
                values,
                order(view)
                        + (pending.equals("true")
                                ? "\nMembers without a pending restart are skipped."
                                : ""));
    }

    private static String order(ClusterView view) {
        MemberName leader = view.leader().orElseThrow();
        ClusterSettings settings = ProcedureRequests.settings(view);
        if (view.members().size() == 1) {
            return leader + " restarts. There is no standby that could take over.";
        }
        String standbys = "The standbys restart one by one. Then " + leader;
        if (settings.standbyCluster().isPresent()) {
            return standbys + " restarts.";
        }
        boolean commitsWait =
                settings.synchronousMode() != ClusterSettings.SynchronousMode.OFF
                        && settings.synchronousModeStrict()
                        && view.members().values().stream()
                                        .filter(member -> !member.name().equals(leader))
                                        .filter(view::siteMayConfirm)
                                        .count()
                                == 1;
        return standbys
                + " hands over, and restarts as a standby.\nIt restarts as the leader if no standby can take over, or if a limit such as max_connections was lowered."
                + (commitsWait
                        ? "\nWith synchronous_mode_strict, commits wait while the only standby that may confirm them restarts."
                        : "");
    }

    static Plan passwordRotation(ClusterView view, Map<String, String> arguments) {
        ProcedureRequests.allowOnly(arguments, ALL_GROUPS);
        String allGroups = arguments.getOrDefault(ALL_GROUPS, "false");
        refuseIf(
                !allGroups.matches("true|false"),
                "\"all_groups\" is \"" + allGroups + "\", but must be true or false");
        refuseIf(
                ProcedureRequests.settings(view).standbyCluster().isPresent(),
                "a standby cluster has the passwords of its source. Set next_password in both clusters, and rotate in the source");
        refuseIf(
                view.restore()
                        .currentOf(view.systemIdentifier())
                        .filter(last -> last.stage() != RestoreState.Stage.CONFIRMED)
                        .isPresent(),
                "the last restore isn't confirmed, and its undo would bring back the old passwords. Run kumkictl restore --confirm");
        refuseIf(!view.hasRunningPrimary(), "the cluster has no running primary. Start one");
        return new Plan(
                allGroups.equals("true") ? Map.of(ALL_GROUPS, allGroups) : Map.of(),
                "The leader gives each of these roles its next_password. Open connections continue.\nMembers that are down, standby clusters and all other clients of these roles need the new passwords too.");
    }
}
