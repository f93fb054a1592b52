package io.kumki.ctl.install.machine;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.system.Ports;
import io.kumki.ctl.setup.Machine;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.List;
import java.util.Set;

/** Checks that this machine has its address, and that its ports are free. */
public final class MachineNetwork {

    private MachineNetwork() {}

    public static void requireAddress(Machine machine) throws IOException {
        if (NetworkInterface.getByInetAddress(InetAddress.ofLiteral(machine.address())) == null) {
            throw new CtlException(
                    "this bundle is for %s, but this machine doesn't have the address %s. Use this machine's own bundle"
                            .formatted(machine.name(), machine.address()));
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
        if (!Ports.isFree(freed.contains(port) ? machine.address() : "0.0.0.0", port)) {
            throw new CtlException(
                    "port %d is in use. Stop the program that this shows: ss -ltnp sport = :%d"
                            .formatted(port, port));
        }
    }
}
