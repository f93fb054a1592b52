package io.kumki.agent.features.health;

import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.features.citus.CitusNode;
import io.kumki.agent.features.health.ClientAccess.Client;
import io.kumki.agent.features.health.ClientAccess.Source;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.settings.SlotDefinitions;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.health.AccessRule;
import io.kumki.health.CertificateChecks;
import io.kumki.health.FencingCheck;
import io.kumki.health.Finding;
import io.kumki.health.Finding.Check;
import io.kumki.health.LossFacts;
import io.kumki.health.MemberFacts;
import io.kumki.health.OwnEvidence;
import io.kumki.health.Question;
import io.kumki.health.ServerFacts;
import io.kumki.health.TransactionAges;
import io.kumki.restapi.CitusStatus;
import io.kumki.restapi.HealthControl.Freshness;
import io.kumki.restapi.LoopMetrics;
import io.kumki.restapi.NodeSnapshot;
import io.kumki.restapi.NodeView;
import io.kumki.restapi.PoolerControl;
import io.kumki.restapi.WatchdogMetrics;
import io.kumki.restapi.documents.CitusDocument;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Collects this member's {@link MemberFacts}. Thread-safe. */
public final class LocalFacts {

    private static final Duration SQL_LIMIT = Duration.ofSeconds(2);

    /** How long a reader waits for a self-test. Both are shorter than the callers' limits. */
    private static final Duration PATIENCE = Duration.ofSeconds(3);

    private static final Duration OPERATORS_PATIENCE = Duration.ofSeconds(7);

    /** The search for unlogged tables lists the files of all databases. */
    private static final Duration UNLOGGED_LIFE = Duration.ofMinutes(5);

    private static final String POOLER_ROLE = "kumki_pooler";

    private final Supplier<NodeConfig> node;
    private final Supplier<PostgresConfig> postgres;
    private final NodeView view;
    private final InstantSource clock;
    private final SelfTestPlans plans;
    private final InstalledVersions versions;
    private final PendingSteps pending;
    private final DamageWatch damage;
    private final Rechecks rechecks;
    private final ClientChecks clients = new ClientChecks();
    private final DatabaseSurvey survey = new DatabaseSurvey();
    private volatile Optional<Unlogged> unlogged = Optional.empty();

    private record Unlogged(List<Finding> findings, long atNanos) {}

    public LocalFacts(
            Supplier<NodeConfig> node,
            Supplier<PostgresConfig> postgres,
            SelfTestPlans plans,
            InstalledVersions versions,
            PendingSteps pending,
            DamageWatch damage) {
        this.pending = pending;
        this.damage = damage;
        this.node = node;
        this.postgres = postgres;
        this.view = plans.view();
        this.clock = plans.clock();
        this.plans = plans;
        this.versions = versions;
        this.rechecks = new Rechecks(view::nowNanos);
    }

    /** What the local server has said so far. */
    private static final class Answers {
        final ServerQuestions questions = new ServerQuestions();
        final List<Finding> findings = new ArrayList<>();
        List<String> libraries = List.of();
        Optional<Instant> archived = Optional.empty();
        Optional<List<AccessRule>> rules = Optional.empty();
        Optional<TransactionAges> transactions = Optional.empty();
    }

    NodeConfig node() {
        return node.get();
    }

    /** Empty unless this member belongs to the Citus coordinator group. */
    SortedMap<Integer, ClusterView> workerGroups() {
        return view.citus()
                .filter(citus -> citus.group() == CitusNode.COORDINATOR)
                .map(citus -> citus.groups().tailMap(CitusNode.COORDINATOR + 1))
                .orElseGet(TreeMap::new);
    }

    /** Blocks. It opens a new connection each time, which shows that a client could. */
    MemberFacts read(Freshness freshness) throws InterruptedException {
        NodeConfig config = node.get();
        NodeSnapshot now = view.snapshot();
        view.pooler().ifPresent(PoolerControl::refresh);
        rechecks.start(plans.of(config, postgres.get(), now, survey), freshness);
        Answers answers = new Answers();
        answers.findings.addAll(ofAgent(config, now));
        ServerFacts server = ServerFacts.failed("its state is " + now.server().state());
        if (now.server().state().is(ServerState.RUNNING)) {
            if (freshness == Freshness.NEW) {
                unlogged = Optional.empty();
            }
            try (Connection connection = connect()) {
                server = ask(connection, config, answers);
            } catch (SQLException e) {
                server = ServerFacts.failed(Sql.message(e));
            }
        }
        answers.findings.addAll(answers.questions.findings());
        damage.finding(now).ifPresent(answers.findings::add);
        return new MemberFacts(
                server,
                SharedSettings.of(config, view.snapshot().settings()),
                answers.archived,
                answers.findings,
                Optional.of(
                        new OwnEvidence(
                                rechecks.results(
                                        freshness == Freshness.NEW ? OPERATORS_PATIENCE : PATIENCE),
                                answers.rules,
                                answers.transactions,
                                answers.libraries)));
    }

