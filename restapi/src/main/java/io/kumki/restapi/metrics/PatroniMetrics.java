package io.kumki.restapi.metrics;

import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ReplicationState;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.restapi.NodeSnapshot;
import io.kumki.restapi.NodeSnapshot.Wal;
import io.kumki.restapi.Versions;
import io.kumki.restapi.probes.Probes;
import java.math.BigDecimal;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Optional;

/**
 * Writes the {@code patroni_*} metrics exactly as Patroni does, because scripts match these lines.
 *
 * <p>Micrometer's registry can't write them. It sorts metrics and labels ({@code scope} must come
 * before {@code name}), appends {@code _total} to the three WAL counters, and writes the version
 * {@code 040104} as {@code 40104.0}.
 */
final class PatroniMetrics {

    private static final List<ServerState> STATES =
            List.of(
                    ServerState.INITDB,
                    ServerState.INITDB_FAILED,
                    ServerState.CUSTOM_BOOTSTRAP,
                    ServerState.CUSTOM_BOOTSTRAP_FAILED,
                    ServerState.CREATING_REPLICA,
                    ServerState.RUNNING,
                    ServerState.STARTING,
                    ServerState.BOOTSTRAP_STARTING,
                    ServerState.START_FAILED,
                    ServerState.RESTARTING,
                    ServerState.RESTART_FAILED,
                    ServerState.STOPPING,
                    ServerState.STOPPED,
                    ServerState.STOP_FAILED,
                    ServerState.CRASHED);

    private static final String STATE_NAMES =
            "0=initdb, 1=initdb_failed, 2=custom_bootstrap, 3=custom_bootstrap_failed,"
                    + " 4=creating_replica, 5=running, 6=starting, 7=bootstrap_starting,"
                    + " 8=start_failed, 9=restarting, 10=restart_failed, 11=stopping, 12=stopped,"
                    + " 13=stop_failed, 14=crashed";

    private final StringBuilder lines = new StringBuilder(6 << 10);
    private final MetricsFormat format;
    private final String labels;

    private PatroniMetrics(NodeSnapshot node, MetricsFormat format) {
        this.format = format;
        this.labels =
                "{scope=\"" + escaped(node.scope()) + "\",name=\"" + escaped(node.name()) + "\"} ";
    }

    static String write(Probes probes, MetricsFormat format) {
        PatroniMetrics metrics = new PatroniMetrics(probes.node(), format);
        metrics.server(probes);
        metrics.cluster(probes);
        return metrics.lines.toString();
    }

    private void server(Probes probes) {
        NodeSnapshot.ServerStatus server = probes.node().server();
        Optional<NodeSnapshot.Answer> answer = server.answer();
        gauge("patroni_version", "Version of the agent as one number", Versions.WIRE_NUMBER);
        flag("patroni_postgres_running", "Whether the server is up", probes.running());
        gauge(
                "patroni_postmaster_start_time",
                "When the server was started, seconds since the epoch",
                seconds(answer.map(NodeSnapshot.Answer::postmasterStartTime)));
        flag(
                "patroni_primary",
                "Whether this node is primary",
                server.role().is(ServerRole.PRIMARY));
        position(
                "patroni_xlog_location",
                "WAL position of a primary in bytes",
                answer.map(NodeSnapshot.Answer::wal)
                        .map(wal -> wal instanceof Wal.Primary(Lsn lsn) ? lsn.bytes() : 0L));
        flag(
                "patroni_standby_leader",
                "Whether this node leads a standby cluster",
                server.role().is(ServerRole.STANDBY_LEADER));
        flag(
                "patroni_replica",
                "Whether this node is a standby",
                server.role().is(ServerRole.REPLICA));
        flag(
                "patroni_sync_standby",
                "Whether this node is a synchronous standby",
                probes.synchronous(SynchronousMode.ON));
        flag(
                "patroni_quorum_standby",
                "Whether this node is a quorum standby",
                probes.synchronous(SynchronousMode.QUORUM));
        standby(probes.standby());
        if (answer.isPresent()) {
            Optional<ReplicationState> state = probes.replicationState();
            flag(
                    "patroni_postgres_streaming",
                    "Whether WAL arrives by streaming",
                    state.equals(Optional.of(ReplicationState.STREAMING)));
            flag(
                    "patroni_postgres_in_archive_recovery",
                    "Whether WAL arrives from the archive",
                    state.equals(Optional.of(ReplicationState.FROM_ARCHIVE)));
        }
        gauge(
                "patroni_postgres_server_version",
                "Version of the server",
                answer.map(NodeSnapshot.Answer::serverVersion).orElse(0).toString());
    }

