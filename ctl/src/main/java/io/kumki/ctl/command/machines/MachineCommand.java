package io.kumki.ctl.command.machines;

import io.kumki.ctl.command.base.CtlCommand;
import io.kumki.ctl.console.AbortedException;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Layout;
import io.kumki.ctl.setup.Machine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that change the machines in the operator's directory. */
@Command(
        name = "machine",
        description = "Add, replace or remove a machine of a cluster that init made.",
        subcommands = {
            MachineCommand.Add.class,
            MachineCommand.Remove.class,
            MachineCommand.ReplaceAll.class,
            PlacementCommands.SetSites.class,
            PlacementCommands.MoveEtcd.class
        })
public final class MachineCommand extends CtlCommand {

    private static final String UPDATE_CLIENTS =
            "Give the new files of the directory clients to applications, HAProxy and Prometheus.";
    private static final String UPDATE_PROMETHEUS =
            "Give the new file clients/prometheus.yml to Prometheus.";
    private static final String STILL_VALID =
            "The old certificates and passwords still work. If a disk may be in other hands, see docs/tasks/tls.md#replace-the-cas.";

    @Override
    public Integer call() {
        throw wrongUsage("Missing command: add, remove, replace-all, site or move-etcd.");
    }

    private static String stop(String name) {
        return "If "
                + name
                + " still runs, switch over if it leads, and run there: systemctl disable --now kumki";
    }

    private static String forget(Machine old) {
        return "On another member, run: kumkictl forget "
                + old.name()
                + (old.group().isPresent() ? " --group " + old.group().getAsInt() : "");
    }

    static String numbered(List<String> steps) {
        return IntStream.range(0, steps.size())
                .mapToObj(i -> (i + 1) + ". " + steps.get(i))
                .collect(Collectors.joining("\n"));
    }

    @Command(
            name = "add",
            description = "Write the bundle for a machine that joins the running cluster.")
    static final class Add extends SetupCommand.Change {
        @Parameters(
                paramLabel = "NAME=ADDRESS",
                description =
                        "such as pg-4=10.0.0.4, or pg-4=10.0.0.4@SITE. With Citus, add its group, which may be new: pg-4=10.0.0.4,group=2")
        private String given = "";

        @Option(
                names = "--replaces",
                paramLabel = "NAME",
                description =
                        "the machine that leaves. The new one takes over its etcd server and its group")
        private @Nullable String replaces;

        @Option(names = "--witness", description = "the new machine runs only etcd")
        private boolean witness;

        @Override
        protected void run() throws IOException {
            Machine machine = Machine.parse(given);
            Relocation change =
                    relocate(layout -> {
                        Layout next = changed(layout, machine);
                        next.requireOwnAddress(machine);
                        return next;
                    });
            print(numbered(witness ? witnessSteps(change) : steps(change, machine)));
            if (replaces != null) {
                print(STILL_VALID);
            }
        }

        private Layout changed(Layout layout, Machine machine) {
            String old = replaces;
            if (old == null) {
                return witness ? layout.addingWitness(machine) : layout.adding(machine);
            }
            return witness
                    ? layout.replacingByWitness(old, machine)
                    : layout.replacing(old, machine);
        }

        private List<String> witnessSteps(Relocation change) {
            Optional<Machine> member =
                    Optional.ofNullable(replaces)
                            .map(change.before()::machine)
                            .filter(old -> !change.before().isWitness(old));
            List<String> steps = new ArrayList<>();
            member.ifPresent(old -> steps.add(stop(old.name()) + " etcd"));
            steps.addAll(change.etcdSteps());
            member.ifPresent(old ->
                    steps.addAll(
                            List.of(
                                    forget(old),
                                    old.isWorker() ? UPDATE_PROMETHEUS : UPDATE_CLIENTS)));
            return steps;
        }

        private List<String> steps(Relocation change, Machine machine) {
            String old = replaces;
            Layout after = change.after();
            Machine added = after.machine(machine.name());
            boolean alone =
                    added.group().isPresent() && after.machinesOf(added.group()).size() == 1;
            List<String> steps = new ArrayList<>();
            boolean replacesMember =
                    old != null && !change.before().isWitness(change.before().machine(old));
            if (replacesMember && alone) {
                steps.add(
                        "%s was its group's only machine, so the new one has no member to copy. If %1$s still has its data, first add a second machine to the group. Otherwise the next installation needs --recover: see docs/tasks/citus-backup.md."
                                .formatted(old));
            }
            if (old != null) {
                steps.add(
                        replacesMember
                                ? stop(old) + (added.etcd() ? " etcd" : "")
                                : Relocation.stopEtcd(old));
            }
            boolean newNetwork = !after.networks().equals(change.before().networks());
            if (newNetwork) {
                steps.add(
                        "Install the present members' new bundles first. They admit the cluster's own roles from the new network %s."
                                .formatted(after.networks().getLast()));
            }
            steps.add("On the new machine, run: kumkictl install " + machine.name() + ".kumki");
            if (added.etcd() && !newNetwork) {
                steps.add(Relocation.INSTALL_OTHERS);
            }
            if (!replacesMember && alone) {
                int group = added.group().orElseThrow();
                steps.add(
                        "Give the new group a standby: kumkictl machine add NAME=ADDRESS,group="
                                + group);
                steps.add("To move shards to it, run on any member: kumkictl citus add " + group);
            }
            steps.add(added.isWorker() ? UPDATE_PROMETHEUS : UPDATE_CLIENTS);
            return steps;
        }
    }

