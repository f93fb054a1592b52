package io.kumki.health;

import io.kumki.common.sql.Sql;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Finds and names unlogged tables and sequences. Neither a standby nor a backup has their rows. */
public final class UnloggedTables {

    /** The code of their finding. */
    public static final String CODE = "unlogged_tables";

    public static final String REMEDY =
            "To keep a table's rows, run ALTER TABLE NAME SET LOGGED. A dump has them too";

    /** The databases that have any. Their files show that, so it needs no login to each. */
    public static final String DATABASES =
            """
            WITH spaces AS MATERIALIZED (
              SELECT 'base' AS directory UNION ALL
              SELECT concat_ws('/', 'pg_tblspc', space, version)
              FROM pg_ls_dir('pg_tblspc') space, pg_ls_dir('pg_tblspc/' || space, true, false) version
              WHERE starts_with(version, 'PG_'))
            SELECT datname FROM pg_database d WHERE datallowconn AND datconnlimit <> -2 AND EXISTS (
              SELECT FROM spaces, pg_ls_dir(directory || '/' || d.oid, true, false) file WHERE right(file, 5) = '_init')
            ORDER BY 1\
            """;

    /** The first names in the connected database, as one text. */
    public static final String NAMES =
            """
            SELECT concat(string_agg(name, ', ' ORDER BY place) FILTER (WHERE place <= 5),
                          ' and ' || nullif(greatest(count(*) - 5, 0), 0) || ' more')
            FROM (SELECT oid::regclass::text AS name, row_number() OVER (ORDER BY relkind = 'S', relname) AS place
                  FROM pg_class WHERE relpersistence = 'u' AND relkind IN ('r', 'S')) found\
            """;

    private static final int MOST_DATABASES = 5;

    /** Runs {@link #NAMES} in a database. */
    @FunctionalInterface
    public interface Names {
        String in(String database) throws SQLException;
    }

    private UnloggedTables() {}

    /**
     * Such as "public.carts in the database shop". It visits only the first databases.
     *
     * @param databases the result of {@link #DATABASES}, which isn't empty
     */
    public static String described(List<String> databases, Names names) {
        List<String> parts = new ArrayList<>();
        for (String database : databases.stream().limit(MOST_DATABASES).toList()) {
            try {
                parts.add(names.in(database) + " in the database " + database);
            } catch (SQLException e) {
                parts.add("some in the database %s (%s)".formatted(database, Sql.message(e)));
            }
        }
        if (databases.size() > MOST_DATABASES) {
            parts.add("more in " + (databases.size() - MOST_DATABASES) + " other databases");
        }
        return String.join("; ", parts).replaceAll("\\p{C}", "?");
    }
}
