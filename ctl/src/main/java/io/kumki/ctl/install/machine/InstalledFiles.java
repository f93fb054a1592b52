package io.kumki.ctl.install.machine;

import io.kumki.ctl.console.Console;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.system.EtcdStart;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.BundleFile;
import io.kumki.ctl.setup.Credentials;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.DescriptionFile;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.MachineBundle;
import io.kumki.ctl.setup.Revision;
import io.kumki.ctl.setup.Template;
import io.kumki.ctl.setup.WitnessBundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * The files of an installation, on this machine or below another root directory. There they all
 * belong to the caller.
 *
 * <p>The record of the installed bundle is written first, and {@code kumki.yml} last. So an
 * interrupted installation is recognised, and can be repeated.
 */
public record InstalledFiles(Path root) {

    public static final InstalledFiles HERE = new InstalledFiles(Path.of("/"));

    private static final Path RECORD = Path.of("/etc/kumki/installed");
    private static final Path DESCRIPTION = RECORD.resolve(DescriptionFile.NAME);
    private static final Path MACHINE = RECORD.resolve("machine");

    /** A copy of the bundle, for as long as work is pending. */
    public static final Path BUNDLE = RECORD.resolve("bundle");

    /** Its name sorts after that of {@link MachineFiles#ETCD_UNIT}, which drops earlier files. */
    private static final Path ETCD_PEERS = MachineFiles.ETCD_UNIT.resolveSibling("peers.conf");

    private static final String CURRENT = "current";
    private static final String OWN_HEADER = "# Written by \"kumkictl install\"";
    private static final String DEBIAN_LINES = "|#.*|\\[global]|repo1-path=/var/lib/pgbackrest";

    /**
     * Work that is interrupted or postponed. The agent reports it until a later run has done it.
     */
    public enum Pending {
        takeover,
        start,
        arrival,
        admission,
        etcd_restart,
        etcd_start,
        etcd_sites,
        lost_etcd_sites,
        cross_site,
        passwords,
        recovery_rules,
        strict_mode
    }

    public Path at(Path file) {
        return root.resolve(file.subpath(0, file.getNameCount()));
    }

    /**
     * The description of a complete installation, which the bundle may replace. Throws if it
     * mustn't.
     */
    public Optional<Description> before(Bundle bundle) {
        if (Files.notExists(at(MachineFiles.NODE))) {
            return Optional.empty();
        }
        if (Files.notExists(at(DESCRIPTION))) {
            throw new CtlException(
                    at(MachineFiles.NODE)
                            + " exists, and kumkictl install didn't write it. If this machine isn't a member of a cluster, move that file away");
        }
        return Optional.of(replacedBy(bundle));
    }

    /** Whether an installation of a witness has written its files here. */
    public boolean hasWitness() {
        return hasRecord()
                && text(MachineFiles.ETCD).startsWith(OWN_HEADER)
                && recorded()
                        .layout()
                        .witness()
                        .map(Machine::toString)
                        .equals(Optional.of(text(MACHINE).strip()));
    }

    public Machine recordedMachine() {
        return recorded().layout().machine(Machine.parse(text(MACHINE).strip()).name());
    }

    public Description recorded() {
        return DescriptionFile.parse(Disk.read(at(DESCRIPTION)), at(DESCRIPTION).toString());
    }

    /** The recorded description. Throws if the bundle mustn't replace it. */
    public Description replacedBy(MachineBundle bundle) {
        Description before = recorded();
        Revision offered = bundle.cluster().revision();
        if (!before.revision().id().equals(offered.id())) {
            throw new CtlException(
                    "this bundle belongs to another cluster. Use one from the directory with which "
                            + before.name()
                            + " was installed here");
        }
        String machine = Disk.read(at(MACHINE)).strip();
        if (!machine.equals(bundle.machine().toString())) {
            throw new CtlException(
                    "this bundle is for "
                            + bundle.machine()
                            + ", but this machine was installed as "
                            + machine
                            + ". Use its own bundle");
        }
        if (offered.number() < before.revision().number()) {
            throw new CtlException(
                    "this bundle has revision %d, but revision %d is installed. Use the newest bundle. If your directory is an old copy, raise revision in its cluster.yml"
                            .formatted(offered.number(), before.revision().number()));
        }
        return before;
    }

    /** Whether an installation has begun here, now or earlier. */
    public boolean hasRecord() {
        return Files.exists(at(DESCRIPTION));
    }

    /** Whether that installation was of this bundle's machine. */
    public boolean isRecordedAs(MachineBundle bundle) {
        return hasRecord()
                && recorded().revision().id().equals(bundle.cluster().revision().id())
                && text(MACHINE).strip().equals(bundle.machine().toString());
    }

