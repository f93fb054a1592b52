package io.kumki.agent.features.upgrade;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The trigram and full-text indexes that an upgrade makes wrong. From version 18 on, they fold case
 * by the database's locale provider, and no longer by {@code LC_CTYPE}. They are invalid from the
 * conversion until their rebuild, so that no query uses them. An index of a stored {@code tsvector}
 * folds nothing, and stays right. Calls block.
 */
record TextIndexes(int from, int to) {
    private static final int FOLDS_BY_PROVIDER = 18;

    /** A report goes into etcd. */
    private static final int MOST_NAMES = 20;

    private static final String OTHER_PROVIDER =
            "EXISTS (SELECT FROM pg_database d WHERE datname = current_database() AND to_jsonb(d)->>'datlocprovider' <> 'c')";

    /** This includes invalid ones, but not the copies that an interrupted REINDEX has left. */
    private static final String WRONG =
            """
            FROM pg_index JOIN pg_class c ON c.oid = indexrelid
            WHERE relkind = 'i' AND relpersistence <> 't' AND (indisvalid OR relname !~ '_cc(new|old)[0-9]*$') AND %s
              AND EXISTS (SELECT FROM pg_opclass o WHERE o.oid = ANY (indclass)
                           AND (opcname ~ '_trgm_ops$' OR opcintype = 'tsvector'::regtype AND indexprs IS NOT NULL))
            """
                    .formatted(OTHER_PROVIDER);

    private static final String INDEXES =
            "SELECT indexrelid::regclass::text, (indisexclusion OR indisunique)::text "
                    + WRONG
                    + "ORDER BY indisvalid, 1";

    /** Writes still update an invalid index, and it still enforces its constraint. */
    private static final String INVALIDATE =
            "UPDATE pg_index SET indisvalid = false WHERE indexrelid IN (SELECT indexrelid "
                    + WRONG
                    + ")";

    private static final String DATABASES =
            "SELECT datname FROM pg_database d WHERE datallowconn AND datconnlimit <> -2 AND to_jsonb(d)->>'datlocprovider' <> 'c'";
    private static final String COLUMNS =
            """
            SELECT attrelid::regclass || '.' || quote_ident(attname) FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
            WHERE relkind IN ('r', 'm') AND relpersistence <> 't' AND atttypid = 'tsvector'::regtype AND %s ORDER BY 1
            """
                    .formatted(OTHER_PROVIDER);
    private static final String UNFINISHED =
            "SELECT indexrelid::regclass::text FROM pg_index JOIN pg_class c ON c.oid = indexrelid WHERE NOT indisvalid AND relname ~ '_cc(new|old)[0-9]*$' ORDER BY 1";

    /** What the operator reads before the upgrade. */
    List<String> announce(Queries server) throws SQLException {
        List<String> notes = new ArrayList<>();
        for (String database : server.databases()) {
            names(server.in(database), INDEXES)
                    .ifPresent(names ->
                            notes.add(
                                    "PostgreSQL "
                                            + to
                                            + " folds case differently. Queries can't use these indexes until the upgrade's last step has run REINDEX on them: "
                                            + names));
            storedValues(server.in(database)).ifPresent(notes::add);
        }
        return notes;
    }

    /** Whether any database can have such indexes. */
    boolean possibleIn(Queries server) throws SQLException {
        return !databases(server).isEmpty();
    }

    /**
     * Runs before the first client. It changes only the new cluster's catalogs, which the standbys
     * get too.
     */
    void invalidate(Sandbox sandbox, Path upgraded) throws IOException, SQLException {
        if (changesFolding()) {
            // no vacuum and no trigger may write to a file that the old cluster shares
            sandbox.visit(upgraded, List.of("-b", "event_triggers=off"), this::invalidateIn);
        }
    }

    void invalidateIn(Queries server) throws SQLException {
        for (String database : databases(server)) {
            server.in(database).execute(INVALIDATE);
        }
    }

    private List<String> databases(Queries server) throws SQLException {
        return rows(server, DATABASES).stream().map(List::getFirst).toList();
    }

    /**
     * The rebuilds of unique indexes and exclusion constraints. They block writes to their table,
     * because a wrong index could miss a conflict.
     */
    List<String> constraintRebuilds(Queries database) throws SQLException {
        return rebuilds(database, "true", "REINDEX INDEX ");
    }

    List<String> otherRebuilds(Queries database) throws SQLException {
        return rebuilds(database, "false", "REINDEX INDEX CONCURRENTLY ");
    }

    private List<String> rebuilds(Queries database, String ofConstraint, String command)
            throws SQLException {
        return rows(database, INDEXES).stream()
                .filter(row -> row.getLast().equals(ofConstraint))
                .map(row -> command + row.getFirst())
                .toList();
    }

    /** What the operator must do after the rebuilds. */
    List<String> remainingWork(Queries database) throws SQLException {
        return Stream.concat(
                        storedValues(database).stream(),
                        names(database, UNFINISHED)
                                .map(names -> "Drop what an interrupted REINDEX has left: " + names)
                                .stream())
                .toList();
    }

    private Optional<String> storedValues(Queries database) throws SQLException {
        return names(database, COLUMNS)
                .map(names ->
                        "Compute these tsvector columns again on PostgreSQL "
                                + to
                                + ", which may fold case differently: "
                                + names);
    }

    private Optional<String> names(Queries database, String query) throws SQLException {
        List<List<String>> rows = rows(database, query);
        return rows.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        rows.stream()
                                        .limit(MOST_NAMES)
                                        .map(List::getFirst)
                                        .collect(Collectors.joining(", "))
                                + (rows.size() > MOST_NAMES
                                        ? " and " + (rows.size() - MOST_NAMES) + " more"
                                        : "")
                                + " in database "
                                + database.server().database());
    }

    private List<List<String>> rows(Queries database, String query) throws SQLException {
        return changesFolding() ? database.rows(query) : List.of();
    }

    private boolean changesFolding() {
        return from < FOLDS_BY_PROVIDER && to >= FOLDS_BY_PROVIDER;
    }
}