    @Command(
            name = "remove",
            description =
                    "Remove the witness or a machine without etcd from the description, and print the next steps.")
    static final class Remove extends SetupCommand.Change {
        @Parameters(paramLabel = "NAME", description = "the machine that leaves")
        private String name = "";

        @Override
        protected void run() throws IOException {
            Relocation change = relocate(layout -> layout.removing(name));
            Machine old = change.before().machine(name);
            print(
                    numbered(
                            change.before().isWitness(old)
                                    ? change.etcdSteps()
                                    : steps(old, change.after())));
            print(STILL_VALID);
        }

        private static List<String> steps(Machine old, Layout after) {
            OptionalInt group = old.group();
            String forget = forget(old);
            if (!old.isWorker()) {
                return List.of(UPDATE_CLIENTS, stop(old.name()), forget);
            }
            String close =
                    "Install the new bundle of one other machine. The coordinator then stops admitting "
                            + old.name()
                            + " as a node.";
            if (!after.machinesOf(group).isEmpty()) {
                return List.of(UPDATE_PROMETHEUS, stop(old.name()), forget, close);
            }
            return List.of(
                    "%s is its group's last machine. While it still runs, move its shards away: kumkictl citus drain %d"
                            .formatted(old.name(), group.getAsInt()),
                    UPDATE_PROMETHEUS,
                    "On " + old.name() + ", run: systemctl disable --now kumki",
                    "On another member, run: kumkictl citus remove " + group.getAsInt(),
                    close);
        }
    }

    @Command(
            name = "replace-all",
            description = "Write bundles for new machines, on which a lost cluster is recovered.")
    static final class ReplaceAll extends SetupCommand.Change {
        @Parameters(
                arity = "1..*",
                paramLabel = "NAME=ADDRESS",
                description =
                        "the new machines. Three of them run etcd. With sites, add @SITE to each, and with Citus ,group=N")
        private List<String> machines = new ArrayList<>();

        @Option(
                names = "--witness",
                paramLabel = "NAME=ADDRESS",
                description = "a new machine that runs only etcd")
        private @Nullable String witness;

        @Option(
                names = "--members-network",
                paramLabel = "NETWORK",
                split = ",",
                description =
                        "from where the cluster's own roles may log in (default: as before, and the new machines)")
        private List<String> networks = new ArrayList<>();

        @Option(
                names = "--clients",
                paramLabel = "NETWORK",
                split = ",",
                description = "from where applications log in (default: as before)")
        private List<String> clients = new ArrayList<>();

        @Option(names = "--force", description = "don't ask for confirmation")
        private boolean force;

        @Override
        protected void run() throws IOException {
            Description after = update(this::moved);
            print(
                    "All roles may log in from %s, and applications also from %s."
                            .formatted(after.layout().networks(), after.clients().networks()));
            print(
                    numbered(
                            List.of(
                                    "Make sure that the old machines never start again.",
                                    "On each new machine, run: kumkictl install NAME.kumki --recover"
                                            + (after.layout().citus()
                                                    ? " --restore-point TIME"
                                                    : ""),
                                    "When the cluster runs, run this on each machine: kumkictl install NAME.kumki",
                                    UPDATE_CLIENTS)));
        }

        private Description moved(Description cluster) {
            List<Machine> given = machines.stream().map(Machine::parse).toList();
            Layout layout =
                    Layout.founding(
                            given,
                            Optional.ofNullable(witness).map(Machine::parse),
                            networks.isEmpty() ? cluster.layout().networksWith(given) : networks,
                            cluster.layout().externalEtcd());
            cluster.layout().requireSameGroups(layout);
            print("This drops the machines " + cluster.layout().all() + " from the description.");
            if (!force && !console().confirm("Are they all lost?")) {
                throw new AbortedException();
            }
            return cluster.with(layout)
                    .withClientNetworks(
                            clients.isEmpty() ? formerClients(cluster, layout) : clients);
        }

        /** Applications could log in from the old members' networks too. */
        private static List<String> formerClients(Description cluster, Layout next) {
            Stream<String> dropped =
                    cluster.layout().networks().stream()
                            .filter(network -> !next.networks().contains(network));
            return Stream.concat(cluster.clients().networks().stream(), dropped)
                    .distinct()
                    .toList();
        }
    }
}
