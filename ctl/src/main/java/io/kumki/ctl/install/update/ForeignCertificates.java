package io.kumki.ctl.install.update;

import io.kumki.common.tls.Pem;
import io.kumki.ctl.install.machine.InstalledFiles;
import io.kumki.ctl.install.machine.MachineFiles;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Credentials;
import io.kumki.ctl.setup.Credentials.Names;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.MachineBundle;
import io.kumki.ctl.setup.WitnessBundle;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Keeps a valid certificate on this machine that Kumki's CAs haven't signed. The operator, or the
 * company's automation, has put it there. Only a newer import takes its place. A CA that they have
 * added stays too.
 */
public record ForeignCertificates(InstalledFiles files, Session session) {

    /** The certificates of the last bundle, whether or not they were used. */
    private static final Path OFFERED = Path.of("/etc/kumki/installed/certificates");

    /** The bundle, with the machine's own certificates where those stay. */
    public MachineBundle keptIn(MachineBundle offered) {
        if (!files.isRecordedAs(offered)) {
            return offered;
        }
        return switch (offered) {
            case WitnessBundle witness ->
                    new WitnessBundle(
                            witness.cluster(),
                            witness.machine(),
                            chosen(Names.ETCD, witness.etcd()));
            case Bundle member ->
                    new Bundle(
                            member.cluster(),
                            member.machine(),
                            member.passwords(),
                            member.storage(),
                            chosen(Names.NODE, member.node()),
                            chosen(Names.ETCD, member.etcd()),
                            member.citus().map(own -> chosen(Names.CITUS, own)),
                            member.company()
                                    .map(own -> chosen(Names.COMPANY, own))
                                    .or(() -> installed(Names.COMPANY)));
        };
    }

    /** Call it after an installation, so that the next one can tell what the operator has added. */
    public void remember(MachineBundle offered) throws IOException {
        if (files.isRecordedAs(offered)
                && files.recorded().revision().equals(offered.cluster().revision())) {
            files.write(
                    OFFERED,
                    String.join(
                            "",
                            offered.tlsFiles().values().stream()
                                    .flatMap(text -> Pem.blocks(text, "CERTIFICATE").stream())
                                    .toList()),
                    Disk.Access.PUBLIC);
        }
    }

    private Credentials chosen(Names names, Credentials offered) {
        Optional<Credentials> found = installed(names);
        if (offered.authorities().isEmpty()
                || (offered.certificate().isEmpty() && found.isPresent())) {
            // the agent's file still names what a bundle has dropped
            return found.orElse(offered);
        }
        List<X509Certificate> trusted = certificates(text(names.authorities()));
        List<X509Certificate> earlier = certificates(files.text(OFFERED));
        if (found.filter(present -> stays(present, offered, earlier)).isEmpty()) {
            return offered.trustingForeign(
                    trusted.stream().filter(ca -> !earlier.contains(ca)).toList());
        }
        Credentials present = found.orElseThrow();
        session.console()
                .printError(
                        "Warning: your own certificate %s stays. It ends at %s. To take the bundle's instead, add --replace-certificates."
                                .formatted(
                                        files.at(MachineFiles.TLS.resolve(names.certificate())),
                                        present.validUntil()));
        return new Credentials(offered.authorities(), present.certificate(), present.key())
                .trustingForeign(trusted);
    }

    private boolean stays(Credentials present, Credentials offered, List<X509Certificate> earlier) {
        Instant now = session.clock().instant();
        if (present.isGenerated()
                || present.validUntil().isBefore(now)
                || present.own().equals(offered.own())) {
            return false;
        }
        return offered.isGenerated()
                || offered.validUntil().isBefore(now)
                || (!earlier.contains(present.own())
                        && (earlier.contains(offered.own())
                                || present.validFrom().isAfter(offered.validFrom())));
    }

    private Optional<Credentials> installed(Names names) {
        return Optional.of(
                        new Credentials(
                                text(names.authorities()),
                                text(names.certificate()),
                                text(names.key())))
                .filter(present ->
                        !certificates(present.certificate()).isEmpty() && !present.key().isEmpty());
    }

    /** A damaged file has none, and so gets replaced. */
    private static List<X509Certificate> certificates(String pem) {
        try {
            return Pem.certificates(pem);
        } catch (CertificateException _) {
            return List.of();
        }
    }

    private String text(String name) {
        return files.text(MachineFiles.TLS.resolve(name));
    }
}
