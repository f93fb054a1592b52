package io.kumki.ctl.command.machines;

import io.kumki.ctl.setup.Layout;
import io.kumki.ctl.setup.Machine;
import java.util.ArrayList;
import java.util.List;

/** A change of a cluster's machines, and the steps with which the operator moves etcd's servers. */
record Relocation(Layout before, Layout after) {

    static final String INSTALL_OTHERS =
            "Install the other machines' new bundles too, which have the new list of etcd servers.";

    static String stopEtcd(String name) {
        return "Check with kumkictl doctor that the other etcd servers are healthy. If %s still runs, run there: systemctl disable --now etcd"
                .formatted(name);
    }

    /**
     * The steps leave out the stop of a member that is retired. A new witness comes before a
     * member.
     */
    List<String> etcdSteps() {
        List<String> steps = new ArrayList<>();
        boolean retires = after.retired().size() > before.retired().size();
        for (Machine old : before.etcdMachines()) {
            if (before.isWitness(old) ? retires : after.machines().contains(old.withEtcd(false))) {
                steps.add(stopEtcd(old.name()));
            }
        }
        for (Machine next : after.etcdMachines().reversed()) {
            if (after.isWitness(next)
                    ? retires || before.witness().isEmpty()
                    : !before.etcdMachines().contains(next)) {
                steps.add(
                        "On %1$s, install etcd's packages, and run: kumkictl install %1$s.kumki"
                                .formatted(next.name()));
            }
        }
        steps.add(INSTALL_OTHERS);
        return steps;
    }
}
