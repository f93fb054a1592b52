package io.kumki.agent.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Watches one server on a thread of its own, and notes when it reaches each stage as a primary. It
 * asks PostgreSQL and etcd instead of an agent, so it times all products alike.
 */
final class BusyWatch implements AutoCloseable {

    private static final Duration PAUSE = Duration.ofMillis(25);
    private static final Duration LOGIN_PAUSE = Duration.ofMillis(200);

    /**
     * Only a session that waits proves that commits do. The setting takes effect once the
     * checkpointer has read it, which a busy one does seconds after {@code pg_stat_replication}
     * shows a synchronous standby. A base backup streams too, but reports no replay.
     */
    private static final String STATE =
            """
            SELECT current_setting('synchronous_standby_names'),
                   EXISTS (SELECT FROM pg_stat_get_activity(NULL) WHERE wait_event = 'SyncRep'),
                   count(*),
                   count(*) FILTER (WHERE sent_lsn - replay_lsn < 16 * 1024 * 1024)
            FROM pg_stat_get_wal_senders()
            WHERE state = 'streaming' AND replay_lsn IS NOT NULL
            HAVING NOT pg_is_in_recovery()
            """;

    /** The moment from which something has been true without a break. */
    static final class Since {
        private final AtomicReference<OptionalLong> nanos =
                new AtomicReference<>(OptionalLong.empty());

        /** A look may show neither that it has begun nor that it has ended. */
        private void note(boolean begun, boolean ended) {
            if (ended) {
                nanos.set(OptionalLong.empty());
            } else if (begun && nanos.get().isEmpty()) {
                nanos.set(OptionalLong.of(System.nanoTime()));
            }
        }

        OptionalLong nanos() {
            return nanos.get();
        }

        boolean holds() {
            return nanos().isPresent();
        }
    }

    final Since primary = new Since();
    final Since commitsWait = new Since();

    /** The key {@code sync} names this server, and a standby that its commits wait for. */
    final Since keyAllows = new Since();

    /** All standbys stream, and have replayed all but the last segment. */
    final Since whole = new Since();

    private final ChaosNode node;
    private final ChaosEtcd etcd;
    private final int standbys;
    private volatile boolean watching = true;

    BusyWatch(ChaosNode node, TableFault.Cast cast) {
        this.node = node;
        this.etcd = cast.cluster().etcd.get(cast.cluster().nodes.indexOf(cast.other()));
        this.standbys = cast.cluster().nodes.size() - 1;
        Thread.ofPlatform()
                .daemon()
                .start(() -> {
                    for (; watching; ChaosCluster.pause(LOGIN_PAUSE)) {
                        session();
                    }
                });
    }

    private void session() {
        try (Connection connection = BusyData.connect(node);
                PreparedStatement statement = connection.prepareStatement(STATE)) {
            for (; watching; ChaosCluster.pause(PAUSE)) {
                try (ResultSet state = statement.executeQuery()) {
                    if (state.next()) {
                        notePrimary(state);
                    } else {
                        noteNoPrimary();
                    }
                }
            }
        } catch (SQLException _) {
            noteNoPrimary(); // the outage that is being measured
        }
    }

    private void notePrimary(ResultSet state) throws SQLException {
        String awaited = state.getString(1);
        primary.note(true, false);
        commitsWait.note(state.getBoolean(2), awaited.isEmpty());
        whole.note(state.getInt(4) >= standbys, state.getInt(3) < standbys);
        LeaderKey.sync(etcd).ifPresent(sync -> keyAllows.note(true, !allows(sync, awaited)));
    }

    private boolean allows(JsonNode sync, String awaited) {
        return sync.path("leader").asText().equals(node.name)
                && Arrays.stream(sync.path("sync_standby").asText("").split(",", -1))
                        .anyMatch(name -> !name.isEmpty() && awaited.contains(name));
    }

    private void noteNoPrimary() {
        for (Since stage : new Since[] {primary, commitsWait, keyAllows, whole}) {
            stage.note(false, true);
        }
    }

    @Override
    public void close() {
        watching = false;
    }
}
