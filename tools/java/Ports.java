import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.HashSet;
import java.util.Set;

/** Finds free ports on loopback. */
final class Ports {

    /** Another cluster's port is free while its server restarts, so none is offered twice. */
    private static final Set<Integer> OFFERED = new HashSet<>();

    /** Linux gives outgoing connections the ports from this one on. */
    private static final int FIRST_EPHEMERAL_PORT = 32_768;

    private Ports() {}

    /** The preferred port if it is free, else the next free one. */
    static int free(int preferred) {
        for (int candidate = preferred; candidate < FIRST_EPHEMERAL_PORT; candidate++) {
            try (var _ = new ServerSocket(candidate, 1, InetAddress.getLoopbackAddress())) {
                if (OFFERED.add(candidate)) {
                    return candidate;
                }
            } catch (IOException _) {
                // taken, so the next one is tried
            }
        }
        throw new IllegalStateException("no free port on loopback");
    }
}
