package io.kumki.agent.features.citus;

import io.kumki.agent.config.CitusSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.sql.Sql;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The points in the WAL at which all groups are consistent with each other. Each is named after its
 * time. The coordinator lists them in its maintenance database, so restored data lists only the
 * earlier ones. Calls block.
 */
public record RestorePoints(CitusSettings settings, PostgresConfig postgres) {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final String GROUPS =
            "SELECT array_agg(groupid ORDER BY groupid)::text FROM pg_dist_node WHERE noderole = 'primary' AND groupid > 0";

    /** The owner of a schema could make the agent run its code. */
    private static final String EXISTS =
            "SELECT 1 FROM pg_namespace JOIN pg_roles r ON r.oid = nspowner WHERE nspname = 'kumki_backup' AND rolsuper";

    private static final String UNKNOWN_DATABASE = "3D000";

    /** The point's name, as the value of {@code recovery_target_name}. */
    public static String name(Instant point) {
        return "kumki-" + point.toEpochMilli();
    }

    /** The row comes last, so that no point is listed that a group lacks. */
    public Instant create(InstantSource clock) throws SQLException {
        try (Connection own = connect(postgres.listen().database());
                Connection citus = connect(settings.database())) {
            if (!Sql.exists(own, EXISTS)) {
                Sql.execute(
                        own,
                        "SET citus.enable_ddl_propagation = off; CREATE SCHEMA kumki_backup; CREATE TABLE kumki_backup.restore_points (at timestamptz PRIMARY KEY, workers text NOT NULL)");
            }
            String workers = workers(citus);
            Instant point = clock.instant().truncatedTo(ChronoUnit.MILLIS);
            // commits across groups queue behind this lock
            Sql.execute(
                    citus,
                    "SET lock_timeout = '1s'; SELECT citus_create_restore_point('"
                            + name(point)
                            + "')");
            Sql.execute(
                    own,
                    "DELETE FROM kumki_backup.restore_points WHERE at < now() - interval '1 year'; INSERT INTO kumki_backup.restore_points VALUES ('"
                            + point
                            + "', "
                            + Sql.literal(workers)
                            + ")");
            return point;
        }
    }

    /**
     * The present groups, if the newest point is for other ones. A restore can't return to such a
     * point.
     */
    public List<Integer> uncoveredGroups() throws SQLException {
        SortedMap<Instant, String> points = read(local());
        try (Connection citus = connect(settings.database())) {
            return !points.isEmpty() && points.lastEntry().getValue().equals(workers(citus))
                    ? List.of()
                    : Sql.rows(
                            citus,
                            row -> row.getInt(1),
                            "SELECT groupid FROM pg_dist_node WHERE noderole = 'primary' ORDER BY 1");
        }
    }

    /** The last point before that time, if it passes {@link #require}. */
    public Optional<Instant> usableBefore(Instant time) throws SQLException {
        SortedMap<Instant, String> earlier = read(local()).headMap(time);
        if (earlier.isEmpty()) {
            return Optional.empty();
        }
        Instant point = earlier.lastKey();
        return obstacle(earlier.lastEntry().getValue()).isEmpty()
                ? Optional.of(point)
                : Optional.empty();
    }

    /** The oldest is first. */
    public List<Instant> list() throws SQLException {
        return listOn(local());
    }

    /** The points that the data of a coordinator lists, with the oldest first. */
    public static List<Instant> listOn(PgConnections.Target server) throws SQLException {
        return List.copyOf(read(server).keySet());
    }

    /** Fails unless the cluster, with the groups that it has now, can return to that point. */
    public void require(Instant point) throws IOException, SQLException {
        String then = read(local()).get(point);
        if (then == null) {
            throw new IOException(
                    "there is no restore point at " + point + ". See kumkictl citus backup --list");
        }
        Optional<String> obstacle = obstacle(then);
        if (obstacle.isPresent()) {
            throw new IOException(obstacle.get());
        }
    }

    /**
     * @param then the worker groups at a point
     */
    private Optional<String> obstacle(String then) throws SQLException {
        try (Connection citus = connect(settings.database())) {
            String now = workers(citus);
            return now.equals(then)
                    ? Optional.empty()
                    : Optional.of(
                            "the worker groups were "
                                    + then
                                    + " at that point, and are "
                                    + now
                                    + " now. Restore into a new cluster instead");
        } catch (SQLException e) {
            // the restore may be meant to bring that database back
            if (UNKNOWN_DATABASE.equals(e.getSQLState())) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private static SortedMap<Instant, String> read(PgConnections.Target server)
            throws SQLException {
        SortedMap<Instant, String> points = new TreeMap<>();
        try (Connection own = PgConnections.openPatiently(server, LIMIT)) {
            if (Sql.exists(own, EXISTS)) {
                Sql.textRows(
                                own,
                                "SELECT (extract(epoch FROM at) * 1000)::bigint, workers FROM kumki_backup.restore_points")
                        .forEach(row ->
                                points.put(
                                        Instant.ofEpochMilli(
                                                Long.parseLong(row.getFirst().orElseThrow())),
                                        row.getLast().orElseThrow()));
            }
        }
        return points;
    }

    private static String workers(Connection citus) throws SQLException {
        return Sql.value(citus, GROUPS).orElse("{}");
    }

    private Connection connect(String database) throws SQLException {
        return PgConnections.openPatiently(local().to(database), LIMIT);
    }

    private PgConnections.Target local() {
        return PgConnections.Target.local(postgres, "restore point");
    }
}
