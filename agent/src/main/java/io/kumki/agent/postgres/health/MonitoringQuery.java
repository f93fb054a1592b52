package io.kumki.agent.postgres.health;

import io.kumki.agent.postgres.files.SlotMarkFile;
import io.kumki.agent.postgres.settings.RecoverySettings;
import io.kumki.agent.postgres.sql.ConnInfo;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.json.JsonTrees;
import io.kumki.ha.model.Confirmation;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.Receiver;
import io.kumki.ha.model.LocalServer.Sender;
import io.kumki.ha.model.LocalServer.ServerInfo;
import io.kumki.ha.model.LocalServer.Slot;
import io.kumki.ha.model.LocalServer.SyncSetting;
import io.kumki.ha.model.LocalServer.SyncSetting.Checkpointer;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The query of each loop iteration, and the parser of its row. Positions are bytes, and sets are
 * JSON.
 *
 * <p>It calls the functions behind PostgreSQL's views. The views lock shared catalogs, so they wait
 * as long as a {@code VACUUM FULL} does.
 */
public final class MonitoringQuery {

    private static final String TIME = "'YYYY-MM-DD HH24:MI:SS.USTZH:TZM'";

    /**
     * The applications' {@code synchronous_commit}. A setting for the agent's role or database
     * hides the server's value from this session. Only then are the configuration files read.
     */
    private static final String SYNC_COMMIT =
            """
            SELECT set_config('lock_timeout', '100ms', true);
            SELECT CASE
              WHEN bool_or(lower(item) = 'synchronous_commit=remote_apply') THEN 'remote_apply'
              WHEN bool_or(setrole = (SELECT oid FROM pg_roles WHERE rolname = session_user)
                  OR setdatabase = (SELECT oid FROM pg_database WHERE datname = current_database()))
                THEN (SELECT lower(setting) FROM pg_file_settings
                  WHERE lower(name) = 'synchronous_commit' ORDER BY seqno DESC LIMIT 1)
              ELSE (SELECT reset_val FROM pg_settings WHERE name = 'synchronous_commit') END AS value
            FROM pg_db_role_setting, unnest(setconfig) item
            WHERE lower(split_part(item, '=', 1)) = 'synchronous_commit'
            """;

    /** The names are those of {@link Slot.Sync}. */
    private static final String SLOT_SYNC =
            """
            , 'sync', CASE WHEN r.recovery AND synced THEN 'SYNCED'
              WHEN r.recovery AND slot_type = 'logical' AND NOT failover
                AND current_setting('sync_replication_slots')::boolean THEN 'UNSYNCED'
              WHEN failover THEN 'FAILOVER' ELSE 'NONE' END
            """;

    /** Whether a row of {@code pg_stat_activity} is a client's session, and not an agent's. */
    public static final String OF_CLIENT =
            "backend_type = 'client backend' AND application_name NOT LIKE 'Kumki %'";

    private static final String IN_TRANSACTION = "xact_start IS NOT NULL AND " + OF_CLIENT;

    /** The clients' sessions that are in a transaction, without the agents' own. */
    public static final String OPEN_TRANSACTIONS = "FROM pg_stat_activity WHERE " + IN_TRANSACTION;

    /** The checkpointer reads the configuration before each of these waits. */
    static final String WAITS_FOR_WORK =
            "wait_event IN ('CheckpointerMain', 'CheckpointWriteDelay')";

    private static final String LOCK_NOT_AVAILABLE = "55P03";

    private final String sql;
    private volatile Confirmation lastConfirmation = Confirmation.FLUSHED;