    /** Blocks. A standby has none. */
    LossFacts losses() throws SQLException {
        try (Connection connection = connect()) {
            if (!isPrimary(connection)) {
                return LossFacts.NONE;
            }
            return new LossFacts(
                    Stream.concat(
                                    lostSlots(connection).stream(),
                                    Losses.ofUnloggedTables(connection, postgres.get()).stream())
                            .toList(),
                    Losses.logicalSlots(connection),
                    Workers.subscriptions(connection));
        }
    }

    private Connection connect() throws SQLException {
        return PgConnections.open(PgConnections.Target.local(postgres.get(), "health"), SQL_LIMIT);
    }

    private static boolean isPrimary(Connection connection) throws SQLException {
        return Sql.value(connection, "SELECT 1 WHERE NOT pg_is_in_recovery()").isPresent();
    }

    private Optional<ClusterView> cluster() {
        return view.snapshot().cluster().map(NodeSnapshot.CachedCluster::view);
    }

    private List<Finding> lostSlots(Connection primary) throws SQLException {
        Optional<DynamicConfig> config = cluster().flatMap(ClusterView::config);
        return config.isEmpty()
                ? List.of()
                : Losses.ofSlots(
                        primary,
                        SlotDefinitions.policy(config.get().values(), postgres.get().useSlots()),
                        this::copiedSlots);
    }

    private List<String> copiedSlots() {
        return cluster().stream()
                .flatMap(known -> known.members().values().stream())
                .filter(member -> member.streams() && !member.tags().nofailover())
                .flatMap(member -> PeerTests.of(postgres.get(), member).stream())
                .flatMap(standby -> standby.copiedSlots().stream())
                .toList();
    }

    private List<Finding> unloggedTables(Connection primary) throws SQLException {
        long now = view.nowNanos();
        Optional<Unlogged> recent =
                unlogged.filter(last -> now - last.atNanos() < UNLOGGED_LIFE.toNanos());
        if (recent.isPresent()) {
            return recent.get().findings();
        }
        List<Finding> found = Losses.ofUnloggedTables(primary, postgres.get());
        unlogged = Optional.of(new Unlogged(found, now));
        return found;
    }

    private List<Finding> ofAgent(NodeConfig config, NodeSnapshot now) {
        List<Finding> findings =
                new ArrayList<>(SecurityChecks.ofSettings(config, postgres.get(), now.settings()));
        findings.addAll(certificates());
        findings.addAll(
                pending.findings(config.site(), now.site(), postgres.get().rotatingRoles()));
        findings.addAll(versions.ofPrograms());
        view.backup().flatMap(Archiving::vanished).ifPresent(findings::add);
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
        return findings;
    }

    private ServerFacts ask(Connection connection, NodeConfig config, Answers answers)
            throws SQLException, InterruptedException {
        Sql.execute(connection, "RESET synchronous_commit"); // to the value that clients get
        ServerFacts server = ServerFacts.read(connection);
        boolean primary = isPrimary(connection);
        ServerQuestions questions = answers.questions;
        if (primary) {
            questions.check("its commits", () -> WriteChecks.of(connection), Question.write);
            questions.check(
                    "its subscriptions and jobs", () -> Workers.of(connection, postgres.get()));
            questions.check(
                    "its transactions", () -> transactions(connection, answers), Question.write);
        }
        Question ofRole = primary ? Question.write : Question.failover;
        questions.check("its checksum failures", () -> damage.refresh(connection), ofRole);
        questions.check("its clients", () -> access(connection, primary, answers), ofRole);
        if (view.backup().isPresent()) {
            questions.check(
                    "its archived files",
                    () -> archive(connection, config, answers),
                    primary ? Question.restore : Question.failover);
        }
        questions.check("its security settings", () -> SecurityChecks.ofServer(connection));
        if (config.citus().isPresent()) {
            questions.check("its extensions", () -> versions.ofCitus(connection).stream().toList());
        }
        answers.libraries =
                questions
                        .ask("its libraries", () -> Libraries.of(connection).names())
                        .orElse(List.of());
        if (primary && cluster().filter(known -> known.members().size() > 1).isPresent()) {
            if (view.snapshot().settings().synchronousMode() != SynchronousMode.OFF) {
                questions.check(
                        "the settings of its roles",
                        () -> AsynchronousCommits.of(connection),
                        Question.failover);
            }
            questions.check("its logical slots", () -> lostSlots(connection));
            questions.check("its unlogged tables", () -> unloggedTables(connection));
        }
        return server;
    }

