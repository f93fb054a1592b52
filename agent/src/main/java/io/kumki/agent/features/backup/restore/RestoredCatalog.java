package io.kumki.agent.features.backup.restore;

import io.kumki.agent.features.subscriptions.HeldSubscriptions;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.sql.Sql;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Checks and adjusts the catalog of restored data, before any client sees it. Calls block. */
public final class RestoredCatalog {

    private static final Duration LIMIT = Duration.ofMinutes(1);

    /** {@code DROP DATABASE} first marks the database as invalid, and then removes its files. */
    private static final String HALF_DROPPED =
            "SELECT datname FROM pg_database WHERE datconnlimit = -2 OR (pg_stat_file('base/' || oid || '/PG_VERSION', true)).size IS NULL";

    private static final String SUBSCRIPTIONS =
            "SELECT subname, datname FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE datconnlimit <> -2 AND ";

    private final List<String> unusableNow;
    private final List<String> lost = new ArrayList<>();
    private final List<String> disabled = new ArrayList<>();
    private final List<String> remarks = new ArrayList<>();

    /** Databases that are unusable on the running server too don't fail a restore. */
    RestoredCatalog(PgConnections.Target running) throws SQLException {
        unusableNow = halfDropped(running);
    }

    /** Use this if there is no running server to compare with. */
    public RestoredCatalog() {
        unusableNow = List.of();
    }

    /** A running subscription would consume changes that an undo then lacks. */
    public void visit(PgConnections.Target restored) throws SQLException {
        lost.addAll(halfDropped(restored));
        lost.removeAll(unusableNow);
        disableSubscriptions(restored);
        remarks.addAll(
                ExtensionWorkers.inEachDatabase(restored, ExtensionWorkers::disableSubscriptions));
    }

    /** For a recovery to the end of the archive. The leader later asks their publishers. */
    public void holdSubscriptions(PgConnections.Target restored) throws SQLException {
        HeldSubscriptions.holdAll(restored);
        remark(
                "These subscriptions continue only if their publishers still have the changes that the archive lacked: ",
                rows(
                        restored,
                        "SELECT name FROM ("
                                + HeldSubscriptions.RECORDS
                                + ") r WHERE state = 'unchecked' ORDER BY 1"));
    }

    /** Their application may have ended them after the target, and won't do so again. */
    public void namePrepared(PgConnections.Target restored) throws SQLException {
        remark(
                "These transactions are prepared, and hold their locks until COMMIT PREPARED or ROLLBACK PREPARED: ",
                rows(
                        restored,
                        "SELECT format('%L in the database %I', gid, database) FROM pg_prepared_xacts WHERE gid !~ '^citus_' ORDER BY 1 LIMIT 20"));
    }

    private void remark(String beginning, List<List<Optional<String>>> names) {
        if (!names.isEmpty()) {
            remarks.add(
                    names.stream()
                            .map(row -> row.getFirst().orElseThrow())
                            .collect(Collectors.joining(", ", beginning, ".")));
        }
    }

    /**
     * Detaches the subscriptions of a copy that runs beside its source. {@code DROP SUBSCRIPTION}
     * would otherwise drop the source's slot. It also turns its jobs off.
     *
     * @param port the copy's own
     */
    public void detach(PgConnections.Target restored, int port) throws SQLException {
        remarks.addAll(
                ExtensionWorkers.inEachDatabase(
                        restored,
                        (connection, database) ->
                                ExtensionWorkers.detach(connection, database, port)));
        disableSubscriptions(restored);
        alterSubscriptions(restored, "subslotname IS NOT NULL", "SET (slot_name = NONE)");
    }

    private void disableSubscriptions(PgConnections.Target restored) throws SQLException {
        HeldSubscriptions.forgetAll(restored);
        disabled.addAll(alterSubscriptions(restored, "subenabled", "DISABLE"));
    }

    private static List<String> alterSubscriptions(
            PgConnections.Target restored, String condition, String change) throws SQLException {
        List<String> names = new ArrayList<>();
        for (List<Optional<String>> row :
                rows(restored, SUBSCRIPTIONS + condition + " ORDER BY 1")) {
            String name = row.getFirst().orElseThrow();
            try (Connection connection =
                    PgConnections.openPatiently(restored.to(row.getLast().orElseThrow()), LIMIT)) {
                Sql.execute(
                        connection, "ALTER SUBSCRIPTION " + Sql.identifier(name) + " " + change);
            }
            names.add(name);
        }
        return names;
    }

    /**
     * The result for the operator.
     *
     * @throws IOException if a database is lost. Replay stops at the first commit after the target,
     *     and a drop removes the files before its commit
     */
    public String verdict(Optional<String> lastCommit) throws IOException {
        if (!lost.isEmpty()) {
            throw new IOException(
                    "the replay included the start of DROP DATABASE for "
                            + String.join(", ", lost)
                            + "; choose a time just before the last commit"
                            + lastCommit
                                    .map(time -> ", which was at " + time)
                                    .orElse(" that preceded it"));
        }
        return lastCommit
                        .map(time -> "The last restored transaction ended at " + time + ".")
                        .orElse("")
                + (disabled.isEmpty()
                        ? ""
                        : " These subscriptions are disabled: " + String.join(", ", disabled) + ".")
                + remarks.stream()
                        .distinct()
                        .map(sentence -> " " + sentence)
                        .collect(Collectors.joining());
    }

    private static List<String> halfDropped(PgConnections.Target server) throws SQLException {
        return rows(server, HALF_DROPPED).stream()
                .map(row -> row.getFirst().orElseThrow())
                .toList();
    }

    private static List<List<Optional<String>>> rows(PgConnections.Target server, String sql)
            throws SQLException {
        try (Connection connection = PgConnections.openPatiently(server, LIMIT)) {
            return Sql.textRows(connection, sql);
        }
    }
}
