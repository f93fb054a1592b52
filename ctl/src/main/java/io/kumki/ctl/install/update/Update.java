package io.kumki.ctl.install.update;

import io.kumki.ctl.install.machine.Consent;
import io.kumki.ctl.install.machine.InstallRequest;
import io.kumki.ctl.install.machine.InstalledFiles;
import io.kumki.ctl.install.machine.LocalEtcd;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Description;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;

/** Installs a newer bundle on a machine that is a member already. */
public record Update(Session session, Bundle bundle, InstallRequest request) {

    private static final InstalledFiles HERE = InstalledFiles.HERE;

    /** A service that the operator has stopped stays stopped. */
    public void apply(Description before, Set<Consent> consents) throws IOException {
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
