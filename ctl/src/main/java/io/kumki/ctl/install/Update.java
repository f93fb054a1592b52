package io.kumki.ctl.install;

import io.kumki.ctl.session.Session;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Description;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;

/** Installs a newer bundle on a machine that is a member already. */
record Update(Session session, Bundle bundle, InstallRequest request) {

    private static final InstalledFiles HERE = InstalledFiles.HERE;

    /** A service that the operator has stopped stays stopped. */
    void apply(Description before, Set<Installer.Consent> consents) throws IOException {
        LocalEtcd etcd = new LocalEtcd(session, bundle, request);
        etcd.requireStoppedIfMoved(before);
        etcd.prepareNewCas(before, consents);
        Optional<LocalEtcd.Plan> plan = Optional.empty();
        if (LocalEtcd.isNew(before, bundle) || etcd.wasInterrupted()) {
            plan = Optional.of(etcd.plan(LocalEtcd.Origin.RUNNING_ETCD));
            plan.get().confirm(consents, session.console());
            HERE.note(InstalledFiles.Pending.etcd_start);
        }
        MemberUpdate member = MemberUpdate.here(session, bundle);
        member.writeFiles();
        if (plan.isPresent()) {
            etcd.create(plan.get());
        }
        etcd.finishUpdate();
        etcd.finishStart();
        member.changeCluster();
    }
}