    /** Refuses a machine with data or settings of its own. */
    public void requireUnused(MachineFiles files) throws IOException {
        if (files.inherited().isEmpty()) {
            requireNoData("--data-dir", files.software().dataDir());
            if (files.walDir().isPresent()) {
                requireNoData("wal_dir:", files.walDir().get());
            }
        }
        if (files.bundle().machine().etcd()) {
            requireNoEtcd();
        }
        if (files.bundle().cluster().options().backups().isPresent()) {
            requireNoSettings(MachineFiles.PGBACKREST);
            requireAbsent(Path.of("/etc/pgbackrest/pgbackrest.conf"));
        }
        requireNoCertificates(files.bundle());
    }

    public void requireNoEtcd() throws IOException {
        requireEmpty(MachineFiles.ETCD_DATA);
        requireNoSettings(MachineFiles.ETCD);
    }

    public boolean hasEtcdData() throws IOException {
        return !Disk.entries(at(MachineFiles.ETCD_DATA)).isEmpty();
    }

    public void requireNoCertificates(MachineBundle bundle) {
        if (!hasRecord()) {
            bundle.tlsFiles()
                    .keySet()
                    .forEach(name -> requireAbsent(MachineFiles.TLS.resolve(name)));
        }
    }

    private void requireNoData(String setting, Path data) throws IOException {
        requireEmpty(data);
        if (Files.exists(at(data).resolve("lost+found"))) {
            throw new CtlException(
                    "%s contains lost+found, so PostgreSQL can't create its data there. Use a subdirectory: %s %s"
                            .formatted(at(data), setting, data.resolve("data")));
        }
    }

    private void requireEmpty(Path directory) throws IOException {
        if (!Disk.entries(at(directory)).isEmpty()) {
            throw new CtlException(
                    at(directory)
                            + " isn't empty, and this command never deletes data. If you don't need it, move it away");
        }
    }

    private void requireNoSettings(Path file) {
        String text = text(file);
        if (!text.startsWith(OWN_HEADER)
                && !text.lines().allMatch(line -> line.strip().matches(DEBIAN_LINES))) {
            requireAbsent(file);
        }
    }

    private void requireAbsent(Path file) {
        if (Files.exists(at(file))) {
            throw new CtlException(
                    at(file) + " belongs to another setup. If you don't need it, move it away");
        }
    }

    /** Writes all but {@code kumki.yml}. */
    public void begin(MachineFiles files, EtcdStart etcd) throws IOException {
        Bundle bundle = files.bundle();
        record(bundle);
        switchCertificates(bundle);
        if (bundle.machine().etcd()) {
            writeEtcd(MachineFiles.etcd(bundle, etcd, files.request()));
        }
        if (bundle.cluster().options().backups().isPresent()) {
            writeKeepingOld(MachineFiles.PGBACKREST, files.pgBackRest(), Disk.Access.POSTGRES);
        }
        write(
                MachineFiles.VOLUME_UNIT,
                OWN_HEADER
                        + ". Change the path if you move the data.\n[Unit]\nRequiresMountsFor="
                        + files.software().dataDir()
                        + files.walDir().map(wal -> " " + wal).orElse("")
                        + "\n",
                Disk.Access.PUBLIC);
        ServerLog.writeUnits(this);
        if (files.mayCreateApplication()) {
            writeKeepingOld(MachineFiles.APPLICATION, files.application(), Disk.Access.POSTGRES);
        }
    }

    public void writeEtcd(String settings) throws IOException {
        write(MachineFiles.ETCD_UNIT, new Template("etcd-unit.conf").text(), Disk.Access.PUBLIC);
        writeEtcdPeers();
        writeKeepingOld(MachineFiles.ETCD, settings, Disk.Access.PUBLIC);
    }

    /** Makes each start of etcd give a renamed variable the name that its version has. */
    public void writeEtcdPeers() throws IOException {
        write(ETCD_PEERS, new Template("etcd-peers.conf").text(), Disk.Access.PUBLIC);
    }

    public void complete(MachineFiles files) throws IOException {
        write(MachineFiles.NODE, files.node(MachineFiles.TLS), Disk.Access.POSTGRES);
    }

    /** A file that the operator has put in place of a link may be the only copy of a key. */
    public void keepForeignCertificates(MachineBundle bundle, Console console) throws IOException {
        for (var offered : bundle.tlsFiles().entrySet()) {
            Path file = MachineFiles.TLS.resolve(offered.getKey());
            boolean own =
                    Files.isSymbolicLink(at(file))
                            && Files.readSymbolicLink(at(file))
                                    .equals(Path.of(CURRENT, offered.getKey()));
            String old = text(file);
            if (!own && !old.isEmpty() && !old.equals(offered.getValue())) {
                Path copy = unusedName(Path.of(file + ".before-kumki"));
                write(copy, old, Disk.Access.PRIVATE);
                console.printError(
                        "Warning: the bundle replaces your own file %s. A copy is in %s."
                                .formatted(at(file), at(copy)));
            }
        }
    }

