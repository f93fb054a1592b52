package io.kumki.ctl.command.machines;

import io.kumki.ctl.application.NewApplication;
import io.kumki.ctl.command.base.CtlCommand;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.setup.ClientFiles;
import io.kumki.ctl.setup.Clients;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.DescriptionFile;
import io.kumki.ctl.setup.Disk;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands about the applications of a cluster that {@code init} made. */
@Command(
        name = "application",
        description = "Give one more application its role, database and access rule.",
        subcommands = ApplicationCommand.Add.class)
public final class ApplicationCommand extends CtlCommand {
    @Override
    public Integer call() {
        throw wrongUsage("Missing command: add.");
    }

    @Command(
            name = "add",
            sortOptions = false,
            description =
                    "Create a role and its database, and print the password and the connection strings. Run it on a member.")
    static final class Add extends CtlCommand {
        @Parameters(paramLabel = "NAME", description = "such as reports")
        private String name = "";

        @Option(
                names = "--database",
                paramLabel = "NAME",
                description =
                        "default: NAME. With Citus, the distributed database, where the role gets a schema")
        private @Nullable String database;

        @Option(names = "--role", paramLabel = "NAME", description = "default: NAME")
        private @Nullable String role;

        @Option(
                names = "--network",
                paramLabel = "NETWORK",
                split = ",",
                description = "from where it logs in, besides the members' and clients' networks")
        private List<String> networks = new ArrayList<>();

        @Option(
                names = "--new-password",
                description = "replace the password that an earlier run has set")
        private boolean newPassword;

        @Override
        public Integer call() {
            // a wrong name is reported on any machine
            Clients named = application(name);
            Description installed = installed();
            Optional<String> distributed =
                    installed.layout().citus()
                            ? Optional.of(installed.clients().database())
                            : Optional.empty();
            Clients application = distributed.map(this::application).orElse(named);
            try (ClusterAccess cluster = open(installed.name(), OptionalInt.empty())) {
                Optional<String> password =
                        new NewApplication(session(), cluster, application, distributed)
                                .add(
                                        newPassword
                                                ? NewApplication.OldPassword.REPLACE
                                                : NewApplication.OldPassword.KEEP);
                print(ClientFiles.connections(installed, application, password).stripTrailing());
            }
            console()
                    .printError(
                            "Like all applications, it may log in from the members' networks %s and the clients' networks %s."
                                    .formatted(
                                            installed.layout().networks(),
                                            installed.clients().networks()));
            return DONE;
        }

        private Clients application(String defaultDatabase) {
            return new Clients(
                    networks,
                    List.of(),
                    Objects.requireNonNullElse(database, defaultDatabase),
                    Objects.requireNonNullElse(role, name),
                    Optional.empty(),
                    Optional.empty());
        }

        /**
         * The installed description also names the machines that are down, which the connection
         * strings need.
         */
        private Description installed() {
            Path record =
                    session()
                            .surroundings()
                            .nodeFile()
                            .resolveSibling("installed/" + DescriptionFile.NAME);
            if (Files.notExists(record)) {
                throw new CtlException(
                        record
                                + " doesn't exist. Run this command as root on a machine that kumkictl install has set up");
            }
            return DescriptionFile.parse(Disk.read(record), record.toString());
        }
    }
}
