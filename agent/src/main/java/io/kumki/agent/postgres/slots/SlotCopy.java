package io.kumki.agent.postgres.slots;

import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.SlotMarkFile;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.sql.Sql;
import io.kumki.ha.model.PermanentSlot;
import io.kumki.ha.model.Upstream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * One run that copies logical slots from the primary. It writes only slots whose WAL is on this
 * server and that fit into {@code max_replication_slots}.
 */
public final class SlotCopy {

    private static final Duration STATEMENT_LIMIT = Duration.ofSeconds(2);

    private static final String FEEDBACK_REFUSED =
            "SELECT FROM pg_settings WHERE name = 'hot_standby_feedback' AND setting = 'off' AND source <> 'default'";

    private final ServerSetup installation;
    private final SortedSet<String> withoutLog = new TreeSet<>();
    private final SortedSet<String> withoutRoom = new TreeSet<>();
    private SortedMap<String, SlotCopier.Copy> copies = new TreeMap<>();
    private long segment;
    private int places;

    public SlotCopy(ServerSetup installation) {
        this.installation = installation;
    }

    /**
     * Reads them, while the server still runs.
     *
     * @return why it need not be stopped, if none would be copied
     */
    public Optional<OperationResult> prepare(
            Upstream primary, SortedMap<String, PermanentSlot.Logical> wanted) throws IOException {
        Path dataDir = installation.dataDir();
        try (Connection connection =
                PgConnections.open(
                        PgConnections.Target.local(installation.config(), "slots"),
                        STATEMENT_LIMIT)) {
            places = places(connection);
            if (Sql.exists(connection, FEEDBACK_REFUSED)) {
                return failed(
                        "hot_standby_feedback is set to off, so a copy of "
                                + wanted.keySet()
                                + " would be unusable. Remove that setting, or list the slots in ignore_slots");
            }
        } catch (SQLException e) {
            return failed(
                    "this server can't be asked for its max_replication_slots: " + message(e));
        }
        if (SlotCopier.room(dataDir, places) == 0
                && wanted.keySet().stream()
                        .noneMatch(name -> Files.exists(SlotMarkFile.directory(dataDir, name)))) {
            return failed(noRoomFor(wanted.keySet()));
        }
        try {
            copies = SlotCopier.read(installation, primary, wanted);
        } catch (SQLException e) {
            return failed("slots can't be read from " + primary + ": " + message(e));
        }
        if (copies.isEmpty()) {
            return failed(
                    primary
                            + " has none of "
                            + wanted.keySet()
                            + " to copy. Only PostgreSQL copies a slot with the failover option, if sync_replication_slots is on");
        }
        segment =
                ControlFile.read(installation.programs(), dataDir).number("Bytes per WAL segment");
        sortOut();
        if (!copies.isEmpty()) {
            return Optional.empty();
        }
        return withoutLog.isEmpty()
                ? failed(noRoomFor(withoutRoom))
                : Optional.of(
                        new OperationResult.Postponed(
                                "this standby lacks the oldest WAL needed by "
                                        + String.join(", ", withoutLog)
                                        + "; the copy waits until the consumers have read further"));
    }

    /**
     * Writes them; the server must be stopped.
     *
     * @return what was copied and what wasn't
     */
    public String write() throws IOException {
        // the stop may have removed WAL, and slots may have been created before it
        sortOut();
        SlotCopier.write(installation.dataDir(), copies);
        StringBuilder said =
                new StringBuilder("copied ").append(String.join(", ", copies.keySet()));
        if (!withoutLog.isEmpty()) {
            said.append("; not ").append(withoutLog).append(", whose WAL isn't here any more");
        }
        if (!withoutRoom.isEmpty()) {
            said.append("; ").append(noRoomFor(withoutRoom));
        }
        return said.toString();
    }

    private void sortOut() throws IOException {
        withoutLog.addAll(SlotCopier.withoutLog(installation.dataDir(), segment, copies));
        withoutRoom.addAll(SlotCopier.withoutRoom(installation.dataDir(), places, copies));
    }

    /**
     * The smaller of the running and the configured value, because a failed start falls back to the
     * running one.
     */
    private int places(Connection connection) throws SQLException {
        int running = number(Sql.value(connection, "SHOW max_replication_slots").orElse(""), 0);
        return Math.min(
                running,
                number(
                        installation.parameters().getOrDefault("max_replication_slots", ""),
                        running));
    }

    private static int number(String text, int otherwise) {
        return text.matches("\\d{1,9}") ? Integer.parseInt(text) : otherwise;
    }

    private String noRoomFor(Iterable<String> names) {
        return "no place for "
                + String.join(", ", names)
                + " in max_replication_slots="
                + places
                + ": raise it (kumkictl edit-config) and restart, or drop slots here";
    }

    private static Optional<OperationResult> failed(String reason) {
        return Optional.of(new OperationResult.Failed(reason));
    }

    private static String message(SQLException e) {
        return String.valueOf(e.getMessage());
    }
}
