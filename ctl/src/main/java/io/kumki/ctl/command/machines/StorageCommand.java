package io.kumki.ctl.command.machines;

import io.kumki.ctl.command.base.CtlCommand;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.StorageOptions;
import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The commands about the object store of the backups. They need no running cluster. */
@Command(
        name = "storage",
        description = "Change the keys or other options of the backups' object store.",
        subcommands = StorageCommand.NewOptions.class)
public final class StorageCommand extends CtlCommand {
    @Override
    public Integer call() {
        throw wrongUsage("Missing command: change.");
    }

    @Command(name = "change", description = "Write bundles with new storage options.")
    static final class NewOptions extends SetupCommand.Change {
        @Parameters(
                paramLabel = "FILE",
                description =
                        "pgBackRest's options that change (-: stdin). With repo1-type, they replace all others")
        private String file = "";

        @Override
        protected void run() throws IOException {
            boolean typed = file.equals(STANDARD_INPUT);
            String name = typed ? "the standard input" : file;
            StorageOptions given =
                    StorageOptions.parse(
                            typed ? console().read(Integer.MAX_VALUE) : Disk.read(Path.of(file)),
                            name);
            if (given.values().isEmpty()) {
                throw new CtlException(
                        name + " has no option. Write lines such as repo1-s3-key=KEY");
            }
            write((directory, now) -> directory.changeStorage(given, now));
            print(INSTALL);
            print("Keep the old keys valid until all machines have the new ones.");
        }
    }
}