    /** Each file is a link through the link {@code current}, so that all change in one step. */
    public void switchCertificates(MachineBundle bundle) throws IOException {
        Map<String, String> files = bundle.tlsFiles();
        if (files.entrySet().stream()
                .allMatch(file ->
                        text(MachineFiles.TLS.resolve(file.getKey())).equals(file.getValue()))) {
            return;
        }
        Path version =
                unusedName(
                        MachineFiles.TLS.resolve(
                                "revision-" + bundle.cluster().revision().number()));
        for (var file : files.entrySet()) {
            write(
                    version.resolve(file.getKey()),
                    file.getValue(),
                    file.getValue().contains("PRIVATE KEY")
                            ? keyAccess(bundle, file.getKey())
                            : Disk.Access.PUBLIC);
        }
        Disk.link(at(MachineFiles.TLS.resolve(CURRENT)), version.getFileName());
        for (var file : files.entrySet()) {
            Path link = MachineFiles.TLS.resolve(file.getKey());
            // the operator's own file or link stays if the bundle has taken over its content
            if (!text(link).equals(file.getValue())) {
                Disk.link(at(link), Path.of(CURRENT, file.getKey()));
            }
        }
    }

    private static Disk.Access keyAccess(MachineBundle bundle, String name) {
        if (bundle instanceof WitnessBundle) {
            return Disk.Access.WITNESS;
        }
        return bundle.machine().etcd() && name.equals(Credentials.Names.ETCD.key())
                ? Disk.Access.ETCD_AND_POSTGRES
                : Disk.Access.POSTGRES;
    }

    public void record(MachineBundle bundle) throws IOException {
        write(MACHINE, bundle.machine() + "\n", Disk.Access.PUBLIC);
        write(
                DESCRIPTION,
                "# A record of the installed bundle. Don't edit this copy.\n"
                        + DescriptionFile.text(bundle.cluster()).replaceAll("(?m)^(#.*)?\n", ""),
                Disk.Access.PUBLIC);
    }

    public void note(Pending work) throws IOException {
        write(marker(work), "", Disk.Access.PUBLIC);
    }

    public boolean isPending(Pending work) {
        return Files.exists(at(marker(work)));
    }

    /** Whether any work is left. */
    public boolean hasPendingWork() throws IOException {
        return Disk.entries(at(RECORD)).stream()
                .anyMatch(file -> file.getFileName().toString().startsWith("pending_"));
    }

    /** Lets {@code install --continue} work after the operator has deleted the bundle. */
    public void keepWhilePending(MachineBundle bundle) throws IOException {
        if (!hasPendingWork()) {
            Files.deleteIfExists(at(BUNDLE));
        } else if (recorded().revision().equals(bundle.cluster().revision())
                && recordedMachine().equals(bundle.machine())) {
            Disk.write(at(BUNDLE), BundleFile.toZip(bundle), Disk.Access.PRIVATE);
        }
    }

    /** Does the work if it is pending, and returns whether it was. */
    public boolean finish(Pending work, Runnable action) throws IOException {
        boolean pending = isPending(work);
        if (pending) {
            action.run();
            done(work);
        }
        return pending;
    }

    public void done(Pending work) throws IOException {
        Files.deleteIfExists(at(marker(work)));
    }

    private static Path marker(Pending work) {
        return RECORD.resolve("pending_" + work);
    }

    /** Empty for a missing file. */
    public String text(Path file) {
        return Files.exists(at(file)) ? Disk.read(at(file)) : "";
    }

    /** The old file may have the only copy of a passphrase. */
    public void writeKeepingOld(Path file, String text, Disk.Access access) throws IOException {
        String old = text(file);
        if (!old.isEmpty() && !old.equals(text)) {
            write(unusedName(Path.of(file + ".before-kumki")), old, Disk.Access.PRIVATE);
        }
        write(file, text, access);
    }

    public Path unusedName(Path wanted) {
        Path name = wanted;
        for (int number = 2; Files.exists(at(name)); number++) {
            name = Path.of(wanted + "." + number);
        }
        return name;
    }

    public void write(Path file, String text, Disk.Access access) throws IOException {
        Disk.write(
                at(file),
                text,
                equals(HERE) ? access : new Disk.Access(Optional.empty(), access.mode()));
    }
}
