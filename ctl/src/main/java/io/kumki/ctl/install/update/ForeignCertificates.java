package io.kumki.ctl.install.update;

import io.kumki.common.tls.Pem;
import io.kumki.ctl.install.machine.InstalledFiles;
import io.kumki.ctl.install.machine.MachineFiles;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Credentials;
import io.kumki.ctl.setup.Credentials.Names;
import io.kumki.ctl.setup.MachineBundle;
import io.kumki.ctl.setup.WitnessBundle;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;

/**
 * Keeps a valid certificate on this machine that Kumki's CAs haven't signed. The operator, or the
 * company's automation, has put it there. Only a newer one from such a CA takes its place.
 */
public record ForeignCertificates(InstalledFiles files, Session session) {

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

    private Credentials chosen(Names names, Credentials offered) {
        Optional<Credentials> found = installed(names);
        if (found.isEmpty() || offered.certificate().isEmpty()) {
            // the agent's file still names what a bundle has dropped
            return found.orElse(offered);
        }
        Credentials present = found.get();
        List<X509Certificate> trusted = certificates(names.authorities());
        if (present.isGenerated()
                || present.validUntil().isBefore(session.clock().instant())
                || !(offered.isGenerated() || present.validFrom().isAfter(offered.validFrom()))) {
            return offered.isGenerated() ? offered.trustingForeign(trusted) : offered;
        }
        session.console()
                .printError(
                        "Warning: your own certificate %s stays. It ends at %s. To take the bundle's instead, add --replace-certificates."
                                .formatted(
                                        files.at(MachineFiles.TLS.resolve(names.certificate())),
                                        present.validUntil()));
        return new Credentials(offered.authorities(), present.certificate(), present.key())
                .trustingForeign(trusted);
    }

    private Optional<Credentials> installed(Names names) {
        return Optional.of(
                        new Credentials(
                                text(names.authorities()),
                                text(names.certificate()),
                                text(names.key())))
                .filter(present ->
                        !certificates(names.certificate()).isEmpty() && !present.key().isEmpty());
    }

    /** A damaged file has none, and so gets replaced. */
    private List<X509Certificate> certificates(String name) {
        try {
            return Pem.certificates(text(name));
        } catch (CertificateException _) {
            return List.of();
        }
    }

    private String text(String name) {
        return files.text(MachineFiles.TLS.resolve(name));
    }
}
