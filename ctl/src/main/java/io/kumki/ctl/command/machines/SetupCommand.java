package io.kumki.ctl.command.machines;

import io.kumki.ctl.command.base.CtlCommand;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.ClusterDirectory;
import io.kumki.ctl.setup.CompanyCertificates;
import io.kumki.ctl.setup.Credentials;
import io.kumki.ctl.setup.DeployScript;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.HaproxyFile;
import io.kumki.ctl.setup.Layout;
import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.SiteLayout;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Option;

/** A command that works on the files of {@code kumkictl init}. */
abstract class SetupCommand extends CtlCommand {

    abstract void run() throws IOException;

    @Override
    public final Integer call() {
        try {
            run();
            return DONE;
        } catch (IOException e) {
            throw new CtlException(
                    "can't use "
                            + (e instanceof FileSystemException file ? file.getFile() : "a file")
                            + ": "
                            + Disk.reason(e),
                    e);
        }
    }

    void printBundles(ClusterDirectory directory, List<Bundle> bundles) {
        Bundle first = bundles.getFirst();
        print(
                "Wrote revision %d of the cluster %s. Its certificates are valid until %s."
                        .formatted(
                                first.cluster().revision().number(),
                                first.cluster().name(),
                                first.validUntil()));
        Layout layout = first.cluster().layout();
        for (Machine machine : layout.all()) {
            if (Files.exists(directory.bundleFile(machine))) {
                print("  " + directory.bundleFile(machine) + "  for " + purpose(machine, layout));
            }
        }
        Path deploy = directory.path().resolve(DeployScript.NAME);
        if (DeployScript.isGenerated(deploy)) {
            print("  " + deploy + "  installs them all over SSH, in the right order");
        }
        if (first.cluster().options().companyCa()) {
            bundles.forEach(bundle -> printCompanyCertificate(directory, bundle));
            print("After your CA has signed a request, run: kumkictl certificates import FILE...");
        }
        HaproxyFile.openPorts(first.cluster()).ifPresent(this::print);
        if (ClusterDirectory.limitedByCa(first)) {
            console()
                    .printError(
                            "Warning: the CA ends then too. Replace it as in docs/tasks/tls.md#replace-the-cas.");
        }
        if (layout.etcdMachines().size() == 1) {
            console()
                    .printError(
                            "Warning: only one machine runs etcd, so its failure stops all writes. A production cluster needs three machines, one of which may be a --witness.");
        }
        SiteLayout.warnings(layout).forEach(warning -> console().printError("Warning: " + warning));
    }

    private void printCompanyCertificate(ClusterDirectory directory, Bundle bundle) {
        String name = bundle.machine().name();
        Path request = directory.company().request(bundle.machine());
        if (bundle.company().isEmpty()) {
            print("%s gets its bundle when your CA has signed %s.".formatted(name, request));
            return;
        }
        Credentials own = bundle.company().get();
        print(
                "Your CA's certificate for %s ends at %s. The next request is %s."
                        .formatted(name, own.validUntil(), request));
        if (own.validUntil().isBefore(session().clock().instant())) {
            console().printError("Warning: that certificate has expired. Import a new one.");
        }
        List<String> lacking =
                CompanyCertificates.lacking(bundle.cluster(), bundle.machine(), own.own());
        if (!lacking.isEmpty()) {
            console()
                    .printError(
                            "Warning: that certificate lacks %s, so clients can't connect under that name yet."
                                    .formatted(lacking));
        }
    }

    private static String purpose(Machine machine, Layout layout) {
        String etcd = machine.etcd() ? ", with etcd" : "";
        return machine.address()
                + machine.site().map(site -> ", in the site " + site).orElse("")
                + (machine.group().isPresent() ? ", in group " + machine.group().getAsInt() : "")
                + (layout.isWitness(machine) ? ", a witness with only etcd" : etcd);
    }

    /** A command that writes the next revision of an existing directory. */
    abstract static class Change extends SetupCommand {
        @Option(
                names = "--directory",
                paramLabel = "DIR",
                description =
                        "the directory that init wrote (default: the current one, or the only one in it)")
        private Path start = Path.of("");

        static final String INSTALL =
                "Copy each bundle to its machine, and run this there: kumkictl install NAME.kumki";

        @FunctionalInterface
        interface Writing {
            List<Bundle> write(ClusterDirectory directory, Instant now) throws IOException;
        }

        Description update(UnaryOperator<Description> change) throws IOException {
            return write((directory, now) -> directory.update(change, now)).cluster();
        }

        Relocation relocate(UnaryOperator<Layout> change) throws IOException {
            List<Layout> before = new ArrayList<>();
            Description after =
                    update(cluster -> {
                        before.add(cluster.layout());
                        return cluster.with(change.apply(cluster.layout()));
                    });
            return new Relocation(before.getFirst(), after.layout());
        }

        /** Returns one of the new bundles. */
        Bundle write(Writing writing) throws IOException {
            ClusterDirectory directory = ClusterDirectory.find(start);
            List<String> conversion = directory.conversion();
            List<Bundle> bundles = writing.write(directory, session().clock().instant());
            conversion.forEach(this::print);
            printBundles(directory, bundles);
            return bundles.getFirst();
        }
    }
}
