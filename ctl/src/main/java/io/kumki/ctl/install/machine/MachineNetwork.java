package io.kumki.ctl.install.machine;

import io.kumki.common.net.NameServers;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.system.Ports;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.MachineBundle;
import io.kumki.ctl.setup.MemberNetworks;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import javax.naming.NamingException;

/** Checks that this machine has its address, and that its ports are free. */
public final class MachineNetwork {

    private MachineNetwork() {}

    /** A renewal needs no name server, because the record shows which machine this is. */
    public static void requireAddress(MachineBundle bundle) throws IOException {
        Machine machine = bundle.machine();
        if (machine.isNamed() && InstalledFiles.HERE.isRecordedAs(bundle)) {
            return;
        }
        List<InetAddress> found = machine.lookUp();
        List<InetAddress> own =
                NetworkInterface.networkInterfaces()
                        .flatMap(NetworkInterface::inetAddresses)
                        .toList();
        if (!found.isEmpty() && Collections.disjoint(found, own)) {
            throw new CtlException(
                    "this bundle is for %s, but this machine doesn't have the address %s. Use this machine's own bundle%s"
                            .formatted(
                                    machine.name(),
                                    machine.isNamed()
                                            ? found.getFirst().getHostAddress()
                                            : machine.address(),
                                    machine.isNamed()
                                            ? ", or correct the record of " + machine.address()
                                            : ""));
        }
        if (!InstalledFiles.HERE.isRecordedAs(bundle)) {
            bundle.otherEtcdMachines().forEach(Machine::lookUp);
        }
        if (machine.isNamed() && bundle instanceof Bundle) {
            List<String> networks = bundle.cluster().layout().networks();
            MemberNetworks.requireInside(networks, machine);
            if (own.stream().noneMatch(address -> MemberNetworks.contain(networks, address))) {
                throw new CtlException(
                        "this machine has no address in the members' networks %s. See \"Change the networks\" in docs/tasks/machines.md"
                                .formatted(networks));
            }
            requireInDns(machine.address());
        }
    }

    /** HAProxy follows a name only through DNS, and gives up one that stays unknown there. */
    private static void requireInDns(String name) {
        try {
            NameServers.records(name, "A");
        } catch (NamingException e) {
            throw new CtlException(
                    "the name server doesn't know %s (%s). HAProxy reads neither /etc/hosts nor the search domains. Add the name to DNS, or describe this machine by its address"
                            .formatted(name, e.getExplanation()),
                    e);
        }
    }

    /** Checks all ports but those that a preparation will free, and that of an adopted server. */
    public static void requirePorts(MachineFiles files, Set<Integer> freed) throws IOException {
        Machine machine = files.bundle().machine();
        for (int port :
                List.of(
                        Machine.POSTGRES_PORT,
                        Machine.POOLER_PORT,
                        Machine.REST_PORT,
                        Machine.ETCD_PORT,
                        Machine.ETCD_PEER_PORT)) {
            boolean needed =
                    switch (port) {
                        case Machine.ETCD_PORT, Machine.ETCD_PEER_PORT -> machine.etcd();
                        case Machine.POOLER_PORT -> files.software().pooler();
                        case Machine.POSTGRES_PORT -> files.inherited().isEmpty();
                        default -> true;
                    };
            if (needed) {
                requirePort(machine, port, freed);
            }
        }
    }

    static void requirePort(Machine machine, int port, Set<Integer> freed) throws IOException {
        // Debian's services listen only on loopback
        if (freed.contains(port) && machine.isNamed()) {
            return;
        }
        if (!Ports.isFree(freed.contains(port) ? machine.address() : "0.0.0.0", port)) {
            throw new CtlException(
                    "port %d is in use. Stop the program that this shows: ss -ltnp sport = :%d"
                            .formatted(port, port));
        }
    }
}