    /**
     * @param major 12 or later
     */
    MonitoringQuery(int major) {
        String written = major >= 13 ? "written_lsn" : "received_lsn";
        String wal = major >= 13 ? ", 'wal_status', wal_status" : "";
        String synced = major >= 17 ? " OR r.recovery AND synced" : "";
        String sync = major >= 17 ? SLOT_SYNC : "";
        this.sql =
                """
                WITH activity AS (SELECT pid, usesysid, application_name, client_addr, backend_type, backend_start, xact_start, wait_event
                  FROM pg_stat_get_activity(NULL))
                SELECT r.recovery,
                  CASE WHEN r.recovery THEN 0
                    ELSE ('x' || substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8))::bit(32)::int END AS timeline,
                  CASE WHEN NOT r.recovery THEN pg_wal_lsn_diff(pg_current_wal_flush_lsn(), '0/0') END AS flushed,
                  pg_wal_lsn_diff(pg_last_wal_receive_lsn(), '0/0') AS received,
                  pg_wal_lsn_diff(pg_last_wal_replay_lsn(), '0/0') AS replayed,
                  to_char(pg_last_xact_replay_timestamp(), %1$s) AS replay_time,
                  CASE WHEN r.recovery THEN pg_is_wal_replay_paused() ELSE false END AS paused,
                  to_char(pg_postmaster_start_time(), %1$s) AS started,
                  current_setting('server_version_num')::int AS version,
                  CASE WHEN NOT r.recovery THEN (SELECT to_char(backend_start, %1$s) FROM activity
                     WHERE backend_type = 'checkpointer') END AS memory_start,
                  CASE WHEN r.recovery THEN current_setting('restore_command') END AS restore_command,
                  r.recovery AND current_setting('recovery_min_apply_delay') <> '0' AS delayed,
                  CASE WHEN r.recovery THEN current_setting('primary_conninfo') END AS set_conninfo,
                  CASE WHEN r.recovery THEN current_setting('primary_slot_name') END AS set_slot,
                  current_setting('synchronous_standby_names') AS sync_names,
                  to_char(pg_conf_load_time(), %1$s) AS loaded,
                  current_setting('archive_mode') <> 'off' AS archives,
                  CASE WHEN NOT r.recovery THEN
                    (SELECT %7$s FROM activity
                     WHERE backend_type = 'checkpointer') END AS checkpointer_idle,
                  CASE WHEN NOT r.recovery THEN
                    EXISTS (SELECT FROM activity WHERE wait_event = 'SyncRep') END AS commits_wait,
                  (SELECT (extract(epoch FROM clock_timestamp() - min(xact_start)) * 1000)::bigint
                   FROM activity WHERE %5$s) AS oldest_transaction,
                  CASE WHEN NOT r.recovery THEN (SELECT pid FROM activity WHERE backend_type = 'checkpointer')
                         WHEN w.status = 'streaming' THEN w.pid END AS watched_pid,
                    w.status AS receiver_status,
                  CASE WHEN w.latest_end_lsn IS NOT NULL THEN w.received_tli END AS receiver_timeline,
                  pg_wal_lsn_diff(w.%2$s, '0/0') AS receiver_written,
                  pg_wal_lsn_diff(w.latest_end_lsn, '0/0') AS receiver_end,
                  w.slot_name AS receiver_slot, w.conninfo AS receiver_conninfo,
                  extract(epoch FROM w.last_msg_receipt_time - w.last_msg_send_time) AS clock_ahead,
                  (SELECT json_agg(json_build_object('slot_name', slot_name, 'slot_type', slot_type,
                     'database', (pg_identify_object_as_address('pg_database'::regclass, datoid, 0)).object_names[1], 'plugin', plugin,
                     'active', active, 'restart', pg_wal_lsn_diff(restart_lsn, '0/0'),
                     'confirmed', pg_wal_lsn_diff(confirmed_flush_lsn, '0/0'), 'xmin', xmin IS NOT NULL OR slot_type = 'physical' AND catalog_xmin IS NOT NULL,
                     'mark', %6$s%3$s))
                     FROM pg_get_replication_slots() WHERE NOT temporary%4$s) AS slots,
                  (SELECT json_agg(json_build_object('usename', pg_get_userbyid(usesysid), 'application_name', application_name,
                     'client_addr', host(client_addr), 'state', sender.state, 'sync_state', sync_state,
                     'sync_priority', sync_priority, 'write', pg_wal_lsn_diff(write_lsn, '0/0'),
                     'flush', pg_wal_lsn_diff(flush_lsn, '0/0'), 'replay', pg_wal_lsn_diff(replay_lsn, '0/0'),
                     'slot', (SELECT slot_name FROM pg_get_replication_slots() WHERE active_pid = pid LIMIT 1)))
                     FROM activity JOIN pg_stat_get_wal_senders() sender USING (pid)) AS senders
                FROM (SELECT pg_is_in_recovery() AS recovery) r
                  LEFT JOIN pg_stat_get_wal_receiver() w ON w.pid IS NOT NULL
                """
                        .formatted(
                                TIME,
                                written,
                                wal + sync,
                                synced,
                                IN_TRANSACTION,
                                SlotMarkFile.SQL,
                                WAITS_FOR_WORK);
    }