    private static List<Finding> transactions(Connection primary, Answers answers)
            throws SQLException {
        TransactionChecks transactions = TransactionChecks.read(primary);
        answers.transactions = Optional.of(transactions.ages());
        return transactions.findings();
    }

    private List<Finding> access(Connection connection, boolean primary, Answers answers)
            throws SQLException {
        // applications may log in as the superuser too
        Set<String> neverClients = new TreeSet<>(ownRoles());
        postgres.get().superuser().username().ifPresent(neverClients::remove);
        answers.rules = LocalAccessRules.read(connection, neverClients, postgres.get(), primary);
        if (answers.rules.isEmpty()) {
            return primary ? List.of(WriteChecks.CLIENTS_BLOCKED) : List.of();
        }
        return ofClients(connection, primary, answers.rules.get());
    }

    private List<Finding> archive(Connection connection, NodeConfig config, Answers answers)
            throws SQLException {
        Optional<Finding> diverted = Archiving.diverted(connection);
        Optional<Instant> archived =
                diverted.isEmpty() ? Archiving.until(connection) : Optional.empty();
        boolean coordinates =
                config.citus().filter(own -> own.group() == CitusNode.COORDINATOR).isPresent();
        answers.archived =
                archived.isPresent() && coordinates
                        ? Archiving.lastRestorePoint(
                                config.citus().orElseThrow(), postgres.get(), archived.get())
                        : archived;
        return diverted.stream().toList();
    }

    /** The pooler's clients write, also on a standby. A standby's own clients don't. */
    private List<Finding> ofClients(Connection connection, boolean primary, List<AccessRule> rules)
            throws SQLException {
        long now = view.nowNanos();
        List<Client> known = new ArrayList<>(clients.earlier(now));
        if (node.get().pooler().isPresent()) {
            plans.pooled().stream()
                    .flatMap(login -> login.clients().stream())
                    .filter(one -> !ownRoles().contains(one.role()))
                    .forEach(one ->
                            known.add(
                                    new Client(
                                            Source.SESSION,
                                            one.database(),
                                            one.role(),
                                            one.address())));
        }
        if (primary) {
            known.addAll(ClientAccess.ofPrimary(connection, ownRoles()));
        }
        return known.isEmpty()
                ? List.of()
                : clients.of(ClientAccess.read(connection, known, rules), now);
    }

    private Set<String> ownRoles() {
        PostgresConfig config = postgres.get();
        return Stream.concat(
                        Stream.of(POOLER_ROLE),
                        Stream.of(config.superuser(), config.replication(), config.rewind())
                                .flatMap(role -> role.username().stream()))
                .collect(Collectors.toSet());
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
                .filter(_ -> now.server().role().is(ServerRole.PRIMARY) && !now.settings().pause());
    }

    private static List<Finding> citus(CitusStatus citus) {
        List<String> problems = new ArrayList<>(citus.problems());
        citus.groups()
                .forEach((number, group) -> {
                    if (CitusStatus.primaryOf(group).isEmpty()) {
                        problems.add("the Citus group " + number + " has no primary");
                    }
                });
        if (citus.groups().isEmpty()) {
            problems.add("the Citus groups can't be read from etcd");
        }
        if (CitusDocument.unregisteredGroups(citus) > 0) {
            problems.add("a Citus group isn't registered with the coordinator");
        }
        return problems.stream()
                .map(problem -> Check.citus.warning(problem, "Run kumkictl citus status."))
                .toList();
    }
}
