package io.kumki.ctl.citus;

import io.kumki.common.sql.SessionSettings;
import io.kumki.common.sql.Sql;
import io.kumki.ctl.console.CtlException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.postgresql.util.PasswordUtil;

/**
 * Gives an application's role a password, with which it also logs in from node to node. The
 * coordinator's agent copies that to groups that are down or new.
 */
public record RolePassword(Formation formation, String role) {

    private static final List<String> OWN_ROLES = List.of("superuser", "replication", "rewind");

    private static final String STORED =
            "SELECT authinfo FROM pg_dist_authinfo WHERE nodeid = 0 AND rolename = ?";

    private static final String STORE =
            "INSERT INTO pg_dist_authinfo VALUES (0, ?::name, ?) ON CONFLICT (nodeid, rolename) DO UPDATE SET authinfo = excluded.authinfo RETURNING 1";

    private static final Duration COPY_LIMIT = Duration.ofSeconds(10);

    /** One pair of a connection string, whose value has quotes or backslashes as in libpq. */
    private static final Pattern PAIR =
            Pattern.compile("(\\w+)\\s*=\\s*('(?:\\\\.|[^'\\\\])*+'|(?:\\\\.|[^\\s\\\\])*+)");

    /**
     * @param password asked only once the role is known to be fit
     */
    public void set(Supplier<String> password) {
        for (String use : OWN_ROLES) {
            if (formation
                    .session()
                    .config()
                    .value("postgresql.authentication." + use + ".username")
                    .equals(Optional.of(role))) {
                throw ownRole();
            }
        }
        try (Coordinator coordinator = formation.coordinator()) {
            if (coordinator.call("SELECT current_user").equals(Optional.of(role))) {
                throw ownRole();
            }
            if (coordinator.call("SELECT 1 FROM pg_roles WHERE rolname = ?", role).isEmpty()) {
                throw new CtlException(
                        "there is no role \""
                                + role
                                + "\". Create it in the database "
                                + formation.database()
                                + " on the coordinator");
            }
            store(coordinator, password.get());
            copyToWorkers(coordinator);
            verify(coordinator);
        }
    }

    /** Citus passes the new password on to the workers in the same transaction. */
    private void store(Coordinator coordinator, String password) {
        if (password.isEmpty() || password.indexOf('\0') >= 0) {
            throw new CtlException(
                    "the password is empty or has a null character. Nothing was changed");
        }
        coordinator.call(SessionSettings.NO_LOGGING);
        coordinator.inTransaction(() -> {
            coordinator.execute(
                    coordinator
                            .call(
                                    "SELECT format('ALTER ROLE %I PASSWORD %L', ?::text, ?::text)",
                                    role, PasswordUtil.encodeScramSha256(password.toCharArray()))
                            .orElseThrow());
            String before = coordinator.call(STORED, role).orElse("");
            return coordinator.call(STORE, role, withPassword(before, password));
        });
    }

    /** Until a worker has the row, the role's queries from that worker fail. */
    private void copyToWorkers(Coordinator coordinator) {
        String authinfo = coordinator.call(STORED, role).orElseThrow();
        for (Coordinator.Node node : coordinator.nodes()) {
            if (node.primary() && node.group() > 0) {
                try (Connection worker = formation.primaryOf(node.group(), COPY_LIMIT)) {
                    Sql.value(worker, SessionSettings.NO_LOGGING);
                    Sql.value(worker, STORE, role, authinfo);
                } catch (SQLException e) {
                    formation.print(
                            "Group "
                                    + node.group()
                                    + " gets the password from the coordinator's agent, within half a minute: "
                                    + Sql.message(e));
                }
            }
        }
    }

    /** Keeps the row's certificate and key. */
    static String withPassword(String authinfo, String password) {
        StringBuilder text = new StringBuilder();
        PAIR.matcher(authinfo)
                .results()
                .filter(pair -> !pair.group(1).equals("password"))
                .forEach(pair -> text.append(pair.group()).append(' '));
        return text + "password='" + password.replace("\\", "\\\\").replace("'", "\\'") + "'";
    }

    private void verify(Coordinator coordinator) {
        if (coordinator
                .call(
                        "SELECT 1 FROM pg_dist_object JOIN pg_roles r ON r.oid = objid WHERE classid = 'pg_authid'::regclass AND rolname = ?",
                        role)
                .isEmpty()) {
            formation.print(
                    "The password of "
                            + role
                            + " is stored. Citus creates the role on the workers once it has rights on a distributed table.");
            return;
        }
        coordinator.call("SELECT set_config('role', ?, false)", role);
        Optional<String> refusing =
                coordinator.call(
                        """
                        SELECT string_agg(groupid::text, ', ' ORDER BY groupid) FROM pg_dist_node
                        WHERE CASE WHEN groupid > 0 AND noderole = 'primary' AND isactive
                                   THEN NOT citus_check_connection_to_node(nodename, nodeport) END
                        """);
        if (refusing.isPresent()) {
            throw new CtlException(
                    "the password is changed, but "
                            + role
                            + " can't log in to these groups: "
                            + refusing.get()
                            + ". Check that the role has LOGIN, and that their postgresql.pg_hba admits it from the other nodes");
        }
        formation.print(
                "Success: " + role + " has the new password, and reaches all groups with it");
    }

    private CtlException ownRole() {
        return new CtlException(
                role
                        + " is one of the cluster's own roles. Change its password with kumkictl passwords rotate --all-groups");
    }
}
