package io.kumki.agent.postgres.health;

import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.Receiver;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The timeline that a standby replays from an archive. The control file has it only after the next
 * restartpoint, and no SQL function returns it. So the server is asked over the replication
 * protocol, once per replay position.
 */
final class ReplayedTimeline {

    private static final Logger LOG = LoggerFactory.getLogger(ReplayedTimeline.class);

    private static final Duration LIMIT = Duration.ofSeconds(1);

    private final ServerSetup installation;
    private final AtomicReference<@Nullable Known> known = new AtomicReference<>();

    private record Known(ProcessIdentity server, Lsn replayed, int timeline) {}

    ReplayedTimeline(ServerSetup installation) {
        this.installation = installation;
    }

    /** The same answer, with the timeline that is replayed if it can be found out. */
    Answer.Standby corrected(ProcessIdentity server, Answer.Standby standby) {
        boolean streams =
                standby.receiver()
                        .map(Receiver::latestEndLsn)
                        .filter(end -> !end.isZero())
                        .isPresent();
        if (streams || !standby.restoreCommand()) {
            return standby;
        }
        Known last = known.get();
        boolean stands =
                last != null
                        && last.server.equals(server)
                        && last.replayed.equals(standby.replayedLsn());
        Known now = stands ? last : new Known(server, standby.replayedLsn(), ask());
        known.set(now);
        return now == null || now.timeline == 0 ? standby : standby.withTimeline(now.timeline);
    }

    /** 0 if the server doesn't report it. */
    private int ask() {
        PgConnections.Target target =
                PgConnections.Target.localReplication(installation.config(), "timeline");
        try (Connection connection = PgConnections.openReplication(target, LIMIT)) {
            return Sql.textRows(connection, "IDENTIFY_SYSTEM")
                    .getFirst()
                    .get(1)
                    .map(Integer::parseInt)
                    .orElse(0);
        } catch (SQLException | NumberFormatException e) {
            LOG.atDebug()
                    .addKeyValue("error", String.valueOf(e.getMessage()))
                    .log(
                            "can't read the timeline that is being replayed; the control file will show it later");
            return 0;
        }
    }
}
