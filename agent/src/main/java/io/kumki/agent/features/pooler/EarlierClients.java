package io.kumki.agent.features.pooler;

import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PoolerSettings;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.common.files.AtomicFiles;
import io.kumki.common.files.ForeignText;
import io.kumki.common.sql.Sql;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether this member's pooler had clients under 0.7.0 or earlier, whose default was
 * transaction mode. Calls block.
 *
 * <p>The role {@code kumki_pooler} shows whether the cluster had such a pooler at all, because
 * later agents create it with {@link #MARK}. The clients' traces are in PgBouncer's log, and in the
 * pools of a PgBouncer that has outlived its agent. A new container has neither, so its pooler
 * counts as used.
 *
 * @param runtime has a directory for each port
 * @param keptLogs empty if logs don't outlast this member's container
 */
record EarlierClients(Path runtime, Optional<Path> keptLogs, Path dataDir) {

    private static final Logger LOG = LoggerFactory.getLogger(EarlierClients.class);

    static final String MARK =
            "COMMENT ON ROLE kumki_pooler IS 'Looks up passwords for the pooler. Keep this comment'";

    /** PgBouncer logs this for the first client of each database but the agent's own. */
    private static final String FIRST_CLIENT = "registered new auto-database";

    static EarlierClients of(Path runtime, NodeConfig node, Path dataDir) {
        return new EarlierClients(
                runtime,
                PoolerLog.directory(node, dataDir).filter(_ -> node.image().isEmpty()),
                dataDir);
    }

    /**
     * @param server any server of the cluster
     */
    boolean found(Connection server) throws SQLException {
        if (!roleIsUnmarked(server)) {
            return false;
        }
        try {
            return keptLogs.isEmpty() || leftTraces(keptLogs.get());
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.toString())
                    .log(
                            "can't find out whether the pooler has had clients, so it keeps transaction mode");
            return true;
        }
    }

    /** On the primary, once the operator has chosen session mode. */
    static void forget(Connection primary) throws SQLException {
        if (roleIsUnmarked(primary)) {
            LoginFunction.change(primary, MARK);
        }
    }

    private static boolean roleIsUnmarked(Connection server) throws SQLException {
        return Sql.exists(
                server,
                "SELECT 1 FROM pg_roles WHERE rolname = 'kumki_pooler' AND shobj_description(oid, 'pg_authid') IS NULL");
    }

    /** A "no" is recorded, because the clients of session mode leave the same traces. */
    private boolean leftTraces(Path logs) throws IOException {
        Path unused =
                Path.of(dataDir.toAbsolutePath().normalize() + KumkiFile.UNUSED_POOLER.text());
        if (Files.exists(unused)) {
            return false;
        }
        for (String port : List.of("primary", "standby")) {
            if (hasPools(runtime.resolve(port)) || isInLog(port, logs)) {
                return true;
            }
        }
        AtomicFiles.replace(unused, PoolerSettings.SESSION + "\n", AtomicFiles.Access.OWNER);
        return false;
    }

    private boolean isInLog(String port, Path logs) throws IOException {
        for (Path file : new PoolerLog(runtime.resolve(port)).files(logs)) {
            if (Files.exists(file) && ForeignText.read(file).contains(FIRST_CLIENT)) {
                return true;
            }
        }
        return false;
    }

    /** A pool stays after its last client has left. */
    private static boolean hasPools(Path port) throws IOException {
        if (!new DetachedPooler(port, Optional.empty(), () -> {}).runs()) {
            return false;
        }
        List<Path> sockets;
        try (Stream<Path> files = Files.list(port)) {
            sockets = files.filter(file -> file.toString().matches(".*PGSQL\\.\\d+")).toList();
        }
        for (Path socket : sockets) {
            try (AdminConsole admin = new AdminConsole(socket)) {
                if (admin.run("SHOW POOLS").stream()
                        .anyMatch(pool ->
                                !"pgbouncer".equals(pool.get("database"))
                                        && !LoginRole.NAME.equals(pool.get("user")))) {
                    return true;
                }
            }
        }
        return false;
    }
}