    /**
     * What the server said, and what {@link FollowState} must remember of it.
     *
     * @param setConninfo {@code primary_conninfo} in force; empty on a primary
     * @param setSlot {@code primary_slot_name} in force
     * @param receiverConninfo the WAL receiver's connection string, empty if none runs
     * @param clockAhead how far this machine's clock is ahead of the sender's; empty if unknown
     * @param watchedPid a primary's checkpointer, or a WAL receiver that streams; 0 without one
     * @param archives false if {@code archive_mode} is off
     * @param loadTime when the agent's session last read the configuration files
     */
    public record Reading(
            Answer answer,
            String setConninfo,
            String setSlot,
            Optional<String> receiverConninfo,
            Optional<Duration> clockAhead,
            long watchedPid,
            boolean archives,
            String loadTime) {

        /** A copy with another answer. */
        Reading with(Answer other) {
            return new Reading(
                    other,
                    setConninfo,
                    setSlot,
                    receiverConninfo,
                    clockAhead,
                    watchedPid,
                    archives,
                    loadTime);
        }
    }

    /**
     * @param fallbackTimeline the timeline of a standby whose WAL receiver doesn't know it
     */
    Reading read(Connection connection, int fallbackTimeline) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql);
                ResultSet row = statement.executeQuery()) {
            if (!row.next()) {
                throw new SQLException("the monitoring query gave no row");
            }
            boolean waits = !row.getBoolean("recovery") && !text(row, "sync_names").isEmpty();
            return reading(
                    row, fallbackTimeline, waits ? confirmation(connection) : Confirmation.FLUSHED);
        }
    }

    /** This query needs the catalogs. While one is locked, the last result stays. */
    private Confirmation confirmation(Connection connection) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(SYNC_COMMIT)) {
            statement.execute();
            statement.getMoreResults();
            try (ResultSet row = statement.getResultSet()) {
                lastConfirmation = Confirmation.of(row.next() ? text(row, "value") : "");
            }
        } catch (SQLException e) {
            if (!LOCK_NOT_AVAILABLE.equals(e.getSQLState())) {
                throw e;
            }
        }
        return lastConfirmation;
    }

    private static Reading reading(ResultSet row, int fallbackTimeline, Confirmation confirmation)
            throws SQLException {
        ServerInfo info =
                new ServerInfo(
                        text(row, "started"),
                        row.getInt("version"),
                        senders(row.getString("senders")),
                        new SyncSetting(
                                text(row, "sync_names"),
                                text(row, "sync_names"),
                                row.getBoolean("checkpointer_idle")
                                        ? Checkpointer.IDLE
                                        : Checkpointer.BUSY,
                                confirmation,
                                row.getBoolean("commits_wait")),
                        text(row, "memory_start"),
                        Optional.ofNullable(row.getObject("oldest_transaction", Long.class))
                                .map(Duration::ofMillis));
        List<Slot> slots = slots(row.getString("slots"));
        if (!row.getBoolean("recovery")) {
            return new Reading(
                    new Answer.Primary(info, row.getInt("timeline"), lsn(row, "flushed"), slots),
                    "",
                    "",
                    Optional.empty(),
                    Optional.empty(),
                    row.getLong("watched_pid"),
                    row.getBoolean("archives"),
                    text(row, "loaded"));
        }
        Optional<String> receiverConninfo = Optional.ofNullable(row.getString("receiver_conninfo"));
        int receiverTimeline = row.getInt("receiver_timeline");
        Answer standby =
                new Answer.Standby(
                        info,
                        receiverTimeline > 0 ? receiverTimeline : fallbackTimeline,
                        lsn(row, "received").max(lsn(row, "receiver_written")),
                        lsn(row, "replayed"),
                        Optional.ofNullable(row.getString("replay_time")),
                        row.getBoolean("paused"),
                        receiver(row, receiverConninfo),
                        !text(row, "restore_command").isEmpty(),
                        row.getBoolean("delayed"),
                        slots,
                        RecoverySettings.confirms(text(row, "set_conninfo"))
                                || receiverConninfo.filter(RecoverySettings::confirms).isPresent());
        return new Reading(
                standby,
                text(row, "set_conninfo"),
                text(row, "set_slot"),
                receiverConninfo,
                clockAhead(row),
                row.getLong("watched_pid"),
                row.getBoolean("archives"),
                text(row, "loaded"));
    }

    private static Optional<Duration> clockAhead(ResultSet row) throws SQLException {
        double seconds = row.getDouble("clock_ahead");
        return row.wasNull() ? Optional.empty() : Optional.of(Duration.ofSeconds((long) seconds));
    }

    private static Optional<Receiver> receiver(ResultSet row, Optional<String> conninfo)
            throws SQLException {
        String status = row.getString("receiver_status");
        if (status == null) {
            return Optional.empty();
        }
        ConnInfo connection = conninfo.map(ConnInfo::lenient).orElse(ConnInfo.EMPTY);
        String port = connection.get("port").orElse("");
        return Optional.of(
                new Receiver(
                        status,
                        connection.host().orElse(""),
                        port.matches("\\d{1,5}") ? Integer.parseInt(port) : 0,
                        text(row, "receiver_slot"),
                        lsn(row, "receiver_end")));
    }

    private static List<Slot> slots(@Nullable String json) throws SQLException {
        return rows(
                json,
                slot ->
                        new Slot(
                                slot.text("slot_name"),
                                slot.text("slot_type").equals("logical"),
                                slot.text("database"),
                                slot.text("plugin"),
                                slot.flag("active"),
                                new Lsn(slot.number("restart")),
                                new Lsn(slot.number("confirmed")),
                                slot.flag("xmin"),
                                slot.text("wal_status"),
                                Slot.Sync.valueOf(slot.optional("sync").orElse("NONE")),
                                SlotMarkFile.parse(slot.text("mark"))));
    }

    private static List<Sender> senders(@Nullable String json) throws SQLException {
        return rows(
                json,
                sender -> {
                    return new Sender(
                            sender.text("usename"),
                            sender.text("application_name"),
                            sender.optional("client_addr"),
                            sender.text("state"),
                            sender.text("sync_state"),
                            (int) sender.number("sync_priority"),
                            new Lsn(sender.number("write")),
                            new Lsn(sender.number("flush")),
                            new Lsn(sender.number("replay")),
                            sender.text("slot"));
                });
    }

    /** A slot or a sender. A missing or null field is empty, false or 0. */
    private record Row(Map<String, @Nullable Object> fields) {
        Optional<String> optional(String name) {
            return Optional.ofNullable(fields.get(name)).map(Object::toString);
        }

        String text(String name) {
            return optional(name).orElse("");
        }

        boolean flag(String name) {
            return fields.get(name) instanceof Boolean flag && flag;
        }

        long number(String name) {
            return fields.get(name) instanceof Number number ? number.longValue() : 0;
        }
    }

    /** Reads one row at a time, because a tree of thousands of slots takes megabytes. */
    private static <T> List<T> rows(@Nullable String json, Function<Row, T> convert)
            throws SQLException {
        if (json == null) {
            return List.of();
        }
        try {
            return JsonTrees.rows(json, fields -> convert.apply(new Row(fields)));
        } catch (IOException e) {
            throw new SQLException("the monitoring query gave broken JSON", e);
        }
    }

    private static String text(ResultSet row, String column) throws SQLException {
        String value = row.getString(column);
        return value == null ? "" : value;
    }

    private static Lsn lsn(ResultSet row, String column) throws SQLException {
        return new Lsn(row.getLong(column));
    }
}
