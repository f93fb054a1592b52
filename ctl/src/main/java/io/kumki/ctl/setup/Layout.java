package io.kumki.ctl.setup;

import io.kumki.ctl.console.CtlException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Where a cluster runs.
 *
 * @param retired machines that were removed or replaced. Only these may be removed from etcd
 * @param networks from where the cluster's own roles may log in
 * @param externalEtcd the URLs of an etcd that the machines don't run
 */
public record Layout(
        List<Machine> machines,
        List<Machine> retired,
        List<String> networks,
        List<String> externalEtcd) {

    private static final int ETCD_SERVERS = 3;

    public Layout {
        machines = List.copyOf(machines);
        retired = List.copyOf(retired);
        networks = List.copyOf(networks);
        externalEtcd = List.copyOf(externalEtcd);
        networks.forEach(network -> Syntax.NETWORK.check("the members' network", network));
        externalEtcd.forEach(url -> Syntax.ETCD_URL.check("the external etcd", url));
        if (machines.isEmpty()) {
            throw new CtlException("a cluster needs at least one machine");
        }
        if (machines.stream().anyMatch(Machine::etcd) != externalEtcd.isEmpty()) {
            throw new CtlException("give either machines with etcd: true, or external_etcd");
        }
        if (machines.stream().map(machine -> machine.isIn("127.0.0.0/8")).distinct().count() > 1) {
            throw new CtlException(
                    "other machines can't reach an address that begins with 127. Give the address in their network");
        }
        Set<String> seen = new HashSet<>();
        for (Machine machine : machines) {
            if (!seen.add(machine.name()) || !seen.add(machine.address())) {
                throw new CtlException(
                        machine
                                + " has the name or address of another machine. Each needs its own");
            }
            if (networks.stream().noneMatch(machine::isIn)) {
                throw new CtlException(
                        "%s is outside the members' networks %s, so the others would refuse it. See \"Change the networks\" in docs/tasks/machines.md"
                                .formatted(machine, networks));
            }
        }
    }

    /**
     * Machines that create a cluster together. The first three run etcd, or else only the first,
     * because two etcd servers fail twice as often as one.
     *
     * @param networks empty for the networks around the machines
     */
    public static Layout founding(
            List<Machine> given, List<String> networks, List<String> externalEtcd) {
        int servers = given.size() < ETCD_SERVERS ? 1 : ETCD_SERVERS;
        List<Machine> machines = new ArrayList<>();
        for (Machine machine : given) {
            machines.add(
                    new Machine(
                            machine.name(),
                            machine.address(),
                            externalEtcd.isEmpty() && machines.size() < servers,
                            false));
        }
        return new Layout(
                machines,
                List.of(),
                networks.isEmpty()
                        ? given.stream().map(Machine::neighbourhood).distinct().toList()
                        : networks,
                externalEtcd);
    }

    /**
     * The present networks, and one for each machine outside them. That has only the machine's
     * address if the operator has chosen a network narrower than the default.
     */
    public List<String> networksWith(List<Machine> others) {
        boolean narrow = networks.stream().anyMatch(network -> network.matches(".*/(2[5-9]|3\\d)"));
        Stream<String> added =
                others.stream()
                        .filter(machine -> networks.stream().noneMatch(machine::isIn))
                        .map(machine ->
                                narrow ? machine.address() + "/32" : machine.neighbourhood());
        return Stream.concat(networks.stream(), added).distinct().toList();
    }

    public Machine machine(String name) {
        return machines.stream()
                .filter(machine -> machine.name().equals(name))
                .findFirst()
                .orElseThrow(() ->
                        new CtlException(
                                "there is no machine "
                                        + Syntax.shown(name)
                                        + ". The cluster has "
                                        + machines));
    }

    public List<Machine> etcdMachines() {
        return machines.stream().filter(Machine::etcd).toList();
    }

    public List<String> etcdUrls() {
        return externalEtcd.isEmpty()
                ? etcdMachines().stream().map(Machine::etcdUrl).toList()
                : externalEtcd;
    }

    public Layout adding(Machine machine) {
        return changed(
                List.of(), List.of(new Machine(machine.name(), machine.address(), false, true)));
    }

    /** The new machine takes over the old one's etcd server. It may have its name or address. */
    public Layout replacing(String name, Machine machine) {
        Machine old = machine(name);
        if (old.etcd() && etcdMachines().size() < ETCD_SERVERS) {
            throw new CtlException(
                    "etcd can't run without "
                            + name
                            + ", so no machine could join. See \"After the loss of all machines\" in docs/tasks/machines.md");
        }
        return changed(
                List.of(old),
                List.of(new Machine(machine.name(), machine.address(), old.etcd(), true)));
    }

    public Layout removing(String name) {
        Machine old = machine(name);
        if (old.etcd()) {
            throw new CtlException(
                    name
                            + " runs an etcd server, which the cluster needs. Replace it: kumkictl machine add NAME=ADDRESS --replaces "
                            + name);
        }
        return changed(List.of(old), List.of());
    }

    private Layout changed(List<Machine> leaving, List<Machine> joining) {
        return new Layout(
                Stream.concat(
                                machines.stream().filter(machine -> !leaving.contains(machine)),
                                joining.stream())
                        .toList(),
                Stream.concat(retired.stream(), leaving.stream()).toList(),
                networks,
                externalEtcd);
    }
}
