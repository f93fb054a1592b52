package io.kumki.ctl.command.base;

import io.kumki.ctl.members.RoleFilter;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Groups;
import io.kumki.dcs.cluster.Member;
import java.util.List;
import java.util.function.ToIntBiFunction;
import picocli.CommandLine.Option;

/** A command that sends a request to each member that the command line chooses by name and role. */
public abstract class MembersCommand extends ClusterCommand {

    @Option(
            names = {"-r", "--role"},
            paramLabel = "ROLE",
            description = "${COMPLETION-CANDIDATES}")
    private RoleFilter role = RoleFilter.any;

    @Option(names = "--force", description = "don't ask for confirmation")
    private boolean force;

    /** Sends a request to one member, and prints the result. */
    @FunctionalInterface
    protected interface Request {
        void send(Member member) throws ApiUnreachableException;
    }

    protected boolean choosesByRole() {
        return role != RoleFilter.any;
    }

    protected boolean forced() {
        return force;
    }

    /**
     * Prints the cluster's table, and returns the exit code of the work on the chosen members.
     *
     * @param words {@code [CLUSTER] [MEMBER...]}
     */
    protected int withChosen(List<String> words, ToIntBiFunction<Groups, List<Member>> work) {
        Target target = target(words);
        try (ClusterAccess cluster = open(target.cluster(), chosenGroup())) {
            Groups groups = cluster.readGroups();
            return work.applyAsInt(
                    groups, new Selection(role, target.members()).choose(this, cluster, groups));
        }
    }

    protected void confirm(String action, List<Member> members) {
        if (!force) {
            Selection.confirm(this, action, members);
        }
    }

    /**
     * Returns the exit code. An unreachable member fails the command, but the others still get the
     * request.
     */
    protected int sendToEach(List<Member> members, String action, Request request) {
        int exitCode = DONE;
        for (Member member : members) {
            try {
                request.send(member);
            } catch (ApiUnreachableException e) {
                print("Failed: " + action + " for member " + member.name() + ", " + e.getMessage());
                exitCode = FAILED;
            }
        }
        return exitCode;
    }
}
