package io.kumki.agent.features.upgrade;

import io.kumki.common.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** What the databases need of a new version, read from the running server. Calls block. */
record Requirements(
        SortedSet<String> extensions,
        SortedSet<String> libraries,
        SortedSet<String> plugins,
        SortedSet<String> functions,
        SortedSet<String> icuVersions,
        long catalogBytes,
        long largeObjects,
        long subscriptions) {
    private static final Pattern LIST_ENTRY = Pattern.compile("\"[^\"]*\"|[^,\\s]+");
    private static final String ICU_VERSION =
            "SELECT pg_collation_actual_version(oid) FROM pg_collation WHERE collname = 'und-x-icu'";
    private static final String QUERY =
            """
            SELECT 'extension', extname::text FROM pg_extension
            UNION SELECT 'library', probin FROM pg_proc WHERE probin IS NOT NULL AND oid >= 16384
            UNION SELECT 'library', plugin::text FROM pg_replication_slots WHERE plugin IS NOT NULL
            UNION SELECT 'plugin', plugin::text FROM pg_replication_slots WHERE plugin IS NOT NULL AND NOT temporary
            UNION SELECT 'function', quote_literal(probin) || ', ' || quote_literal(prosrc) FROM pg_proc WHERE probin IS NOT NULL AND oid >= 16384
            UNION SELECT 'bytes', sum(pg_relation_size(oid))::text FROM pg_class WHERE oid < 16384 AND relname !~ '^pg_largeobject(_loid|$)'
            UNION SELECT 'large', count(*)::text FROM pg_largeobject_metadata
            UNION SELECT 'icu', (%s)
            WHERE EXISTS (SELECT FROM pg_database d WHERE datname = current_database() AND to_jsonb(d)->>'datlocprovider' = 'i')
               OR EXISTS (SELECT FROM pg_index, unnest(indcollation) c JOIN pg_collation l ON l.oid = c WHERE collprovider = 'i')
            """
                    .formatted(ICU_VERSION);

    static Requirements read(Queries server) throws SQLException {
        Map<String, SortedSet<String>> found = new HashMap<>();
        long bytes = 0;
        long largeObjects = 0;
        for (String database : server.databases()) {
            for (List<String> row : server.in(database).rows(QUERY)) {
                if (row.getFirst().equals("bytes")) {
                    bytes += Long.parseLong(row.getLast());
                } else if (row.getFirst().equals("large")) {
                    largeObjects += Long.parseLong(row.getLast());
                } else {
                    found.computeIfAbsent(row.getFirst(), _ -> new TreeSet<>()).add(row.getLast());
                }
            }
        }
        return new Requirements(
                found.getOrDefault("extension", new TreeSet<>()),
                found.getOrDefault("library", new TreeSet<>()),
                found.getOrDefault("plugin", new TreeSet<>()),
                found.getOrDefault("function", new TreeSet<>()),
                found.getOrDefault("icu", new TreeSet<>()),
                bytes,
                largeObjects,
                Long.parseLong(server.column("SELECT count(*) FROM pg_subscription").getFirst()));
    }

    /** What an empty server of the new version lacks, one sentence each. */
    List<String> unmetBy(Queries server, int major) throws SQLException {
        List<String> unmet = missingIn(server, major);
        otherIcu(server, major)
                .ifPresent(change ->
                        unmet.add(change + ". Install a build with the same ICU library"));
        return unmet;
    }

    /** The extensions, libraries, output plugins and replication origins that the server lacks. */
    List<String> missingIn(Queries server, int major) throws SQLException {
        List<String> unmet = new ArrayList<>();
        List<String> available = server.column("SELECT name FROM pg_available_extensions");
        extensions.stream()
                .filter(name -> !available.contains(name))
                .forEach(name ->
                        unmet.add(
                                "PostgreSQL "
                                        + major
                                        + " lacks the extension "
                                        + name
                                        + ". Install it, or drop it from the databases"));
        for (String library : libraries) {
            try {
                server.execute("LOAD " + Sql.literal(library));
            } catch (SQLException e) {
                unmet.add("PostgreSQL " + major + " can't load " + library + ": " + e.getMessage());
            }
        }
        if (unmet.isEmpty()) {
            missingFunction(server, major).ifPresent(unmet::add);
        }
        unmet.addAll(forbiddenPlugins(server, major));
        unmet.addAll(
                server.column(
                        "SELECT name || ' is ' || setting || ', but each subscription needs one. Raise it to %1$d' FROM pg_settings WHERE name = 'max_active_replication_origins' AND current_setting('max_active_replication_origins', true)::int < %1$d"
                                .formatted(subscriptions)));
        return unmet;
    }

    /** A minor release without {@code output_plugin_libraries} admits every plugin. */
    private List<String> forbiddenPlugins(Queries server, int major) throws SQLException {
        List<String> forbidden = new ArrayList<>();
        for (String list :
                server.column(
                        "SELECT setting FROM pg_settings WHERE name = 'output_plugin_libraries'")) {
            List<String> admitted =
                    LIST_ENTRY
                            .matcher(list)
                            .results()
                            .map(entry -> entry.group().replace("\"", ""))
                            .toList();
            plugins.stream()
                    .filter(plugin -> !admitted.contains(plugin))
                    .forEach(plugin ->
                            forbidden.add(
                                    "a logical slot uses the plugin %s, but PostgreSQL %d admits only those in output_plugin_libraries ('%s'). Add it to that parameter, or drop the slot"
                                            .formatted(plugin, major, list)));
        }
        return forbidden;
    }

    /** pg_upgrade keeps an extension's old version, whose C functions the new library may lack. */
    private Optional<String> missingFunction(Queries server, int major) throws SQLException {
        try (Connection connection = server.connect()) {
            // nothing is committed, because the cluster must stay empty
            connection.setAutoCommit(false);
            for (String function : functions) {
                try {
                    Sql.execute(
                            connection,
                            "CREATE OR REPLACE FUNCTION pg_temp.trial() RETURNS void LANGUAGE c AS "
                                    + function);
                } catch (SQLException e) {
                    return Optional.of(
                            "PostgreSQL "
                                    + major
                                    + " lacks a function that a database uses: "
                                    + e.getMessage()
                                    + ". Run ALTER EXTENSION UPDATE first, or drop the function");
                }
            }
        }
        return Optional.empty();
    }

    Optional<String> otherIcu(Queries server, int major) throws SQLException {
        List<String> icu = server.column(ICU_VERSION);
        return icu.containsAll(icuVersions)
                ? Optional.empty()
                : Optional.of(
                        "indexes are sorted by ICU's collation "
                                + icuVersions
                                + ", but PostgreSQL "
                                + major
                                + " has "
                                + icu);
    }
}
