package io.kumki.agent.features.dump;

import io.kumki.common.sql.Sql;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** The database whose name a load takes. Calls block. */
record ReplacedDatabase(String name, String oid) {

    /** Fails with the remedy, before the load has changed anything. */
    void requireReplaceable(Connection connection) throws SQLException, IOException {
        String row = "SELECT 1 FROM pg_database WHERE oid = " + oid;
        if (!DumpServer.column(connection, row + " AND datconnlimit = -2").isEmpty()) {
            throw new IOException(
                    name
                            + " is invalid, because its DROP DATABASE was interrupted. Drop it again, and repeat the load");
        }
        if (!DumpServer.column(connection, row + " AND NOT datallowconn").isEmpty()) {
            throw new IOException(
                    "%s accepts no connections, so its owner, grants and settings can't be copied. Run ALTER DATABASE %s ALLOW_CONNECTIONS true, with CONNECTION LIMIT 0 to keep clients out, and repeat the load. %s"
                            .formatted(name, Sql.identifier(name), withoutIt(name)));
        }
        List<String> prepared =
                DumpServer.column(
                        connection,
                        "SELECT quote_literal(gid) FROM pg_prepared_xacts WHERE database = "
                                + Sql.literal(name));
        if (!prepared.isEmpty()) {
            throw new IOException(
                    name
                            + " can't be replaced while it has prepared transactions: "
                            + String.join(", ", prepared)
                            + ". End them with COMMIT PREPARED or ROLLBACK PREPARED, or load under another name");
        }
    }

    /** The remedy for any database that can't be read, such as a damaged one. */
    static String withoutIt(String name) {
        return "To take those of the dump instead, first run ALTER DATABASE %s RENAME TO another name"
                .formatted(Sql.identifier(name));
    }

    /** A sentence for the load's result; empty without slots. */
    String slots(Connection connection) throws SQLException {
        List<String> slots =
                DumpServer.column(
                        connection,
                        "SELECT slot_name FROM pg_replication_slots WHERE NOT temporary AND datoid = "
                                + oid
                                + " ORDER BY 1");
        return slots.isEmpty()
                ? ""
                : " These logical slots stay with it, and keep WAL: "
                        + String.join(", ", slots)
                        + ". Their consumers need a new slot and a new copy of the data.";
    }
}
