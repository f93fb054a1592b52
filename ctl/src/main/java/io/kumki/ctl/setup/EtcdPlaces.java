package io.kumki.ctl.setup;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * Chooses the machines that run etcd. Each server goes to the site that has the fewest so far, and
 * to the first machine there. So no site has the majority if there are three sites.
 */
final class EtcdPlaces {

    static final int SERVERS = 3;

    private EtcdPlaces() {}

    /** Fewer than three machines get one server, because two fail twice as often as one. */
    static List<Machine> founding(List<Machine> witnesses, List<Machine> members) {
        return filled(
                witnesses, members, witnesses.isEmpty() && members.size() < SERVERS ? 1 : SERVERS);
    }

    /** At most one member's server stops, or else one starts. */
    static List<Machine> withWitness(Machine witness, Layout layout) {
        List<Machine> present = layout.etcdMachines();
        if (present.size() >= SERVERS) {
            return filled(List.of(witness), present, present.size());
        }
        List<Machine> kept = new ArrayList<>(present);
        kept.add(witness);
        return layout.externalEtcd().isEmpty() ? filled(kept, layout.machines(), SERVERS) : kept;
    }

    static List<Machine> withoutWitness(Layout layout) {
        return filled(
                layout.machines().stream().filter(Machine::etcd).toList(),
                layout.machines(),
                layout.etcdMachines().size());
    }

    private static List<Machine> filled(List<Machine> kept, List<Machine> candidates, int servers) {
        List<Machine> chosen = new ArrayList<>(kept);
        List<Machine> free = new ArrayList<>(candidates);
        free.removeAll(kept);
        while (chosen.size() < servers && !free.isEmpty()) {
            Machine next =
                    Collections.min(
                            free,
                            Comparator.comparingInt(one -> SiteLayout.beside(one, chosen).size()));
            chosen.add(next);
            free.remove(next);
        }
        return chosen;
    }
}
