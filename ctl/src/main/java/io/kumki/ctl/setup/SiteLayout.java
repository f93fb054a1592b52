package io.kumki.ctl.setup;

import io.kumki.ctl.console.CtlException;
import io.kumki.dcs.cluster.Site;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/** Checks the sites of a cluster's machines, and says which site the cluster can't lose. */
public final class SiteLayout {

    private SiteLayout() {}

    /** Throws a {@link CtlException} that says what is allowed. */
    public static Site parse(String machine, String text) {
        return Site.parse(text)
                .filter(_ -> text.matches("[^,@\\p{C}\\p{Zl}\\p{Zp}]+"))
                .orElseThrow(() ->
                        new CtlException(
                                "the site of %s is %s, but must be %s, and without a comma or @. Write a name such as zone-a"
                                        .formatted(
                                                Syntax.shown(machine),
                                                Syntax.shown(text),
                                                Site.ALLOWED)));
    }

    static void requireAllOrNone(List<Machine> machines) {
        List<Site> sites = of(machines);
        List<String> without =
                machines.stream()
                        .filter(machine -> machine.site().isEmpty())
                        .map(Machine::name)
                        .toList();
        if (!sites.isEmpty() && !without.isEmpty()) {
            throw new CtlException(
                    "either all machines have a site or none, but it is missing for %s. Write a new machine as NAME=ADDRESS@SITE. For those of an existing cluster, run: kumkictl machine site NAME=SITE..."
                            .formatted(String.join(", ", without)));
        }
        for (Site site : sites) {
            for (Site other : sites) {
                if (!site.equals(other) && site.essence().equals(other.essence())) {
                    throw new CtlException(
                            "the sites '%s' and '%s' differ only in case or separators, and would count as two. Spell each site in one way"
                                    .formatted(site, other));
                }
            }
        }
    }

    /** The sites of these machines, each once. */
    public static List<Site> of(List<Machine> machines) {
        return machines.stream().flatMap(machine -> machine.site().stream()).distinct().toList();
    }

    /** The machines that are in the same site as the first one. */
    static List<Machine> beside(Machine one, List<Machine> machines) {
        return machines.stream().filter(machine -> machine.site().equals(one.site())).toList();
    }

    /** One text for each reason why the loss of a site would stop writes. None without sites. */
    public static List<String> warnings(Layout layout) {
        List<String> warnings = new ArrayList<>();
        List<Site> sites = of(layout.machines());
        if (sites.size() == 1) {
            warnings.add(
                    loss(
                            sites.getFirst(),
                            "all members are there",
                            "Add a machine in another site"));
        } else {
            for (int group : layout.groups()) {
                List<Site> own = of(layout.machinesOf(OptionalInt.of(group)));
                if (own.size() == 1) {
                    warnings.add(
                            loss(
                                    own.getFirst(),
                                    "all machines of group " + group + " are there",
                                    "Give that group a machine in another site"));
                }
            }
        }
        if (of(layout.all()).size() > 1) {
            etcdWarning(layout).ifPresent(warnings::add);
        }
        return warnings;
    }

    private static Optional<String> etcdWarning(Layout layout) {
        List<Machine> servers = layout.etcdMachines();
        return servers.stream()
                .map(server -> beside(server, servers))
                .filter(together -> 2 * together.size() >= servers.size())
                .findFirst()
                .map(together ->
                        loss(
                                of(together).getFirst(),
                                servers.size() == 1
                                        ? "the only etcd server is there"
                                        : "%d of the %d etcd servers are there"
                                                .formatted(together.size(), servers.size()),
                                etcdRemedy(layout, together)));
    }

    private static String etcdRemedy(Layout layout, List<Machine> together) {
        List<Machine> servers = layout.etcdMachines();
        Optional<Machine> free =
                layout.machines().stream()
                        .filter(machine -> beside(machine, servers).isEmpty())
                        .findFirst();
        if (free.isPresent() && servers.size() > 1) {
            return "Move one: kumkictl machine move-etcd %s %s"
                    .formatted(
                            together.stream()
                                    .filter(server -> !layout.isWitness(server))
                                    .toList()
                                    .getLast()
                                    .name(),
                            free.get().name());
        }
        return layout.witness()
                .map(witness ->
                        together.contains(witness)
                                ? "Put the witness " + witness.name() + " into a third site"
                                : "Give a machine in a third site one of them")
                .orElse("Add a witness in a third site, with --witness NAME=ADDRESS@SITE");
    }

    private static String loss(Site site, String reason, String remedy) {
        return "the cluster wouldn't survive the loss of the site '%s', because %s. %s."
                .formatted(site, reason, remedy);
    }
}
