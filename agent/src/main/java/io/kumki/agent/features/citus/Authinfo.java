package io.kumki.agent.features.citus;

import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.postgres.sql.ConnInfo;
import io.kumki.agent.postgres.sql.RoleSql;
import io.kumki.agent.postgres.sql.StoredPassword;
import io.kumki.common.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * {@code pg_dist_authinfo} of one group: the passwords with which its nodes log in to the others.
 * Citus doesn't copy this table. A write changes only the password of a row, and only if the row is
 * still as it was read. Calls block.
 */
public record Authinfo(Connection connection) {

    private static final int ALL_NODES = 0;
    private static final String PASSWORD = "password";

    private record Row(int node, String role, String text) {
        Optional<String> password() {
            return ConnInfo.lenient(text).get(PASSWORD);
        }

        @Override
        public String toString() {
            return "Row[node=" + node + ", role=" + role + "]";
        }
    }

    /**
     * Gives the superuser's row for all nodes the password that the role has. A configured password
     * that the role doesn't have is never stored, because the row may be newer than the file.
     *
     * @return whether the row was changed
     */
    boolean keepSuperuser(Credentials superuser) throws SQLException {
        if (superuser.password().isEmpty()
                || Sql.value(connection, "SELECT to_regclass('pg_dist_authinfo')").isEmpty()) {
            return false;
        }
        String name = currentUser();
        // before the role, so that a rotation in between makes the write fail
        Optional<Row> row = find(rows(), name);
        if (superuser.pair().isEmpty() && row.flatMap(Row::password).equals(superuser.password())) {
            return false;
        }
        StoredPassword stored = StoredPassword.of(connection, name).orElseThrow();
        Optional<String> inForce =
                superuser
                        .pair()
                        .map(both -> List.of(both.old(), both.next()))
                        .orElse(List.of(superuser.password().get()))
                        .stream()
                        // without one, another service checks the password
                        .filter(password -> stored.verifier().isEmpty() || stored.is(password))
                        .findFirst();
        return inForce.isPresent()
                && put(
                        row,
                        new Row(ALL_NODES, name, CitusDatabase.authinfo(superuser)),
                        inForce.get());
    }

    /**
     * For the transaction that gives the superuser its next password. It also changes the rows for
     * single nodes that have the old one.
     */
    public void rotate(Credentials superuser) throws SQLException {
        var both = superuser.pair().orElseThrow();
        String name = currentUser();
        List<Row> rows = rows();
        put(
                find(rows, name),
                new Row(ALL_NODES, name, CitusDatabase.authinfo(superuser)),
                both.next());
        for (Row row : rows) {
            if (row.node() != ALL_NODES
                    && row.role().equals(name)
                    && row.password().equals(Optional.of(both.old()))) {
                put(Optional.of(row), row, both.next());
            }
        }
    }

    /** Copies the passwords for all nodes, except the superuser's. Returns the changed roles. */
    List<String> copyFrom(Authinfo coordinator) throws SQLException {
        String superuser = currentUser();
        List<Row> own = rows();
        List<String> changed = new ArrayList<>();
        for (Row row : coordinator.rows()) {
            Optional<String> password = row.password();
            if (row.node() == ALL_NODES
                    && !row.role().equals(superuser)
                    && password.isPresent()
                    && put(
                            find(own, row.role()),
                            new Row(ALL_NODES, row.role(), ""),
                            password.get())) {
                changed.add(row.role());
            }
        }
        return changed;
    }

    /**
     * @param blank stands in for a row that doesn't exist
     */
    private boolean put(Optional<Row> present, Row blank, String password) throws SQLException {
        if (present.flatMap(Row::password).equals(Optional.of(password))) {
            return false;
        }
        Row row = present.orElse(blank);
        RoleSql.silence(connection);
        return Sql.value(
                        connection,
                        """
                        INSERT INTO pg_dist_authinfo AS a VALUES (?, ?::name, ?) ON CONFLICT (nodeid, rolename)
                        DO UPDATE SET authinfo = excluded.authinfo WHERE a.authinfo = ? RETURNING 1
                        """,
                        row.node(),
                        row.role(),
                        ConnInfo.lenient(row.text()).with(PASSWORD, password).text(),
                        row.text())
                .isPresent();
    }

    private static Optional<Row> find(List<Row> rows, String role) {
        return rows.stream()
                .filter(row -> row.node() == ALL_NODES && row.role().equals(role))
                .findFirst();
    }

    private List<Row> rows() throws SQLException {
        return Sql.rows(
                connection,
                row -> new Row(row.getInt(1), row.getString(2), row.getString(3)),
                "SELECT nodeid, rolename, authinfo FROM pg_dist_authinfo ORDER BY 2, 1");
    }

    private String currentUser() throws SQLException {
        return Sql.value(connection, "SELECT current_user").orElseThrow();
    }
}