    private void standby(Optional<Wal.Standby> standby) {
        position(
                "patroni_xlog_received_location",
                "WAL position received by a standby in bytes",
                standby.flatMap(Wal.Standby::received).map(Lsn::bytes));
        position(
                "patroni_xlog_replayed_location",
                "WAL position replayed by a standby in bytes",
                standby.flatMap(Wal.Standby::replayed).map(Lsn::bytes));
        gauge(
                "patroni_xlog_replayed_timestamp",
                "Time of the last replayed transaction, seconds since the epoch",
                seconds(standby.flatMap(Wal.Standby::replayedTimestamp)));
        flag(
                "patroni_xlog_paused",
                "Whether replay is paused",
                standby.map(Wal.Standby::paused).orElse(false));
    }

    private void cluster(Probes probes) {
        NodeSnapshot node = probes.node();
        flag(
                "patroni_cluster_unlocked",
                "Whether no member holds the leader key",
                probes.cluster().flatMap(view -> view.leader()).isEmpty());
        flag(
                "patroni_failsafe_mode_is_active",
                "Whether failsafe mode is active",
                probes.failsafeActive());
        flag(
                "patroni_failsafe_mode_enabled",
                "Whether failsafe mode is configured",
                node.settings().failsafeMode());
        flag(
                "patroni_failsafe_member",
                "Whether this node is listed in the failsafe key",
                probes.node()
                        .cluster()
                        .flatMap(cached -> cached.view().failsafe())
                        .filter(members -> members.containsKey(new MemberName(node.name())))
                        .isPresent());
        gauge(
                "patroni_postgres_timeline",
                "Timeline of the server",
                node.server().answer().map(NodeSnapshot.Answer::timeline).orElse(0).toString());
        gauge(
                "patroni_dcs_last_seen",
                "Last contact with etcd, seconds since the epoch",
                Long.toString(probes.dcsLastSeenSeconds()));
        flag(
                "patroni_pending_restart",
                "Whether the server needs a restart",
                !node.server().pendingRestart().isEmpty());
        flag(
                "patroni_is_paused",
                "Whether the cluster is in maintenance mode",
                node.settings().pause());
        // OpenMetrics allows no comment lines
        String legend = format == MetricsFormat.PROMETHEUS ? "\n# " + STATE_NAMES : "";
        gauge(
                "patroni_postgres_state",
                "State of the server as a number" + legend,
                Integer.toString(STATES.indexOf(node.server().state())));
        gauge(
                "patroni_failover_priority",
                "Priority of this node in a failover, 0 if it must not lead",
                Integer.toString(node.tags().failoverPriority()));
    }

    /** OpenMetrics allows no counter whose name lacks {@code _total}. */
    private void position(String name, String help, Optional<Long> value) {
        String type = format == MetricsFormat.PROMETHEUS ? "counter" : "unknown";
        metric(name, type, help, value.orElse(0L).toString());
    }

    private void flag(String name, String help, boolean value) {
        gauge(name, help, value ? "1" : "0");
    }

    private void gauge(String name, String help, String value) {
        metric(name, "gauge", help, value);
    }

    private void metric(String name, String type, String help, String value) {
        lines.append("# HELP ").append(name).append(' ').append(help).append('\n');
        lines.append("# TYPE ").append(name).append(' ').append(type).append('\n');
        lines.append(name).append(labels).append(value).append('\n');
    }

    private static String escaped(String label) {
        return label.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    }

    private static String seconds(Optional<OffsetDateTime> time) {
        return time.map(at ->
                        BigDecimal.valueOf(at.toEpochSecond())
                                .add(BigDecimal.valueOf(at.getNano() / 1000, 6))
                                .toPlainString())
                .orElse("0");
    }
}
