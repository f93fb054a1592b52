package io.kumki.agent.postgres.health;

import io.kumki.agent.postgres.files.GeneratedConf;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.process.Heartbeat;
import io.kumki.agent.postgres.settings.ConfigFiles;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.common.sql.Sql;
import io.kumki.ha.model.LocalServer.SyncSetting;
import io.kumki.ha.model.LocalServer.SyncSetting.Checkpointer;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether a primary's checkpointer has read {@code synchronous_standby_names}. Until it
 * has, commits don't wait. Its wait event isn't enough, because a process that hasn't run since the
 * signal still shows the earlier one. So these must be true, in this order:
 *
 * <ol>
 *   <li>A session shows the value.
 *   <li>The postmaster has signalled all its children, because it sleeps or has reacted again.
 *   <li>The checkpointer sleeps without a pending signal, so it has run since.
 *   <li>It waits for work, which it does only after it has read the files.
 *   <li>The server would accept the files, and they have that value.
 * </ol>
 *
 * The evidence holds until the next reload, or until the agent writes another value. Thread-safe.
 */
final class ReloadEvidence {
    private static final Logger LOG = LoggerFactory.getLogger(ReloadEvidence.class);

    private static final Duration WAIT = Duration.ofSeconds(1);

    /**
     * @param generated the value in the agent's own file, which may not be in force yet
     */
    private record Reload(long checkpointer, String loadTime, Optional<String> generated) {}

    private final ServerSetup installation;
    private final Heartbeat heartbeat;
    private final AcceptWatch accepts;
    private volatile @Nullable Reload proven;
    private volatile Optional<Sighting> first = Optional.empty();

    private record Sighting(Reload reload, long nanos) {}

    ReloadEvidence(ServerSetup installation, Heartbeat heartbeat, AcceptWatch accepts) {
        this.installation = installation;
        this.heartbeat = heartbeat;
        this.accepts = accepts;
    }

    /** Completes what the monitoring query has shown of a primary. Blocks. */
    SyncSetting examine(ProcessIdentity postmaster, MonitoringQuery.Reading reading) {
        SyncSetting seen = reading.answer().info().sync();
        if (seen.inForce().isEmpty()) {
            return seen;
        }
        long checkpointer = reading.watchedPid();
        Reload reload = new Reload(checkpointer, reading.loadTime(), generated());
        if (reload.equals(proven)) {
            return seen.withCheckpointer(Checkpointer.HAS_READ);
        }
        boolean hasRun = hasSignalled(postmaster, reload) && ProcessStatus.sleeps(checkpointer);
        // no line is applied if the server would refuse the files
        String sql =
                """
                SELECT (SELECT backend_type FROM pg_stat_get_activity(%d) WHERE %s),
                  (SELECT setting FROM pg_show_all_file_settings() WHERE lower(name) = '%s' AND applied
                    ORDER BY seqno DESC LIMIT 1)
                """
                        .formatted(
                                checkpointer,
                                MonitoringQuery.WAITS_FOR_WORK,
                                ConfigFiles.SYNC_NAMES);
        List<Optional<String>> row;
        try {
            row = heartbeat.ask(postmaster, WAIT, session -> Sql.textRows(session, sql)).getFirst();
        } catch (SQLException e) {
            // the server has just answered, so this mustn't make it count as silent
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log("can't check whether commits wait for the standbys; trying again");
            return seen.withWritten(reload.generated.orElse(seen.inForce()));
        }
        SyncSetting found = seen.withWritten(row.get(1).orElse(""));
        if (!hasRun || row.get(0).isEmpty() || !found.isAsWritten()) {
            return found;
        }
        proven = reload;
        return found.withCheckpointer(Checkpointer.HAS_READ);
    }

    /** A postmaster that gets many connections may never sleep. */
    private boolean hasSignalled(ProcessIdentity postmaster, Reload reload) {
        Sighting since =
                first.filter(one -> one.reload.equals(reload))
                        .orElseGet(() -> new Sighting(reload, System.nanoTime()));
        first = Optional.of(since);
        return ProcessStatus.sleeps(postmaster.pid()) || accepts.hasReactedSince(since.nanos);
    }

    private Optional<String> generated() {
        try {
            return Optional.ofNullable(
                    GeneratedConf.read(installation.confFile(), Set.of(ConfigFiles.SYNC_NAMES))
                            .get(ConfigFiles.SYNC_NAMES));
        } catch (IOException e) {
            LOG.atDebug().addKeyValue("error", e.toString()).log("can't read postgresql.conf");
            return Optional.empty();
        }
    }
}
