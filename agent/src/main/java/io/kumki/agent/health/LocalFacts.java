package io.kumki.agent.health;

import io.kumki.agent.citus.CitusNode;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.sql.Sql;
import io.kumki.health.CertificateChecks;
import io.kumki.health.FencingCheck;
import io.kumki.health.Finding;
import io.kumki.health.Finding.Check;
import io.kumki.health.MemberFacts;
import io.kumki.health.ServerFacts;
import io.kumki.restapi.CitusStatus;
import io.kumki.restapi.LoopMetrics;
import io.kumki.restapi.NodeSnapshot;
import io.kumki.restapi.NodeView;
import io.kumki.restapi.PoolerControl;
import io.kumki.restapi.WatchdogMetrics;
import io.kumki.restapi.documents.CitusDocument;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Collects this member's {@link MemberFacts}. */
public record LocalFacts(
        Supplier<NodeConfig> node,
        Supplier<PostgresConfig> postgres,
        NodeView view,
        InstantSource clock) {

    private static final Duration SQL_LIMIT = Duration.ofSeconds(2);

    /** Blocks. It opens a new connection each time, which shows that a client could. */
    MemberFacts read() {
        NodeConfig config = node.get();
        NodeSnapshot now = view.snapshot();
        view.pooler().ifPresent(PoolerControl::refresh);
        List<Finding> findings = new ArrayList<>(SecurityChecks.ofSettings(config, postgres.get()));
        findings.addAll(certificates());
        if (now.leadership().held(view.nowNanos())) {
            fencing(now).ifPresent(findings::add);
            view.citus().ifPresent(citus -> findings.addAll(citus(citus)));
            if (view.slicesFailing().orElse(false)) {
                findings.add(
                        Check.leader.warning(
                                "it can't update the Services, so clients may not reach it",
                                "Its log has the answer of Kubernetes' API server."));
            }
        }
        ServerFacts server = ServerFacts.failed("its state is " + now.server().state());
        Optional<Instant> archived = Optional.empty();
        if (now.server().state().equals("running")) {
            try (Connection connection =
                            PgConnections.open(
                                    PgConnections.Target.local(postgres.get(), "health"),
                                    SQL_LIMIT);
                    Statement statement = connection.createStatement()) {
                statement.execute("RESET synchronous_commit"); // to the value that clients get
                server = ServerFacts.read(connection);
                findings.addAll(SecurityChecks.ofServer(connection));
                findings.addAll(WriteChecks.of(connection));
                if (view.backup().isPresent()) {
                    Optional<Finding> diverted = Archiving.diverted(connection);
                    diverted.ifPresent(findings::add);
                    archived = diverted.isEmpty() ? Archiving.until(connection) : Optional.empty();
                    if (archived.isPresent()
                            && config.citus()
                                    .filter(own -> own.group() == CitusNode.COORDINATOR)
                                    .isPresent()) {
                        archived = Archiving.lastRestorePoint(postgres.get(), archived.get());
                    }
                }
            } catch (SQLException e) {
                server = ServerFacts.failed(Sql.message(e));
            }
        }
        return new MemberFacts(server, SharedSettings.of(config), archived, findings);
    }

    List<Finding> certificates() {
        return CertificateChecks.of(view.certificates(), clock.instant());
    }

    private Optional<Finding> fencing(NodeSnapshot now) {
        LoopMetrics loop = view.loopMetrics();
        return new FencingCheck(
                        loop.watchdog().filter(WatchdogMetrics::armed).isPresent(),
                        loop.leaseGuardRuns())
                .finding()
                .filter(_ -> now.server().role().equals("primary") && !now.settings().pause());
    }

    private static List<Finding> citus(CitusStatus citus) {
        List<String> problems = new ArrayList<>(citus.problems());
        citus.groups()
                .forEach((number, group) -> {
                    if (CitusStatus.primaryOf(group).isEmpty()) {
                        problems.add("the Citus group " + number + " has no primary");
                    }
                });
        if (CitusDocument.unregisteredGroups(citus) > 0) {
            problems.add("a Citus group isn't registered with the coordinator");
        }
        return problems.stream()
                .map(problem -> Check.citus.warning(problem, "Run kumkictl citus status."))
                .toList();
    }
}
