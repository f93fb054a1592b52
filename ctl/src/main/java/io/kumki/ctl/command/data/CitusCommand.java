package io.kumki.ctl.command.data;

import io.kumki.ctl.citus.Formation;
import io.kumki.ctl.citus.FormationStatus;
import io.kumki.ctl.citus.GroupRemoval;
import io.kumki.ctl.citus.RolePassword;
import io.kumki.ctl.citus.ShardMoves;
import io.kumki.ctl.command.base.ClusterName;
import io.kumki.ctl.command.base.CtlCommand;
import io.kumki.ctl.command.base.FormatOption;
import io.kumki.ctl.console.AbortedException;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.output.OutputFormat.Missing;
import io.kumki.dcs.OperatorStore;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands about the groups of a Citus cluster. */
@Command(
        name = "citus",
        description = "Show, add, drain, remove or back up the groups of a Citus cluster.",
        subcommands = {
            CitusCommand.Status.class,
            CitusCommand.Add.class,
            CitusCommand.Drain.class,
            CitusCommand.Remove.class,
            CitusAcceptCommand.class,
            CitusCommand.Password.class,
            CitusBackupCommand.class
        })
public final class CitusCommand extends CtlCommand {

    private static final String TRANSFER_MODE =
            "${COMPLETION-CANDIDATES} (default: auto, which needs a primary key or replica identity on every table)";

    @Override
    public Integer call() {
        throw wrongUsage(
                "Missing command: status, add, drain, remove, accept, password or backup.");
    }

    abstract static class FormationCommand extends CtlCommand {

        @Option(names = "--dbname", paramLabel = "NAME", description = "default: citus.database")
        private @Nullable String database;

        Formation formation(@Nullable String name) {
            String chosen =
                    Optional.ofNullable(database)
                            .or(() -> session().config().value("citus.database"))
                            .orElseThrow(() ->
                                    new CtlException(
                                            "the configuration has no citus.database. Use a Citus member's file, or give --dbname"));
            return new Formation(
                    session(),
                    session().open(new OperatorStore.Scope(clusterName(name), true)),
                    chosen);
        }
    }

    abstract static class GroupCommand extends FormationCommand {

        @Parameters(
                arity = "1..2",
                paramLabel = "[CLUSTER_NAME] GROUP",
                hideParamSyntax = true,
                description = "the cluster (default: the configured one) and the group's number")
        private List<String> words = List.of();

        abstract void run(Formation formation, int group);

        @Override
        public Integer call() {
            if (words.size() > 2 || !words.getLast().matches("[0-9]{1,9}")) {
                throw wrongUsage(
                        "Expected [CLUSTER_NAME] GROUP with a number as GROUP, not '"
                                + String.join(" ", words)
                                + "'.");
            }
            try (Formation formation = formation(words.size() == 2 ? words.getFirst() : null)) {
                run(formation, Integer.parseInt(words.getLast()));
            }
            return DONE;
        }

        Consumer<String> confirmUnless(boolean force) {
            return question -> {
                if (!force && !console().confirm(question)) {
                    throw new AbortedException();
                }
            };
        }
    }

    @Command(
            name = "status",
            description = "Show every node: its state, registration, shards and Citus version.")
    static final class Status extends FormationCommand {

        @Mixin private final ClusterName name = new ClusterName();

        @Mixin private final FormatOption format = new FormatOption();

        @Option(names = "--group", paramLabel = "N", description = "only this group")
        private @Nullable Integer group;

        @Override
        public Integer call() {
            try (Formation formation = formation(name.given())) {
                FormationStatus status =
                        FormationStatus.read(
                                formation,
                                group == null ? OptionalInt.empty() : OptionalInt.of(group));
                print(
                        format.chosen()
                                .format(
                                        "Citus cluster: " + formation.cluster().name(),
                                        status.table(),
                                        Missing.LEAVE_OUT));
                status.problems().forEach(problem -> console().printError("Warning: " + problem));
                return status.problems().isEmpty() ? DONE : FAILED;
            }
        }
    }

    @Command(
            name = "add",
            description = "Wait until a group is registered, then move shards to it.")
    static final class Add extends GroupCommand {

        @Option(names = "--shard-transfer-mode", paramLabel = "MODE", description = TRANSFER_MODE)
        private ShardMoves.TransferMode mode = ShardMoves.TransferMode.auto;

        @Option(
                names = "--timeout",
                paramLabel = "SECONDS",
                description = "how long to wait for the registration (default: 300)")
        private int timeoutSeconds = 300;

        @Override
        protected void run(Formation formation, int group) {
            new ShardMoves(formation, group, mode)
                    .add(Duration.ofSeconds(Math.max(0, timeoutSeconds)));
        }
    }

    @Command(
            name = "password",
            description =
                    "Set a role's password, which it also uses between the nodes. Reads it from a prompt or from standard input.")
    static final class Password extends FormationCommand {

        @Parameters(
                arity = "1..2",
                paramLabel = "[CLUSTER_NAME] ROLE",
                hideParamSyntax = true,
                description = "the cluster (default: the configured one) and an application's role")
        private List<String> words = List.of();

        @Override
        public Integer call() {
            if (words.size() > 2) {
                throw wrongUsage("Expected [CLUSTER_NAME] ROLE. The password isn't an argument.");
            }
            try (Formation formation = formation(words.size() == 2 ? words.getFirst() : null)) {
                new RolePassword(formation, words.getLast()).set(this::askPassword);
            }
            return DONE;
        }

        private String askPassword() {
            String password = console().promptHidden("Password of " + words.getLast());
            if (console().terminal() && !console().promptHidden("Once more").equals(password)) {
                throw new CtlException("the two passwords differ. Nothing was changed");
            }
            return password;
        }
    }

    @Command(name = "drain", description = "Move all shards of a group to the other groups.")
    static final class Drain extends GroupCommand {

        @Option(names = "--shard-transfer-mode", paramLabel = "MODE", description = TRANSFER_MODE)
        private ShardMoves.TransferMode mode = ShardMoves.TransferMode.auto;

        @Option(names = "--force", description = "don't ask for confirmation")
        private boolean force;

        @Override
        protected void run(Formation formation, int group) {
            new ShardMoves(formation, group, mode).drain(confirmUnless(force));
        }
    }

    @Command(
            name = "remove",
            description = "Remove a drained and stopped group from pg_dist_node and etcd.")
    static final class Remove extends GroupCommand {

        @Option(names = "--force", description = "don't ask for confirmation")
        private boolean force;

        @Override
        protected void run(Formation formation, int group) {
            new GroupRemoval(formation, group).run(confirmUnless(force));
        }
    }
}
