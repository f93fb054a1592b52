package io.kumki.ctl.install;

import io.kumki.ctl.session.Session;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Credentials;
import io.kumki.ctl.setup.Description;
import java.io.IOException;
import java.util.Set;

/** Installs a newer bundle on a machine that is a member already. */
record Update(Session session, Bundle bundle) {

    private static final InstalledFiles HERE = InstalledFiles.HERE;

    /** A service that the operator has stopped stays stopped. */
    void apply(Description before, Set<Installer.Consent> consents) throws IOException {
        if (before.revision().caStep() != bundle.cluster().revision().caStep()
                && !consents.contains(Installer.Consent.IGNORE_OTHERS)) {
            try (Trial trial = new Trial(session, bundle)) {
                trial.requireMutualTrust();
            }
        }
        // etcd reads its CAs only when it starts
        if (bundle.machine().etcd()
                && !HERE.text(MachineFiles.TLS.resolve(Credentials.Names.ETCD.authorities()))
                        .equals(bundle.etcd().authorities())) {
            HERE.note(InstalledFiles.Pending.etcd_restart);
        }
        MemberUpdate member = MemberUpdate.here(session, bundle);
        member.writeFiles();
        HERE.finish(
                InstalledFiles.Pending.etcd_restart,
                () -> {
                    print("Restarting etcd, because its CAs have changed.");
                    SystemdUnit.etcd.control("try-restart", "--no-block");
                });
        print(
                "%s has revision %d. Its certificates are valid until %s."
                        .formatted(
                                bundle.machine().name(),
                                bundle.cluster().revision().number(),
                                bundle.validUntil()));
        member.changeCluster();
    }

    private void print(String line) {
        session.console().print(line);
    }
}
