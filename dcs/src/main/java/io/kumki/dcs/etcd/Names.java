package io.kumki.dcs.etcd;

import io.vertx.core.Context;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.Security;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/**
 * Looks up host names as the system does. Each lookup has a thread of its own, because a resolver
 * may hang for many seconds.
 */
final class Names implements Hosts.Resolver {

    private static final String NEGATIVE_TTL = "networkaddress.cache.negative.ttl";

    private final Context context;

    Names(Context context) {
        this.context = context;
    }

    /**
     * Java remembers for 10 s that a host is unknown. A container's name is unknown while the
     * container restarts, so that would delay its return. The options of the JVM can't change it.
     */
    static void forgetUnknownHostsSoon() {
        if ("10".equals(Security.getProperty(NEGATIVE_TTL))) { // an explicit setting wins
            Security.setProperty(NEGATIVE_TTL, "1");
        }
    }

    @Override
    public void resolve(String host, Consumer<List<InetAddress>> answer) {
        try {
            answer.accept(List.of(InetAddress.ofLiteral(host)));
            return;
        } catch (IllegalArgumentException name) {
            // not an address, so it has to be looked up
        }
        Thread.ofPlatform()
                .daemon()
                .name("etcd-names")
                .start(() -> {
                    List<InetAddress> found = lookUp(host);
                    try {
                        context.runOnContext(_ -> answer.accept(found));
                    } catch (RejectedExecutionException closed) {
                        // the process is ending, so the answer isn't needed
                    }
                });
    }

    private static List<InetAddress> lookUp(String host) {
        try {
            return Arrays.stream(InetAddress.getAllByName(host)).map(Names::withoutName).toList();
        } catch (UnknownHostException unknown) {
            return List.of();
        }
    }

    /** Drops the host name, because gRPC refuses some names that resolvers accept. */
    private static InetAddress withoutName(InetAddress address) {
        try {
            return address instanceof Inet6Address local && local.getScopeId() != 0
                    ? Inet6Address.getByAddress("", local.getAddress(), local.getScopeId())
                    : InetAddress.getByAddress(address.getAddress());
        } catch (UnknownHostException e) {
            throw new IllegalStateException(e); // the length is right: it was an address before
        }
    }
}
