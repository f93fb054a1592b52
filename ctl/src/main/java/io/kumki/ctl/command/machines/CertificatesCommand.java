package io.kumki.ctl.command.machines;

import io.kumki.ctl.command.base.CtlCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that write new certificates. They need no running cluster. */
@Command(
        name = "certificates",
        description = "Renew, import or issue certificates, or replace their CAs.",
        subcommands = {
            CertificatesCommand.Renew.class,
            CertificatesCommand.ReplaceCa.class,
            CertificatesCommand.Import.class,
            IssueCommand.class
        })
public final class CertificatesCommand extends CtlCommand {
    @Override
    public Integer call() {
        throw wrongUsage("Missing command: renew, replace-ca, import or issue.");
    }

    @Command(
            name = "renew",
            description =
                    "Write bundles with new certificates, also after the old ones have expired.")
    static final class Renew extends SetupCommand.Change {
        @Override
        protected void run() throws IOException {
            update(UnaryOperator.identity());
            print(INSTALL);
        }
    }

    @Command(
            name = "import",
            description = "Write bundles with certificates that your company's CA has signed.")
    static final class Import extends SetupCommand.Change {
        @Parameters(
                paramLabel = "FILE",
                description =
                        "the certificates, the intermediate CAs, and any keys that you have made yourself")
        private List<Path> files = new ArrayList<>();

        @Option(
                names = "--company-ca",
                paramLabel = "FILE",
                description = "trust these roots instead of the present ones")
        private @Nullable Path root;

        @Override
        protected void run() throws IOException {
            if (files.isEmpty() && root == null) {
                throw wrongUsage("Name the files that your CA has signed.");
            }
            write((directory, now) ->
                    directory.importCertificates(files, Optional.ofNullable(root), now));
            print(INSTALL);
        }
    }

    @Command(
            name = "replace-ca",
            description = "Write the bundles for one of the three phases that replace both CAs.")
    static final class ReplaceCa extends SetupCommand.Change {
        private static final List<String> NEXT_STEPS =
                List.of(
                        "Then give clients/ca.crt to all applications, HAProxy and Prometheus, before phase 2.",
                        "Then continue with phase 3.",
                        "Then give the new clients/ca.crt to all clients, so that they drop the old CA too.");

        @Option(
                names = "--phase",
                paramLabel = "N",
                required = true,
                description = "1 trusts new CAs too, 2 signs with them, 3 drops the old ones")
        private int phase;

        @Override
        protected void run() throws IOException {
            if (phase < 1 || phase > NEXT_STEPS.size()) {
                throw wrongUsage("--phase must be 1, 2 or 3.");
            }
            update(cluster -> cluster.atCaStep(cluster.revision().stepOfPhase(phase)));
            print(
                    "Run kumkictl install with the new bundle on every machine, one after the other.");
            print(NEXT_STEPS.get(phase - 1));
        }
    }
}
