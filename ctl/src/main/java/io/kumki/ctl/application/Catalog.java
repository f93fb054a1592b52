package io.kumki.ctl.application;

import io.kumki.common.sql.SessionSettings;
import io.kumki.common.sql.Sql;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.setup.Clients;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.postgresql.util.PasswordUtil;

/**
 * An application's role and database on the primary.
 *
 * <p>The role gets a comment when it is created, and its password last. So a later run recognises
 * its own role, and an interrupted one.
 */
record Catalog(Connection primary, Clients application, Home home) {

    /** What the role owns. */
    enum Home {
        DATABASE,
        /**
         * In the connected database. It has the role's name, so the default search path finds it.
         */
        SCHEMA
    }

    private static final String COMMENT = "Created by kumkictl application add";

    /** Changes nothing. */
    void requireFreeNames() throws SQLException {
        if (roleComment().filter(comment -> !comment.equals(COMMENT)).isPresent()) {
            throw new CtlException(
                    "the role %s exists, and this command didn't create it. Choose another name with --role"
                            .formatted(application.role()));
        }
        Optional<String> other = owner().filter(owner -> !owner.equals(application.role()));
        if (other.isPresent() && home == Home.SCHEMA) {
            throw new CtlException(
                    "the schema %s exists, and belongs to %s. Choose another name with --role"
                            .formatted(application.role(), other.get()));
        }
        if (other.isPresent()) {
            throw new CtlException(
                    "the database %s exists, and belongs to %s. Choose another name with --database"
                            .formatted(application.database(), other.get()));
        }
    }

    /** Creates what is missing. */
    void create() throws SQLException {
        if (roleComment().isEmpty()) {
            Sql.execute(
                    primary,
                    "BEGIN; CREATE ROLE %1$s LOGIN; COMMENT ON ROLE %1$s IS %2$s; COMMIT"
                            .formatted(Sql.identifier(application.role()), Sql.literal(COMMENT)));
        }
        if (owner().isEmpty()) {
            String role = Sql.identifier(application.role());
            Sql.execute(
                    primary,
                    switch (home) {
                        case DATABASE ->
                                "CREATE DATABASE %s OWNER %s"
                                        .formatted(Sql.identifier(application.database()), role);
                        case SCHEMA -> "CREATE SCHEMA %1$s AUTHORIZATION %1$s".formatted(role);
                    });
        }
    }

    boolean hasPassword() throws SQLException {
        return Sql.value(
                        primary,
                        "SELECT 1 FROM pg_authid WHERE rolname = ? AND rolpassword IS NOT NULL",
                        application.role())
                .isPresent();
    }

    /** The server gets only the hash. */
    void setPassword(String password) throws SQLException {
        Sql.execute(primary, SessionSettings.NO_LOGGING);
        Sql.execute(primary, "SET citus.enable_alter_role_propagation = off");
        Sql.execute(
                primary,
                "ALTER ROLE %s PASSWORD %s"
                        .formatted(
                                Sql.identifier(application.role()),
                                Sql.literal(
                                        PasswordUtil.encodeScramSha256(password.toCharArray()))));
    }

    /** Empty if there is no such role. */
    private Optional<String> roleComment() throws SQLException {
        return Sql.value(
                primary,
                "SELECT coalesce(shobj_description(oid, 'pg_authid'), '') FROM pg_roles WHERE rolname = ?",
                application.role());
    }

    /** Empty if there is no such database or schema. */
    private Optional<String> owner() throws SQLException {
        if (home == Home.SCHEMA) {
            return Sql.value(
                    primary,
                    "SELECT pg_get_userbyid(nspowner) FROM pg_namespace WHERE nspname = ?",
                    application.role());
        }
        return Sql.value(
                primary,
                "SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = ?",
                application.database());
    }
}
