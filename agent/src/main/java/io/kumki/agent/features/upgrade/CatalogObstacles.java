package io.kumki.agent.features.upgrade;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** What a copy of the schema omits or repairs, read from the primary itself. Blocks. */
final class CatalogObstacles {
    private static final String OF_CLUSTER =
            """
            SELECT 'the transaction ' || quote_literal(gid) || ' is prepared. Commit it or roll it back' FROM pg_prepared_xacts
            UNION ALL SELECT 'the database ' || datname || ' allows no connections. Allow them, or drop it'
              FROM pg_database WHERE (NOT datallowconn OR datconnlimit = -2) AND datname <> 'template0'
            UNION ALL SELECT 'template0 allows connections. Forbid them' FROM pg_database WHERE datallowconn AND datname = 'template0'
            UNION ALL SELECT 'the subscription ' || subname || ' would lose its position. Drop it, and create it again afterwards'
              FROM pg_subscription WHERE current_setting('server_version_num')::int < 170000
            UNION ALL SELECT 'the logical slot ' || slot_name || ' has lost its WAL. Drop it'
              FROM pg_replication_slots s WHERE plugin IS NOT NULL AND to_jsonb(s)->>'wal_status' = 'lost'
            UNION ALL SELECT 'the check of logical slots needs a free slot. Raise max_replication_slots'
              FROM pg_replication_slots HAVING count(plugin) > 0 AND count(*) >= current_setting('max_replication_slots')::int
            UNION ALL SELECT 'the logical slot ' || slot_name || ' is invalid. Drop it'
              FROM pg_replication_slots s WHERE plugin IS NOT NULL AND to_jsonb(s)->>'invalidation_reason' IS NOT NULL AND to_jsonb(s)->>'wal_status' <> 'lost'
            UNION ALL SELECT 'the replication origin ' || roname || ' would be lost. Note its position, drop it, and create it again afterwards'
              FROM pg_replication_origin WHERE roname !~ '^pg_[0-9]+(_[0-9]+)?$'
            UNION ALL SELECT 'the subscription ' || subname || ' has no replication origin. Drop it, and create it again afterwards'
              FROM pg_subscription s WHERE NOT EXISTS (SELECT FROM pg_replication_origin WHERE roname = 'pg_' || s.oid)
            """;

    private static final String OF_DATABASE =
            """
            SELECT format('a child table lacks its parent''s NOT NULL. Run ALTER TABLE %s ALTER %I SET NOT NULL', inhrelid::regclass, child.attname)
              FROM pg_inherits JOIN pg_attribute parent ON parent.attrelid = inhparent
              JOIN pg_attribute child ON child.attrelid = inhrelid AND child.attname = parent.attname
              WHERE parent.attnum > 0 AND parent.attnotnull AND NOT child.attnotnull AND current_setting('server_version_num')::int < 180000
            UNION SELECT format('a subscription is still copying the table %s. Wait until it has finished', srrelid::regclass)
              FROM pg_subscription_rel WHERE srsubstate NOT IN ('i', 'r')
            ORDER BY 1 LIMIT 20
            """;

    private CatalogObstacles() {}

    /** Returns one sentence for each obstacle. */
    static List<String> of(Queries primary) throws SQLException {
        List<String> found = new ArrayList<>(primary.column(OF_CLUSTER));
        for (String database : primary.databases()) {
            for (String obstacle : primary.in(database).column(OF_DATABASE)) {
                found.add("in database " + database + ", " + obstacle);
            }
        }
        return found;
    }
}
