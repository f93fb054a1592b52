package io.kumki.ctl.command.data;

import io.kumki.ctl.backup.ClusterBackups;
import io.kumki.ctl.backup.ClusterVerification;
import io.kumki.ctl.command.base.ClusterCommand;
import io.kumki.ctl.command.base.ClusterName;
import io.kumki.ctl.command.base.CtlCommand;
import io.kumki.ctl.command.base.FormatOption;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.output.OutputFormat;
import io.kumki.ctl.output.OutputFormat.Missing;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.dcs.cluster.Member;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The commands about backups with pgBackRest. */
@Command(
        name = "backup",
        description = "Take, list, check or verify backups. Without a command it lists them.",
        subcommands = {
            BackupCommand.Run.class,
            BackupCommand.Listing.class,
            BackupCommand.Check.class,
            BackupCommand.Verify.class
        })
public final class BackupCommand extends CtlCommand {

    @Override
    public Integer call() {
        try (ClusterAccess cluster = open(clusterName(null), session().config().citusGroup())) {
            return list(this, cluster, OutputFormat.pretty);
        }
    }

    private static ClusterBackups backups(CtlCommand command, ClusterAccess cluster) {
        existing(cluster);
        return new ClusterBackups(command.session(), cluster.read());
    }

    private static int list(CtlCommand command, ClusterAccess cluster, OutputFormat format) {
        ClusterBackups backups = backups(command, cluster);
        command.print(
                format.format(
                        "Backups: " + cluster.name(), backups.list(format), Missing.LEAVE_OUT));
        backups.remarks().forEach(command.console()::printError);
        return DONE;
    }

    abstract static class Subcommand extends ClusterCommand {
        @Mixin private final ClusterName name = new ClusterName();

        abstract int run(ClusterAccess cluster);

        @Override
        public Integer call() {
            try (ClusterAccess cluster = open(clusterName(name.given()), ownGroup())) {
                return run(cluster);
            }
        }
    }

    @Command(
            name = "run",
            description =
                    "Take a backup now. It may expire an older one, but up to five extra full backups don't count toward the retention.")
    static final class Run extends Subcommand {
        @Option(
                names = "--type",
                paramLabel = "TYPE",
                description =
                        "${COMPLETION-CANDIDATES} (default: diff; the first backup is always full)")
        private ClusterBackups.Type type = ClusterBackups.Type.diff;

        @Option(names = "--on-leader", description = "use the leader even if backup.standby is set")
        private boolean onLeader;

        @Option(
                names = "--new-repository",
                description =
                        "accept that the earlier backups have vanished, and begin with a full one")
        private boolean newRepository;

        @Option(names = "--no-wait", description = "return as soon as the request is accepted")
        private boolean noWait;

        @Override
        protected int run(ClusterAccess cluster) {
            ClusterBackups backups = backups(this, cluster);
            Member member = onLeader || newRepository ? backups.leader() : backups.takenBy();
            String id =
                    newRepository
                            ? backups.requestInNewRepository()
                            : backups.request(member, type);
            print(
                    "Requested a backup on "
                            + member.name()
                            + ". It continues if this command ends.");
            if (!noWait) {
                print(backups.await(member, id));
            }
            return DONE;
        }
    }

    @Command(name = "list", description = "Show the complete backups in the repository.")
    static final class Listing extends Subcommand {
        @Mixin private final FormatOption format = new FormatOption();

        @Override
        protected int run(ClusterAccess cluster) {
            return list(this, cluster, format.chosen());
        }
    }

    @Command(
            name = "check",
            description =
                    "Test WAL archiving, the age of the backups, and each member's access to the repository.")
    static final class Check extends Subcommand {
        @Override
        protected int run(ClusterAccess cluster) {
            return backups(this, cluster).check() ? DONE : FAILED;
        }
    }

    @Command(
            name = "verify",
            description =
                    "Restore the newest backup and its WAL into a scratch directory, check the data, and remove it.")
    static final class Verify extends Subcommand {
        @Option(
                names = "--member",
                paramLabel = "NAME",
                description = "default: a streaming standby, or else the leader")
        private @Nullable String member;

        @Option(names = "--no-wait", description = "return as soon as it has begun")
        private boolean noWait;

        @Option(names = "--last", description = "only show the newest result")
        private boolean last;

        @Option(names = "--cancel", description = "stop a running verification")
        private boolean cancel;

        @Override
        protected int run(ClusterAccess cluster) {
            if (last && cancel) {
                throw new CtlException("use either --last or --cancel");
            }
            ClusterBackups backups = backups(this, cluster);
            ClusterVerification verification = new ClusterVerification(backups);
            if (last || cancel) {
                Collection<Member> members =
                        member == null
                                ? backups.view().members().values()
                                : List.of(verification.member(Optional.of(member)));
                boolean good = last ? verification.last(members) : verification.cancel(members);
                return good ? DONE : FAILED;
            }
            Member chosen = verification.member(Optional.ofNullable(member));
            String id = verification.start(chosen);
            print(
                    "Began a verification on "
                            + chosen.name()
                            + ". It continues if this command ends.");
            return noWait || verification.await(chosen, id) ? DONE : FAILED;
        }
    }
}
