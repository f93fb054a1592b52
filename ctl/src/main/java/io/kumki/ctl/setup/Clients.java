package io.kumki.ctl.setup;

import io.kumki.ctl.console.CtlException;
import java.util.List;
import java.util.Optional;

/**
 * The applications of a cluster.
 *
 * @param networks from where they may log in, besides the members' networks
 * @param names under which they reach the cluster, besides the machines' own
 * @param haproxy the address that HAProxy listens on, if the operator has named one
 * @param maxReadLag a standby that is further behind gets no new connections from HAProxy
 */
public record Clients(
        List<String> networks,
        List<String> names,
        String database,
        String role,
        Optional<String> haproxy,
        Optional<String> maxReadLag) {

    /** The roles that only members may use. */
    public static final List<String> CLUSTER_ROLES =
            List.of("postgres", "replicator", "rewinder", "kumki_pooler");

    private static final List<String> EVERY_ADDRESS = List.of("0.0.0.0", "::");

    public Clients {
        networks = List.copyOf(networks);
        names = List.copyOf(names);
        networks.forEach(network -> Syntax.NETWORK.check("the clients' network", network));
        names.forEach(name -> Syntax.HOST.check("the client name", name));
        haproxy.filter(address -> !EVERY_ADDRESS.contains(address))
                .ifPresent(address -> Syntax.ADDRESS.check("HAProxy's address", address));
        maxReadLag.ifPresent(lag -> Syntax.SIZE.check("max_read_lag (--max-read-lag)", lag));
        if (Syntax.NAME
                .check("the database", database)
                .matches("postgres|template[01]|pgbouncer")) {
            throw new CtlException(
                    "the database name "
                            + database
                            + " is reserved. Choose another with --database");
        }
        if (CLUSTER_ROLES.contains(Syntax.NAME.check("the role", role))
                || role.matches("pg_.*|public|none|pgbouncer")) {
            throw new CtlException(
                    "the role name " + role + " is reserved. Choose another with --role");
        }
    }

    /** The address under which applications reach HAProxy. */
    String haproxyHost() {
        return haproxy.filter(address -> !EVERY_ADDRESS.contains(address)).orElse("127.0.0.1");
    }
}
