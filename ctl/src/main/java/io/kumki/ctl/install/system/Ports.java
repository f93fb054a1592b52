package io.kumki.ctl.install.system;

import io.kumki.config.HostPort;
import io.kumki.ctl.setup.Layout;
import io.kumki.ctl.setup.Machine;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;

/** What TCP ports show. */
public final class Ports {

    private static final int CONNECT_MILLIS = 2000;

    private Ports() {}

    public static boolean answers(String address, int port) {
        return new HostPort(address, port).answers(Duration.ofMillis(CONNECT_MILLIS));
    }

    public static boolean isFree(String address, int port) throws IOException {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.ofLiteral(address))) {
            return socket.isBound();
        } catch (BindException _) {
            return false;
        }
    }

    /** The machines whose etcd doesn't listen, if the others are too few for a quorum. */
    public static List<String> missingForQuorum(Layout layout, Predicate<Machine> starting) {
        List<String> silent =
                layout.etcdMachines().stream()
                        .filter(machine ->
                                !starting.test(machine)
                                        && !answers(machine.address(), Machine.ETCD_PORT))
                        .map(Machine::name)
                        .toList();
        return 2 * silent.size() < layout.etcdMachines().size() ? List.of() : silent;
    }
}
