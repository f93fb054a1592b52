package io.kumki.agent.features.pooler;

import io.kumki.agent.postgres.sql.RoleSql;
import io.kumki.common.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/** The function that gives PgBouncer a role's password hash, in its two places. Calls block. */
public enum LoginFunction {
    /** In the agent's database. */
    IN_OWN_SCHEMA("kumki_pooler", "login"),

    /** In every database, for PgBouncer 1.18. Both pg_dump and pg_upgrade omit that schema. */
    UNDUMPED("information_schema", "kumki_pooler_login");

    /**
     * Returns no row from a schema of that name that a database's owner has made. Only a superuser
     * has the rights of the role 10, and that test needs no right to read {@code pg_roles}.
     */
    static final String QUERY_IN_AGENTS_DATABASE =
            "SELECT * FROM kumki_pooler.login($1) WHERE (SELECT pg_catalog.pg_has_role(nspowner, 10::pg_catalog.oid, 'USAGE')"
                    + " FROM pg_catalog.pg_namespace WHERE nspname = 'kumki_pooler')";

    /**
     * Calls whichever function exists and belongs to a superuser, because an older leader makes
     * only {@link #IN_OWN_SCHEMA}. A query can't name a missing function, so {@code ts_stat} runs
     * the call from a text. Unlike {@code query_to_xml}, it works in every build of PostgreSQL.
     */
    static final String QUERY_IN_ANY_DATABASE =
            """
            SELECT $1::text, word FROM ts_stat((\
            SELECT format('SELECT array_to_tsvector(ARRAY[password]) FROM %I.%I(%L::text)', nspname, proname, $1::text) \
            FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace \
            WHERE (nspname, proname) IN (('information_schema', 'kumki_pooler_login'), ('kumki_pooler', 'login')) \
            AND pg_has_role(proowner, 10::oid, 'USAGE') AND pg_has_role(nspowner, 10::oid, 'USAGE') ORDER BY nspname LIMIT 1))\
            """;

    private static final String BODY =
            "SELECT rolname::text, rolpassword FROM pg_authid WHERE rolname::text = $1 AND rolcanlogin AND NOT rolsuper"
                    + " AND NOT rolreplication AND rolpassword IS NOT NULL AND (rolvaliduntil IS NULL OR rolvaliduntil > now())"
                    + " AND session_user = 'kumki_pooler'";

    private final String schema;
    private final String signature;

    LoginFunction(String schema, String name) {
        this.schema = schema;
        this.signature = schema + "." + name + "(text)";
    }

    /** Whether a member with PgBouncer 1.18 has led this cluster. */
    public static boolean isEverywhere(Connection connection) throws SQLException {
        return exists(
                connection,
                "pg_shdepend s JOIN pg_database d ON d.oid = s.dbid WHERE d.datname = 'template1' AND s.refobjid = to_regrole('kumki_pooler')");
    }

    /** Writes nothing if the function is in place. */
    public void ensure(Connection connection, String database) throws SQLException {
        String namespace =
                "pg_namespace n JOIN pg_roles r ON r.oid = n.nspowner WHERE nspname = "
                        + Sql.literal(schema);
        boolean hasSchema = exists(connection, namespace);
        if (hasSchema && !exists(connection, namespace + " AND rolsuper")) {
            throw new SQLException(
                    "the schema " + schema + " doesn't belong to a superuser; drop or rename it");
        }
        if (isComplete(connection)) {
            return;
        }
        String newSchema =
                "CREATE SCHEMA %1$s; REVOKE ALL ON SCHEMA %1$s FROM PUBLIC;".formatted(schema);
        // The function checks its caller too, because default privileges may grant it to others.
        change(
                connection,
                (hasSchema ? "" : newSchema)
                        + """
                        DROP FUNCTION IF EXISTS %2$s;
                        CREATE FUNCTION %2$s RETURNS TABLE (name text, password text)
                            LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS %3$s;
                        REVOKE ALL ON FUNCTION %2$s FROM PUBLIC;
                        GRANT USAGE ON SCHEMA %1$s TO kumki_pooler;
                        GRANT EXECUTE ON FUNCTION %2$s TO kumki_pooler;
                        GRANT CONNECT ON DATABASE %4$s TO kumki_pooler
                        """
                                .formatted(
                                        schema,
                                        signature,
                                        Sql.literal(BODY),
                                        Sql.identifier(database)));
    }

    /** Lets the pooler's role read the catalogs that it needs, if PUBLIC has lost that right. */
    static void grantCatalogs(Connection connection) throws SQLException {
        Optional<String> hidden =
                Sql.value(
                        connection,
                        """
                        SELECT string_agg(name, ', ') FROM unnest('{pg_roles,pg_database,pg_namespace,pg_proc}'::text[]) name
                        WHERE NOT has_table_privilege('kumki_pooler', name, 'SELECT')
                        """);
        if (hidden.isPresent()) {
            change(connection, "GRANT SELECT ON " + hidden.get() + " TO kumki_pooler");
        }
    }

    private boolean isComplete(Connection connection) throws SQLException {
        return exists(
                connection,
                """
                pg_proc p, pg_database d, aclexplode(d.datacl) a
                WHERE p.oid = to_regprocedure(%s) AND prosrc = %s
                AND has_function_privilege('kumki_pooler', p.oid, 'EXECUTE') AND NOT has_function_privilege('public', p.oid, 'EXECUTE')
                AND d.datname = current_database() AND a.grantee = 'kumki_pooler'::regrole
                """
                        .formatted(Sql.literal(signature), Sql.literal(BODY)));
    }

    /**
     * Lets a dump with that schema load. Fails, and drops nothing, if the schema has other objects.
     */
    static void dropOwnSchema(Connection connection) throws SQLException {
        if (IN_OWN_SCHEMA.isComplete(connection)) {
            change(connection, "DROP FUNCTION kumki_pooler.login(text); DROP SCHEMA kumki_pooler");
        }
    }

    private static boolean exists(Connection connection, String from) throws SQLException {
        return Sql.exists(connection, "SELECT 1 FROM " + from);
    }

    /** Runs the statements in one transaction. Each Citus group makes these objects itself. */
    static void change(Connection connection, String statements) throws SQLException {
        RoleSql.silence(connection);
        Sql.execute(
                connection,
                "BEGIN; SET LOCAL citus.enable_ddl_propagation = off; " + statements + "; COMMIT");
    }
}
