package io.kumki.ctl.citus;

import io.kumki.common.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyIn;
import org.postgresql.copy.CopyOut;

/**
 * Makes one node's copies of the reference tables equal to those of another node. It writes only to
 * the stale copies. Writes to a table wait while it is compared and copied.
 */
record ReferenceCopies(Connection good, Connection stale, int staleGroup) {

    /** Citus leaves out the schema public, which isn't in this session's search path. */
    static final String SHARD_NAME =
            "(SELECT CASE WHEN relnamespace::regnamespace::text = 'public' THEN 'public.' ELSE '' END FROM pg_class WHERE oid = logicalrelid) || shard_name(logicalrelid, shardid)";

    private static final String TABLES =
            """
            SELECT logicalrelid::text, %s
              FROM pg_dist_partition JOIN pg_dist_shard USING (logicalrelid) JOIN pg_dist_placement USING (shardid)
             WHERE repmodel = 't' AND groupid IN (?, (SELECT groupid FROM pg_dist_local_group))
             GROUP BY 1, 2 HAVING count(*) = 2 ORDER BY 1
            """
                    .formatted(SHARD_NAME);

    /** Both sides must print values alike. No trigger or foreign key may act on the repair. */
    private static final String SESSION =
            """
            SET timezone = 'UTC'; SET intervalstyle = 'postgres'; SET extra_float_digits = 3; SET bytea_output = 'hex';
            SET lock_timeout = '30s'; SET session_replication_role = replica; SET citus.enable_manual_changes_to_shards = on
            """;

    private record Table(String name, String shard) {}

    /** Returns the tables that differed. After a failure, the caller closes both connections. */
    List<String> repair() throws SQLException {
        Sql.execute(good, SESSION);
        Sql.execute(stale, SESSION);
        List<String> copied = new ArrayList<>();
        for (Table table :
                Sql.rows(
                        good,
                        row -> new Table(row.getString(1), row.getString(2)),
                        TABLES,
                        staleGroup)) {
            // Citus takes the first lock on all nodes. The second one waits for prepared writes
            Sql.execute(
                    good,
                    "BEGIN; LOCK %s IN SHARE MODE; LOCK %s IN SHARE MODE"
                            .formatted(table.name(), table.shard()));
            Sql.execute(stale, "BEGIN; LOCK " + table.shard() + " IN EXCLUSIVE MODE");
            if (!digest(good, table).equals(digest(stale, table))) {
                Sql.execute(stale, "DELETE FROM ONLY " + table.shard());
                copy(table);
                copied.add(table.name());
            }
            Sql.execute(stale, "COMMIT");
            Sql.execute(good, "COMMIT");
        }
        return copied;
    }

    private static Optional<String> digest(Connection node, Table table) throws SQLException {
        return Sql.value(
                node,
                "SELECT count(*) || ' ' || coalesce(sum(hashtextextended(ROW(t.*)::text, 0)), 0) FROM ONLY "
                        + table.shard()
                        + " t");
    }

    private void copy(Table table) throws SQLException {
        CopyOut from =
                good.unwrap(PGConnection.class)
                        .getCopyAPI()
                        .copyOut("COPY " + table.shard() + " TO STDOUT");
        CopyIn to =
                stale.unwrap(PGConnection.class)
                        .getCopyAPI()
                        .copyIn("COPY " + table.shard() + " FROM STDIN");
        for (byte[] row = from.readFromCopy(); row != null; row = from.readFromCopy()) {
            to.writeToCopy(row, 0, row.length);
        }
        to.endCopy();
    }
}
