package io.kumki.ctl.command.base;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.members.RoleFilter;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Groups;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.SharedAddress;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Which members {@code reload}, {@code restart}, {@code reinit} and {@code flush restart} are
 * about.
 *
 * @param role narrows the members
 * @param names as given; empty: all of the role
 */
public record Selection(RoleFilter role, List<String> names) {

    /**
     * Prints the table and picks the members.
     *
     * @throws CtlException if there are none, or if one shares its REST address
     */
    List<Member> choose(ClusterCommand command, ClusterAccess cluster, Groups groups) {
        return choose(command, cluster, groups, "'" + role + "'");
    }

    /**
     * @param shownRole the role as an error names it
     */
    public List<Member> choose(
            ClusterCommand command, ClusterAccess cluster, Groups groups, String shownRole) {
        List<Member> members = role.members(groups);
        if (members.isEmpty() && names.isEmpty()) {
            throw new CtlException(cluster.name() + " cluster doesn't have any members");
        }
        command.printMembers(cluster, groups);
        List<Member> kept =
                members.stream()
                        .filter(member -> names.isEmpty() || names.contains(member.name().value()))
                        .toList();
        if (kept.isEmpty()) {
            throw new CtlException("No " + shownRole + " among provided members");
        }
        kept.forEach(member -> requireOwnAddress(member, groups, SharedAddress.Service.REST));
        return kept;
    }

    /**
     * Checks that the member's address for this service can't lead to another member.
     *
     * @throws CtlException if another member publishes it too
     */
    public static void requireOwnAddress(
            Member member, Groups groups, SharedAddress.Service service) {
        for (SharedAddress shared : SharedAddress.of(member, groups.members())) {
            if (shared.service() == service) {
                throw new CtlException(
                        "%s, so this command could reach the wrong member. %s"
                                .formatted(shared.text(), SharedAddress.REMEDY));
            }
        }
    }

    /** Asks before the action runs. */
    public static void confirm(ClusterCommand command, String action, List<Member> members) {
        if (!command.console()
                .confirm(
                        "Are you sure you want to " + action + " members " + list(members) + "?")) {
            throw new CtlException("Aborted " + action);
        }
    }

    public static String list(List<Member> members) {
        return members.stream()
                .map(member -> member.name().value())
                .collect(Collectors.joining(", "));
    }
}
