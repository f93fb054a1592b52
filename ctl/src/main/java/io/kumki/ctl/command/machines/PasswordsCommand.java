package io.kumki.ctl.command.machines;

import io.kumki.ctl.command.base.AllGroups;
import io.kumki.ctl.command.base.ClusterCommand;
import io.kumki.ctl.command.base.ClusterName;
import io.kumki.ctl.command.base.CtlCommand;
import io.kumki.ctl.procedure.GroupProcedures;
import io.kumki.ctl.procedure.GroupRotation;
import io.kumki.ctl.procedure.ProcedureClient;
import io.kumki.ctl.procedure.ProcedureFlow;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.EachGroup;
import io.kumki.ctl.setup.ClusterDirectory;
import io.kumki.ctl.setup.Passwords;
import io.kumki.dcs.cluster.ProcedureKind;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The commands about the roles in {@code postgresql.authentication}. */
@Command(
        name = "passwords",
        description = {
            "Change the passwords of the cluster's own roles.",
            "In a cluster from init, run renew and then the script deploy in its directory. Elsewhere, give each member a next_password and run rotate."
        },
        subcommands = {PasswordsCommand.Renew.class, PasswordsCommand.Rotate.class})
public final class PasswordsCommand extends CtlCommand {
    @Override
    public Integer call() {
        throw wrongUsage("Missing command: renew or rotate.");
    }

    @Command(
            name = "renew",
            description = "Write bundles with new passwords, for a cluster that init made.")
    static final class Renew extends SetupCommand.Change {
        @Override
        protected void run() throws IOException {
            Passwords passwords = write(ClusterDirectory::renewPasswords).passwords();
            print(INSTALL);
            print(
                    "The last installation changes the passwords. Update your safe copy of this directory.");
            print(
                    passwords.find(Passwords.Use.pooler).isPresent()
                            ? "The passwords of the applications, the REST API and the pooler stay. See \"Change passwords\" in docs/tasks/security.md."
                            : "The passwords of the applications and the REST API stay.");
        }
    }

    @Command(
            name = "rotate",
            description = "Give each role the next_password that the members have for it.")
    static final class Rotate extends ClusterCommand {
        @Mixin private final ClusterName name = new ClusterName();

        @Option(
                names = "--dry-run",
                description = "only compare the members' passwords, and show the plan")
        private boolean dryRun;

        @Option(names = "--cancel", description = "end a rotation that hasn't set the passwords")
        private boolean cancel;

        @Option(names = "--force", description = "don't ask for confirmation")
        private boolean force;

        @Mixin private final AllGroups allGroups = new AllGroups();

        @Override
        public Integer call() {
            if (dryRun && cancel) {
                throw wrongUsage("Give only one of --dry-run and --cancel.");
            }
            if (allGroups.given()) {
                try (EachGroup all = allGroups.open(this, clusterName(name.given()))) {
                    if (cancel) {
                        new GroupProcedures(all, ProcedureKind.PASSWORD_ROTATION).cancel();
                    } else {
                        new GroupRotation(all).run(ProcedureFlow.Mode.of(dryRun, force));
                    }
                    return DONE;
                }
            }
            try (ClusterAccess cluster = open(clusterName(name.given()), requiredGroup(!force))) {
                if (cluster.allGroups()) {
                    throw groupNeeded();
                }
                existing(cluster);
                ProcedureClient client = new ProcedureClient(session(), cluster);
                if (cancel) {
                    client.cancel(Set.of(ProcedureKind.PASSWORD_ROTATION));
                } else {
                    client.run(
                            ProcedureKind.PASSWORD_ROTATION,
                            Map.of(),
                            ProcedureFlow.Mode.of(dryRun, force));
                }
                return DONE;
            }
        }
    }
}
