package io.kumki.ctl.command.machines;

import io.kumki.ctl.command.base.CtlCommand;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.setup.AuthorityFiles;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.KeyPurpose;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code certificates issue}, which the chart's Jobs and {@code compose/prepare} run. */
@Command(
        name = "issue",
        description = "Write a key and its certificate, for a cluster that init didn't create.")
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class IssueCommand extends CtlCommand {

    @Parameters(index = "0", paramLabel = "NAME", description = "writes NAME.key and NAME.crt")
    private String name;

    @Parameters(
            index = "1..*",
            arity = "1..*",
            paramLabel = "HOST",
            description = "a host name or an IP address")
    private List<String> hosts;

    @Option(
            names = "--ca",
            paramLabel = "CA",
            defaultValue = "ca",
            description =
                    "signs with CA.key and CA.crt, and creates both if CA.crt is missing (default: ca)")
    private String authority;

    @Option(
            names = "--directory",
            paramLabel = "DIR",
            defaultValue = ".",
            description = "where the files are (default: the current directory)")
    private Path directory;

    @Option(
            names = "--cluster",
            paramLabel = "NAME",
            defaultValue = "kumki",
            description = "the cluster's name in the subject (default: kumki)")
    private String cluster;

    @Option(
            names = "--years",
            paramLabel = "N",
            defaultValue = "2",
            description = "how long the certificate is valid (default: 2)")
    private int years;

    @Option(names = "--server-only", description = "no client can log in with the certificate")
    private boolean serverOnly;

    @Override
    public Integer call() {
        check();
        try {
            new AuthorityFiles(directory, cluster, authority)
                    .issue(
                            name,
                            hosts,
                            session().clock().instant(),
                            years,
                            serverOnly ? KeyPurpose.SERVER : KeyPurpose.SERVER_AND_CLIENT);
        } catch (IOException e) {
            throw new CtlException("can't write to " + directory + ": " + Disk.reason(e), e);
        }
        print("Wrote %1$s.key and %1$s.crt.".formatted(directory.resolve(name)));
        return DONE;
    }

    private void check() {
        requireName("NAME", name);
        requireName("--ca", authority);
        requireName("--cluster", cluster);
        if (name.equals(authority)) {
            throw wrongUsage(
                    "NAME is '" + name + "', which would overwrite the CA. Choose another name.");
        }
        if (years < 1 || years > AuthorityFiles.LIFE_YEARS) {
            throw wrongUsage(
                    "--years is %d. Give a number from 1 to %d."
                            .formatted(years, AuthorityFiles.LIFE_YEARS));
        }
        for (String host : hosts) {
            if (!AuthorityFiles.isHost(host)) {
                throw wrongUsage(
                        "HOST is '"
                                + host
                                + "'. Give a host name or an IP address, without a port.");
            }
        }
    }

    private void requireName(String key, String value) {
        if (!value.matches("\\w[\\w.-]{0,62}")) {
            throw wrongUsage(
                    "%s is '%s'. Use at most 63 letters, digits and . _ -".formatted(key, value));
        }
    }
}
