package io.kumki.dcs.etcd;

import io.kumki.common.background.Background;
import io.vertx.core.Context;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.Security;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks up host names as the system does. Each lookup has a thread of its own, because a resolver
 * may hang for many seconds.
 */
final class Names implements EtcdAddresses.Resolver {

    private static final Logger LOG = LoggerFactory.getLogger(Names.class);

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
        Background.platform("etcd-names")
                .call(() -> lookUp(host), on(context))
                .onFailure(failure ->
                        LOG.atWarn()
                                .addKeyValue("host", host)
                                .addKeyValue("error", failure.toString())
                                .log("can't look up the address of an etcd server; trying again"))
                .otherwise(List.of())
                .onSuccess(answer::accept);
    }

    /** Delivers the answers of lookups to the store's context. */
    static Executor on(Context context) {
        return answer -> {
            try {
                context.runOnContext(_ -> answer.run());
            } catch (RejectedExecutionException closed) {
                // the process is ending, so the answer isn't needed
            }
        };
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
