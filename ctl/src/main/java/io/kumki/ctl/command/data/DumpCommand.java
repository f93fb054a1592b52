package io.kumki.ctl.command.data;

import io.kumki.ctl.command.base.ClusterCommand;
import io.kumki.ctl.command.base.CtlCommand;
import io.kumki.ctl.command.base.FormatOption;
import io.kumki.ctl.console.AbortedException;
import io.kumki.ctl.dump.ClusterDumps;
import io.kumki.ctl.output.OutputFormat;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.dcs.cluster.Member;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands about dumps of single databases. */
@Command(
        name = "dump",
        description = "Take, list or load dumps of single databases.",
        subcommands = {DumpCommand.Listing.class, DumpCommand.Run.class, DumpCommand.Load.class})
public final class DumpCommand extends CtlCommand {
    @Override
    public Integer call() {
        throw wrongUsage("Missing command: list, run or load.");
    }

    abstract static class Subcommand extends ClusterCommand {
        @Option(
                names = "--cluster",
                paramLabel = "NAME",
                description = "default: the configured cluster")
        private @Nullable String name;

        @Option(names = "--member", paramLabel = "NAME", description = "use only this member")
        private @Nullable String member;

        abstract int run(String cluster, ClusterDumps dumps);

        @Override
        public Integer call() {
            try (ClusterAccess cluster = open(clusterName(name), ownGroup())) {
                existing(cluster);
                return run(
                        cluster.name(),
                        new ClusterDumps(session(), cluster.read(), Optional.ofNullable(member)));
            }
        }
    }

    @Command(name = "list", description = "Show the dumps of all members.")
    static final class Listing extends Subcommand {
        @Mixin private final FormatOption format = new FormatOption();

        @Override
        protected int run(String cluster, ClusterDumps dumps) {
            print(
                    format.chosen()
                            .format(
                                    "Dumps: " + cluster,
                                    dumps.list(format.chosen()),
                                    OutputFormat.Missing.LEAVE_OUT));
            return dumps.complete() ? DONE : FAILED;
        }
    }

    @Command(name = "run", description = "Take dumps now. They count toward the retention.")
    static final class Run extends Subcommand {
        @Parameters(
                arity = "0..1",
                paramLabel = "DATABASE",
                description = "default: all that the filter selects")
        private @Nullable String database;

        @Override
        protected int run(String cluster, ClusterDumps dumps) {
            print(
                    dumps.perform(
                            dumps.responsible(),
                            "dump",
                            database == null ? Map.of() : Map.of("database", database)));
            return DONE;
        }
    }

    @Command(
            name = "load",
            description = {
                "Load a dump into a database. An existing one is kept under another name.",
                "Its clients can lose commits: those after the dump are only in the kept database."
            })
    static final class Load extends Subcommand {
        @Parameters(index = "0", paramLabel = "FILE", description = "as dump list shows it")
        private String file = "";

        @Parameters(
                index = "1",
                paramLabel = "DATABASE",
                description = "the database to create or replace")
        private String database = "";

        @Option(names = "--force", description = "don't ask for confirmation")
        private boolean force;

        @Option(
                names = "--skip-errors",
                description = "continue after errors that lose no rows, and list them")
        private boolean skipErrors;

        @Override
        protected int run(String cluster, ClusterDumps dumps) {
            Member holder = dumps.holderOf(file);
            dumps.warnOfSlotsIn(database);
            if (!force) {
                print(
                        "If the database "
                                + database
                                + " exists, its sessions are ended, and it is kept under another name.");
                if (!console()
                        .confirm(
                                "Load %s into %s of cluster %s?"
                                        .formatted(file, database, cluster))) {
                    throw new AbortedException();
                }
            }
            print(
                    dumps.perform(
                            holder,
                            "loaddump",
                            Map.of("file", file, "database", database, "skip_errors", skipErrors)));
            return DONE;
        }
    }
}
