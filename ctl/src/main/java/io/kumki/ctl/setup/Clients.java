package io.kumki.ctl.setup;

import io.kumki.ctl.console.CtlException;
import java.util.List;

/**
 * The applications of a cluster.
 *
 * @param networks from where they may log in, besides the members' networks
 * @param names under which they reach the cluster, besides the machines' own
 */
public record Clients(List<String> networks, List<String> names, String database, String role) {

    /** The roles that only members may use. */
    public static final List<String> CLUSTER_ROLES =
            List.of("postgres", "replicator", "rewinder", "kumki_pooler");

    public Clients {
        networks = List.copyOf(networks);
        names = List.copyOf(names);
        networks.forEach(network -> Syntax.NETWORK.check("the clients' network", network));
        names.forEach(name -> Syntax.HOST.check("the client name", name));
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
}
