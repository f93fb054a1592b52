package io.kumki.ctl.command.inspect;

import io.kumki.ctl.command.base.Selection;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.members.RoleFilter;
import io.kumki.ctl.members.ServerAddress;
import io.kumki.ctl.session.Groups;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.SharedAddress;
import java.util.Comparator;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code dsn} and {@code query} that choose one member. */
final class MemberChoice {

    @Option(
            names = {"-r", "--role"},
            paramLabel = "ROLE",
            description =
                    "the first running member with this role: ${COMPLETION-CANDIDATES} (default: leader)")
    private @Nullable RoleFilter role;

    @Option(
            names = {"-m", "--member"},
            paramLabel = "NAME",
            description = "this member")
    private @Nullable String member;

    void check() {
        if (role != null && member != null) {
            throw new CtlException("--role and --member are mutually exclusive options");
        }
    }

    RoleFilter role() {
        return role != null ? role : member != null ? RoleFilter.any : RoleFilter.leader;
    }

    Optional<ServerAddress> find(Groups groups) {
        return role().members(groups).stream()
                .filter(m -> member == null || m.name().value().equals(member))
                .sorted(Comparator.comparing(m -> !m.status().running()))
                .flatMap(m -> addressOf(m, groups).stream())
                .findFirst();
    }

    /** All standbys use the leader's address, so another member's mistake doesn't block it. */
    private static Optional<ServerAddress> addressOf(Member chosen, Groups groups) {
        if (!groups.viewOf(chosen).leadership().heldBy(chosen.name())) {
            Selection.requireOwnAddress(chosen, groups, SharedAddress.Service.SERVER);
        }
        return ServerAddress.of(chosen);
    }

    String noConnection() {
        return "No connection"
                + (member != null
                        ? " to member " + member
                        : role != null ? " to role '" + role + "'" : "")
                + " is available";
    }
}
