package io.kumki.agent;

import io.kumki.agent.config.CitusSettings;
import io.kumki.agent.features.backup.restore.GroupBarrier;
import io.kumki.agent.features.backup.restore.LocalRestoreJobs;
import io.kumki.agent.features.backup.restore.Restorer;
import io.kumki.agent.features.citus.CitusNode;
import io.kumki.agent.features.citus.GroupBackups;
import io.kumki.agent.features.citus.RestorePointSchedule;
import io.kumki.agent.features.citus.RestorePoints;
import io.kumki.agent.peers.HttpPeers;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.GroupRestores;
import io.kumki.dcs.cluster.ProcedureRefusedException;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.restapi.RestoreControl;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** Connects the restore to the loop and to the REST API. With Citus, it covers all groups. */
final class AgentRestores implements RestoreControl {
    private static final Duration ASK_LIMIT = Duration.ofSeconds(3);

    private final Vertx vertx;
    private final AgentParts parts;
    private final Optional<CitusNode> citus;
    private final Optional<CitusSettings> coordinator;

    @FunctionalInterface
    private interface Query<T> {
        T run(RestorePoints points) throws SQLException;
    }

    AgentRestores(Vertx vertx, AgentParts parts, Optional<CitusNode> citus) {
        this.citus = citus;
        this.vertx = vertx;
        this.parts = parts;
        this.coordinator = parts.node().citus().filter(settings -> settings.group() == 0);
    }

    Restorer restorer() {
        LocalRestoreJobs jobs = new LocalRestoreJobs(parts::node, parts.configuration::postgres);
        parts.server.alsoObserve(jobs::look);
        return citus.isPresent()
                ? new Restorer(jobs, new GroupBarrier(parts.store), parts::wake)
                : new Restorer(jobs, parts.store::putRestore, parts::wake);
    }

    Optional<RestorePointSchedule> pointSchedule() {
        return coordinator.map(_ -> new RestorePointSchedule(new Scheduled()));
    }

    private final class Scheduled implements RestorePointSchedule.Points {
        @Override
        public boolean wanted() {
            return parts.node().backup().isPresent();
        }

        @Override
        public Optional<Set<Integer>> groups() {
            return citus.map(CitusNode::status).flatMap(RestorePointSchedule::registeredGroups);
        }

        @Override
        public Future<?> create() {
            return createPoint();
        }

        @Override
        public Future<?> cover() {
            return ask(RestorePoints::uncoveredGroups)
                    .compose(groups -> groups.isEmpty() ? Future.succeededFuture() : createPoint());
        }
    }

    @Override
    public Future<GroupRestores> read() {
        return citus.isPresent()
                ? parts.store.readGroups().map(GroupRestores::new)
                : parts.store.read().map(view -> new GroupRestores(new TreeMap<>(Map.of(0, view))));
    }

    @Override
    public Future<WriteOutcome> write(SortedMap<Integer, RestoreState> states) {
        return citus.isPresent()
                ? parts.store.putRestores(states)
                : parts.store.putRestore(states.firstEntry().getValue());
    }

    @Override
    public Future<List<Instant>> points() {
        return ask(RestorePoints::list);
    }

    @Override
    public Future<Instant> createPoint() {
        return ask(RestorePoints::uncoveredGroups)
                .compose(this::requireBackups)
                .compose(_ -> ask(points -> points.create(parts.clock::wall)));
    }

    /** No restore could use a point that is older than a group's first backup. */
    private Future<Void> requireBackups(List<Integer> groups) {
        GroupBackups backups =
                new GroupBackups(
                        parts.store,
                        member ->
                                parts.peers
                                        .read(member, "/patroni", ASK_LIMIT)
                                        .map(HttpPeers.Reply::body),
                        parts.clock::wall);
        return backups.lacking(groups)
                .compose(lacking ->
                        lacking.isEmpty()
                                ? Future.succeededFuture()
                                : Future.failedFuture(
                                        new ProcedureRefusedException(
                                                "group "
                                                        + lacking.getFirst()
                                                        + " reports no backup, so no restore could use this point. Run kumkictl citus backup")));
    }

    private <T> Future<T> ask(Query<T> query) {
        return vertx.executeBlocking(
                        () -> {
                            CitusSettings settings =
                                    coordinator.orElseThrow(() ->
                                            new ProcedureRefusedException(
                                                    "only the coordinator of a Citus cluster has restore points. Ask its leader"));
                            try {
                                return query.run(
                                        new RestorePoints(
                                                settings, parts.configuration.postgres()));
                            } catch (SQLException e) {
                                throw new ProcedureRefusedException(
                                        e.getMessage()
                                                + ". See kumkictl citus status, and try again");
                            }
                        },
                        false)
                .map(Objects::requireNonNull);
    }
}
