package io.kumki.ctl.setup;

import io.kumki.ctl.console.CtlException;
import io.kumki.dcs.cluster.Site;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Where a cluster runs.
 *
 * @param machines the members, which run PostgreSQL
 * @param witness a machine that runs only etcd
 * @param retired machines that were removed or replaced. Only these may be removed from etcd
 * @param networks from where the cluster's own roles may log in
 * @param externalEtcd the URLs of an etcd that the machines don't run
 */
public record Layout(
        List<Machine> machines,
        Optional<Machine> witness,
        List<Machine> retired,
        List<String> networks,
        List<String> externalEtcd) {

    public Layout {
        machines = List.copyOf(machines);
        retired = List.copyOf(retired);
        networks = List.copyOf(networks);
        externalEtcd = List.copyOf(externalEtcd);
        networks.forEach(network -> Syntax.NETWORK.check("the members' network", network));
        externalEtcd.forEach(url -> Syntax.ETCD_URL.check("the external etcd", url));
        if (externalEtcd.stream().map(url -> url.startsWith("https")).distinct().count() > 1) {
            throw new CtlException(
                    "the external etcd is %s, but its URLs must all have https, or all http"
                            .formatted(externalEtcd));
        }
        if (machines.isEmpty()) {
            throw new CtlException("a cluster needs at least one machine");
        }
        if (witness.isPresent()) {
            requireUseful(witness.get(), machines, externalEtcd);
        }
        if (machines.stream().anyMatch(Machine::etcd) != externalEtcd.isEmpty()) {
            throw new CtlException("give either machines with etcd: true, or external_etcd");
        }
        List<Machine> all = Stream.concat(machines.stream(), witness.stream()).toList();
        requireDistinct(all);
        for (Machine machine : machines) {
            if (!machine.isNamed()) {
                MemberNetworks.requireInside(networks, machine);
            }
        }
        SiteLayout.requireAllOrNone(all);
        requireWholeCitus(machines);
    }

    private static void requireDistinct(List<Machine> all) {
        if (all.stream()
                        .map(one -> !one.isNamed() && one.lookUp().getFirst().isLoopbackAddress())
                        .distinct()
                        .count()
                > 1) {
            throw new CtlException(
                    "other machines can't reach ::1, or an address that begins with 127. Give the address in their network");
        }
        Set<String> slots = new HashSet<>();
        Set<Object> addresses = new HashSet<>();
        for (Machine machine : all) {
            // in the name of a member's slot, a dot and a hyphen are the same
            if (!slots.add(machine.name().replace('.', '-'))
                    || !addresses.add(machine.isNamed() ? machine.address() : machine.lookUp())) {
                throw new CtlException(
                        machine
                                + " has the name or address of another machine. Each needs its own");
            }
        }
    }

    private static void requireUseful(
            Machine witness, List<Machine> machines, List<String> externalEtcd) {
        if (!externalEtcd.isEmpty()) {
            throw new CtlException(
                    "a witness runs only etcd, but this cluster uses an external etcd. Leave out the witness "
                            + witness.name());
        }
        if (machines.size() < 2) {
            throw new CtlException(
                    "a witness is the third etcd server, so the cluster needs two other machines. Add one, or leave out the witness "
                            + witness.name());
        }
        if (witness.group().isPresent()) {
            throw new CtlException(
                    "the witness %s has a group, but it serves all groups. Leave the group out"
                            .formatted(witness));
        }
    }

    private static void requireWholeCitus(List<Machine> machines) {
        List<Machine> without =
                machines.stream().filter(machine -> machine.group().isEmpty()).toList();
        if (without.size() == machines.size()) {
            return;
        }
        if (!without.isEmpty()) {
            throw new CtlException(
                    "%1$s has no group, but each machine of a Citus cluster needs one. Write %1$s,group=N, with 0 for the coordinator"
                            .formatted(without.getFirst()));
        }
        if (machines.stream().anyMatch(Machine::isNamed)) {
            throw new CtlException(
                    "Citus's nodes admit each other by address, and would stop without a name server. Give IP addresses instead of the host names in "
                            + machines);
        }
        if (machines.stream().allMatch(Machine::isWorker)) {
            throw new CtlException(
                    "a Citus cluster needs a coordinator. At least one machine must have group=0");
        }
        if (machines.stream().noneMatch(Machine::isWorker)) {
            throw new CtlException(
                    "a Citus cluster needs a worker. At least one machine must have a group other than 0");
        }
    }

    /**
     * Machines that create a cluster together. {@link EtcdPlaces} chooses those that run etcd.
     *
     * @param networks empty for the networks around the members
     */
    public static Layout founding(
            List<Machine> given,
            Optional<Machine> witness,
            List<String> networks,
            List<String> externalEtcd) {
        List<Machine> servers =
                externalEtcd.isEmpty()
                        ? EtcdPlaces.founding(witness.stream().toList(), given)
                        : List.of();
        Layout layout =
                new Layout(
                        withEtcdOn(servers, given),
                        witness.map(machine -> machine.withEtcd(true)),
                        List.of(),
                        networks.isEmpty() ? MemberNetworks.extended(networks, given) : networks,
                        externalEtcd);
        layout.all().forEach(layout::requireOwnAddress);
        given.forEach(machine -> MemberNetworks.requireInside(layout.networks(), machine));
        return layout;
    }

    /** The present networks, and those of the machines outside them. Looks up host names. */
    public List<String> networksWith(List<Machine> others) {
        return MemberNetworks.extended(networks, others);
    }

    /** Looks up host names. */
    public void requireOwnAddress(Machine machine) {
        MemberNetworks.requireOwnAddress(machine, all());
    }

    /** The members and the witness. */
    public List<Machine> all() {
        return Stream.concat(machines.stream(), witness.stream()).toList();
    }

    public boolean isWitness(Machine machine) {
        return witness.filter(one -> one.name().equals(machine.name())).isPresent();
    }

    /** A member, or the witness. */
    public Machine machine(String name) {
        return all().stream()
                .filter(machine -> machine.name().equals(name))
                .findFirst()
                .orElseThrow(() ->
                        new CtlException(
                                "there is no machine "
                                        + Syntax.shown(name)
                                        + ". The cluster has "
                                        + all()));
    }

    /** The numbers of the Citus groups, in order; empty without Citus. */
    public List<Integer> groups() {
        return machines.stream()
                .flatMapToInt(machine -> machine.group().stream())
                .distinct()
                .sorted()
                .boxed()
                .toList();
    }

    public boolean citus() {
        return !groups().isEmpty();
    }

    /** The machines that share one leader. Without Citus, the group is empty and has them all. */
    public List<Machine> machinesOf(OptionalInt group) {
        return machines.stream().filter(machine -> machine.group().equals(group)).toList();
    }

    /** The machines that applications connect to. */
    public List<Machine> servingClients() {
        return machines.stream().filter(machine -> !machine.isWorker()).toList();
    }

    public List<Machine> etcdMachines() {
        return all().stream().filter(Machine::etcd).toList();
    }

    public boolean etcdHasTls() {
        return etcdUrls().getFirst().startsWith("https");
    }

    public List<String> etcdUrls() {
        return externalEtcd.isEmpty()
                ? etcdMachines().stream().map(Machine::etcdUrl).toList()
                : externalEtcd;
    }

    /** The first machine of a Citus group creates that group. */
    public Layout adding(Machine machine) {
        requireCitusForGroup(machine);
        return changed(List.of(), List.of(newcomer(machine)), witness);
    }

    private Machine newcomer(Machine machine) {
        return machinesOf(machine.group()).isEmpty() ? machine : machine.joining(machine.group());
    }

    /**
     * The witness takes over one member's etcd server. If there is only one server, a second member
     * gets one too.
     */
    public Layout addingWitness(Machine machine) {
        requireNoWitness();
        Machine joining = machine.joining(machine.group()).withEtcd(true);
        List<Machine> servers = EtcdPlaces.withWitness(joining, this);
        return new Layout(
                withEtcdOn(servers, machines),
                Optional.of(joining),
                retired,
                networks,
                externalEtcd);
    }

    /** The data of a lost cluster fits only the groups that it had. */
    public void requireSameGroups(Layout next) {
        next.machines().forEach(this::requireCitusForGroup);
        if (!next.groups().equals(groups())) {
            throw new CtlException(
                    "the cluster has the Citus groups %s, but the new machines have %s. Give each group a machine, as NAME=ADDRESS,group=N"
                            .formatted(groups(), next.groups()));
        }
    }

    private void requireCitusForGroup(Machine machine) {
        if (machine.group().isPresent() && !citus()) {
            throw new CtlException(
                    "%s has a group, but this cluster was created without Citus. Leave the group out"
                            .formatted(machine));
        }
    }

    /**
     * The new machine takes over the old one's etcd server and group. It may have its name or
     * address.
     */
    public Layout replacing(String name, Machine machine) {
        Machine old = machine(name);
        requireCitusForGroup(machine);
        if (isWitness(old)) {
            return changed(
                    List.of(old), List.of(newcomer(machine).withEtcd(true)), Optional.empty());
        }
        if (machine.group().isPresent() && !machine.group().equals(old.group())) {
            throw new CtlException(
                    "%s can't replace %s, because their groups differ. Leave the group out"
                            .formatted(machine, old));
        }
        requireEtcdWithout(old);
        return changed(
                List.of(old), List.of(machine.joining(old.group()).withEtcd(old.etcd())), witness);
    }

    /** The witness takes over the etcd server of the old witness, or of a member that leaves. */
    public Layout replacingByWitness(String name, Machine machine) {
        Machine old = machine(name);
        if (!isWitness(old)) {
            requireNoWitness();
        }
        if (!old.etcd()) {
            throw new CtlException(
                    "%1$s runs no etcd server, so a witness can't replace it. Leave out --replaces, and then run: kumkictl machine remove %1$s"
                            .formatted(name));
        }
        if (old.group().isPresent() && machinesOf(old.group()).size() == 1) {
            throw new CtlException(
                    "%s is its group's only machine, and a witness has no data. Leave out --replaces"
                            .formatted(name));
        }
        requireEtcdWithout(old);
        return changed(
                List.of(old),
                List.of(),
                Optional.of(machine.joining(machine.group()).withEtcd(true)));
    }

    private void requireNoWitness() {
        if (witness.isPresent()) {
            throw new CtlException(
                    "the cluster has the witness %1$s already, and needs only one. To replace it, give --replaces %1$s"
                            .formatted(witness.get().name()));
        }
    }

    private void requireEtcdWithout(Machine old) {
        if (old.etcd() && etcdMachines().size() < EtcdPlaces.SERVERS) {
            throw new CtlException(
                    "etcd can't run without "
                            + old.name()
                            + ", so no machine could join. See \"After the loss of two machines\" in docs/trouble/emergencies.md");
        }
    }

    /** A member without etcd takes over the witness's server. */
    public Layout removing(String name) {
        Machine old = machine(name);
        if (isWitness(old) && !machines.stream().allMatch(Machine::etcd)) {
            Layout without = changed(List.of(old), List.of(), Optional.empty());
            return without.withMembers(withEtcdOn(EtcdPlaces.withoutWitness(this), machines));
        }
        if (old.etcd()) {
            throw new CtlException(
                    name
                            + " runs an etcd server, which the cluster needs. Replace it: kumkictl machine add "
                            + (isWitness(old) ? "--witness " : "")
                            + "NAME=ADDRESS --replaces "
                            + name);
        }
        return changed(List.of(old), List.of(), witness);
    }

    /** Both machines stay members. */
    public Layout movingEtcd(String from, String to) {
        Layout moved = withMovedEtcd(from, to);
        if (etcdMachines().size() < EtcdPlaces.SERVERS) {
            throw new CtlException(
                    "etcd can't run without %s, so its server can't move. First run: kumkictl machine add --witness NAME=ADDRESS"
                            .formatted(from));
        }
        return moved;
    }

    /** Also for the only server, which a survivor may have replaced. */
    public Layout withMovedEtcd(String from, String to) {
        Machine old = machine(from);
        Machine next = machine(to);
        if (isWitness(old)) {
            throw new CtlException(
                    from
                            + " is the witness, which runs nothing else. Run: kumkictl machine remove "
                            + from);
        }
        if (!old.etcd() || next.etcd()) {
            throw new CtlException(
                    "can't move an etcd server from %s to %s. Name first a machine that runs one, and then one that doesn't. These run etcd: %s"
                            .formatted(from, to, etcdMachines()));
        }

        return withMembers(
                withEtcdOn(
                        etcdMachines().stream()
                                .map(server -> server.equals(old) ? next : server)
                                .toList(),
                        machines));
    }

    /** What is left of etcd when one member continues alone. */
    public Layout withEtcdOnlyOn(Machine survivor) {
        return new Layout(
                withEtcdOn(List.of(survivor), machines),
                Optional.empty(),
                retired,
                networks,
                externalEtcd);
    }

    /** The machines that aren't named keep their sites. */
    public Layout withSites(Map<String, Site> sites) {
        sites.keySet().forEach(this::machine);
        UnaryOperator<Machine> placed =
                machine ->
                        Optional.ofNullable(sites.get(machine.name()))
                                .map(machine::at)
                                .orElse(machine);
        return new Layout(
                machines.stream().map(placed).toList(),
                witness.map(placed),
                retired,
                networks,
                externalEtcd);
    }

    private static List<Machine> withEtcdOn(List<Machine> servers, List<Machine> members) {
        return members.stream().map(member -> member.withEtcd(servers.contains(member))).toList();
    }

    private Layout withMembers(List<Machine> members) {
        return new Layout(members, witness, retired, networks, externalEtcd);
    }

    private Layout changed(
            List<Machine> leaving, List<Machine> joining, Optional<Machine> nextWitness) {
        return new Layout(
                Stream.concat(
                                machines.stream().filter(machine -> !leaving.contains(machine)),
                                joining.stream())
                        .toList(),
                nextWitness,
                Stream.concat(retired.stream(), leaving.stream()).toList(),
                networksWith(joining),
                externalEtcd);
    }
}
