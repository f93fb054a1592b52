package io.kumki.ctl.install.system;

import io.kumki.common.tls.ServedChain;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.MachineBundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Optional;

/**
 * Tries a bundle's certificates on the other machines, before they are installed. They are in a
 * private temporary directory until it is closed.
 */
public final class CertificateTrial implements AutoCloseable {

    private static final Duration LIMIT = Duration.ofSeconds(5);

    private final MachineBundle bundle;
    private final Path directory;

    public CertificateTrial(MachineBundle bundle) throws IOException {
        this.bundle = bundle;
        directory = Files.createTempDirectory(Path.of("/run"), "kumki-install");
        for (var file : bundle.tlsFiles().entrySet()) {
            Disk.write(directory.resolve(file.getKey()), file.getValue(), Disk.Access.PRIVATE);
        }
    }

    public Path directory() {
        return directory;
    }

    public EtcdServers etcd() {
        return new EtcdServers(bundle, directory);
    }

    public void refuseStrangers() {
        for (Machine other : bundle.otherEtcdMachines()) {
            if (Ports.answers(other.address(), Machine.ETCD_PEER_PORT)) {
                refuseStranger(other);
            }
        }
    }

    private void refuseStranger(Machine other) {
        if (shown(other, Machine.ETCD_PEER_PORT)
                .filter(certificate -> !bundle.etcd().trusts(certificate))
                .isPresent()) {
            throw new CtlException(
                    other.name()
                            + " has a certificate from another CA, so this bundle is outdated or belongs to another cluster. Use the newest bundles of one directory on all machines");
        }
    }

    /**
     * Checks that this machine and all others would still trust each other, and that etcd can spare
     * this machine's server.
     */
    public void requireMutualTrust() {
        if (bundle instanceof Bundle member) {
            for (Machine other : member.others()) {
                X509Certificate certificate =
                        shown(other, Machine.REST_PORT)
                                .orElseThrow(() -> notReady(other.name() + " doesn't answer"));
                if (!member.node().trusts(certificate)) {
                    throw notReady(
                            other.name() + " has a certificate that this bundle doesn't trust");
                }
            }
        }
        for (Machine other : bundle.otherEtcdMachines()) {
            if (!etcd().isHealthy(other.etcdUrl())) {
                throw notReady(
                        "etcd on "
                                + other.name()
                                + " is unhealthy, or refuses the new certificate");
            }
        }
    }

    private static CtlException notReady(String reason) {
        return new CtlException(
                "the CAs can't change yet, because "
                        + reason
                        + ". All machines must run, and have the previous phase. See docs/tasks/tls.md#replace-the-cas");
    }

    /** Empty if the port shows no certificate. */
    private static Optional<X509Certificate> shown(Machine machine, int port) {
        try {
            return Optional.of(
                    ServedChain.of(machine.address(), port, Optional.empty(), LIMIT).getFirst());
        } catch (IOException _) {
            return Optional.empty();
        }
    }

    @Override
    public void close() throws IOException {
        for (Path file : Disk.entries(directory)) {
            Files.delete(file);
        }
        Files.delete(directory);
    }
}
