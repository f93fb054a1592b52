package io.kumki.health;

import io.kumki.common.sql.Sql;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * What only PostgreSQL itself can report.
 *
 * @param parameters those that should be the same on all members
 * @param archiverFailsOn the file whose archiving failed last, if nothing was archived since
 * @param socketInData a socket directory that is inside the data directory
 * @param failure why the server couldn't be asked
 */
public record ServerFacts(
        SortedMap<String, String> parameters,
        List<Slot> slots,
        Optional<String> archiverFailsOn,
        Optional<String> socketInData,
        Optional<String> failure) {

    public static final ServerFacts NONE =
            new ServerFacts(
                    new TreeMap<>(),
                    List.of(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty());

    /** Without those that depend on machine, role or session, and those that may hold secrets. */
    private static final String PARAMETERS =
            """
            SELECT name, current_setting(name) FROM pg_settings
            WHERE (context <> 'internal' OR name = 'server_version')
              AND source NOT IN ('client', 'session')
              AND name !~ '^(primary_|recovery_|transaction_|unix_socket_|syslog_)'
              AND name !~ '(_file|_filename|_dir|_directory|_command)$'
              AND (name !~ '[.]' OR vartype <> 'string')
              AND name NOT IN ('port', 'listen_addresses', 'hot_standby_feedback', 'log_parameter_max_length',
                               'synchronous_standby_names', 'synchronized_standby_slots')
              AND (name <> ALL (string_to_array(coalesce(current_setting('kumki.machine_parameters', true), ''), ','))
                   OR name || '=' || setting ~ '^(fsync|synchronous_commit)=(off|local)$')
            """;

    /** PostgreSQL 12 has no column wal_status. */
    private static final String SLOTS =
            """
            SELECT slot_name, active, to_jsonb(s) ->> 'wal_status' = 'lost',
                   CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn()
                        ELSE pg_current_wal_lsn() END - restart_lsn
            FROM pg_replication_slots s WHERE NOT temporary ORDER BY 1
            """;

    private static final String ARCHIVER =
            """
            SELECT last_failed_wal FROM pg_stat_archiver
            WHERE last_failed_time > greatest(last_archived_time, pg_postmaster_start_time())
            """;

    /** No row for a role that may not read these settings. */
    private static final String DIRECTORIES =
            """
            SELECT d.setting, s.setting FROM pg_settings d, pg_settings s
            WHERE d.name = 'data_directory' AND s.name = 'unix_socket_directories'
            """;

    public record Slot(String name, boolean active, boolean lost, long heldBytes) {}

    public static ServerFacts read(Connection connection) throws SQLException {
        SortedMap<String, String> parameters = new TreeMap<>();
        Sql.rows(connection, row -> Map.entry(row.getString(1), row.getString(2)), PARAMETERS)
                .forEach(entry -> parameters.put(entry.getKey(), entry.getValue()));
        return new ServerFacts(
                parameters,
                Sql.rows(
                        connection,
                        row ->
                                new Slot(
                                        row.getString(1),
                                        row.getBoolean(2),
                                        row.getBoolean(3),
                                        row.getLong(4)),
                        SLOTS),
                Sql.value(connection, ARCHIVER),
                Sql.rows(
                                connection,
                                row -> socketInData(row.getString(1), row.getString(2)),
                                DIRECTORIES)
                        .stream()
                        .flatMap(Optional::stream)
                        .findFirst(),
                Optional.empty());
    }

    public static ServerFacts failed(String why) {
        return new ServerFacts(
                new TreeMap<>(), List.of(), Optional.empty(), Optional.empty(), Optional.of(why));
    }

    static Optional<String> socketInData(String dataDir, String socketDirectories) {
        return Stream.of(socketDirectories.replace("\"", "").split(",", -1))
                .map(String::strip)
                .filter(name ->
                        !name.isEmpty() && !name.startsWith("@")) // an abstract socket has no file
                .filter(name -> Path.of(dataDir).resolve(name).normalize().startsWith(dataDir))
                .findFirst();
    }
}
