package io.kumki.ctl.citus;

import io.kumki.common.sql.Sql;
import io.kumki.ctl.citus.Coordinator.Node;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.members.Reports;
import io.kumki.ctl.members.ServerAddress;
import io.kumki.ctl.output.Column;
import io.kumki.ctl.output.Table;
import io.kumki.ctl.session.Groups;
import io.kumki.ctl.sql.Login;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.ReportPhrases;
import io.kumki.dcs.cluster.ShownRole;
import io.kumki.health.Parallel;
import io.kumki.health.Report;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;

/** Every node that etcd or {@code pg_dist_node} has, and where the two disagree. */
public final class FormationStatus {

    private static final Duration SQL_LIMIT = Duration.ofSeconds(5);
    private static final String UNKNOWN = "unknown";
    private static final List<Column> COLUMNS =
            List.of(
                    Column.right("Group"),
                    Column.left("Member"),
                    Column.left("Host"),
                    Column.left("Role"),
                    Column.left("State"),
                    Column.left("pg_dist_node"),
                    Column.right("Shards"),
                    Column.left("Takes shards"),
                    Column.left("Citus"));

    private final Formation formation;
    private final List<List<Object>> rows = new ArrayList<>();
    private final Set<String> problems = new ConcurrentSkipListSet<>();
    private final Set<String> versions = new TreeSet<>();

    private FormationStatus(Formation formation) {
        this.formation = formation;
    }

    /** Works without the coordinator too. Its columns are unknown then. */
    public static FormationStatus read(Formation formation, OptionalInt only) {
        FormationStatus status = new FormationStatus(formation);
        Groups groups = formation.groups();
        Optional<List<Node>> nodes = status.nodes(groups);
        SortedSet<Integer> numbers = new TreeSet<>(groups.views().keySet());
        nodes.orElse(List.of()).forEach(node -> numbers.add(node.group()));
        Set<Integer> chosen = only.isPresent() ? Set.of(only.getAsInt()) : numbers;
        for (int group : chosen) {
            status.addGroup(
                    group,
                    groups.view(group),
                    nodes.map(all -> all.stream().filter(node -> node.group() == group).toList()));
        }
        for (String problem : formation.problems(groups)) {
            // the agent notices a removed group only in its next loop iteration
            boolean shown =
                    problem.startsWith("group ")
                            ? chosen.stream()
                                    .map(ReportPhrases::about)
                                    .anyMatch(problem::startsWith)
                            : only.isEmpty();
            if (shown) {
                status.problems.add(problem);
            }
        }
        if (status.versions.size() > 1) {
            status.problems.add(
                    "the nodes run different versions of Citus: "
                            + String.join(", ", status.versions));
        }
        return status;
    }

    public Table table() {
        return new Table(COLUMNS, rows);
    }

    public List<String> problems() {
        return List.copyOf(problems);
    }

    private Optional<List<Node>> nodes(Groups groups) {
        try (Coordinator coordinator = Coordinator.connect(formation, groups)) {
            return Optional.of(coordinator.nodes());
        } catch (CtlException e) {
            problems.add("pg_dist_node can't be read: " + e.getMessage());
            return Optional.empty();
        }
    }

    private void addGroup(int group, ClusterView view, Optional<List<Node>> nodes) {
        if (view.leader().isEmpty()) {
            problems.add("group " + group + " has no leader");
        }
        List<Report> reports = Reports.of(formation.session(), view.members().values());
        Login login = formation.login(SQL_LIMIT);
        Map<Member, Optional<String>> citus =
                Parallel.ask(
                        reports.stream().filter(Report::running).map(Report::member).toList(),
                        member -> version(login, member));
        citus.values().forEach(version -> version.ifPresent(versions::add));
        for (Report report : reports) {
            Member member = report.member();
            Optional<Node> node =
                    nodes.orElse(List.of()).stream().filter(row -> row.is(member)).findFirst();
            if (!report.running()) {
                problems.add(report.name() + " isn't running (" + report.activity() + ")");
            }
            if (nodes.isPresent()
                    && report.leads(view)
                    && node.filter(row -> row.primary() && row.active()).isEmpty()) {
                problems.add(
                        report.name()
                                + " leads group "
                                + group
                                + ", but isn't its active primary in pg_dist_node");
            }
            rows.add(
                    List.of(
                            group,
                            report.name(),
                            ServerAddress.of(member)
                                    .map(at -> at.host() + ":" + at.port())
                                    .orElse(""),
                            ShownRole.of(member, view, Groups.settings(view)).text(),
                            report.streams(reports) ? "streaming" : report.state().text(),
                            node.map(FormationStatus::role)
                                    .orElse(nodes.isPresent() ? "missing" : UNKNOWN),
                            node.map(FormationStatus::shards).orElse(""),
                            node.map(FormationStatus::takes).orElse(""),
                            citus.getOrDefault(member, Optional.empty()).orElse(UNKNOWN)));
        }
        nodes.orElse(List.of()).stream()
                .filter(node -> view.members().values().stream().noneMatch(node::is))
                .forEach(this::addWithoutAgent);
    }

    private void addWithoutAgent(Node node) {
        String address = node.host() + ":" + node.port();
        problems.add(
                address
                        + " is in pg_dist_node, but no member of group "
                        + node.group()
                        + " has this address");
        rows.add(
                List.of(
                        node.group(),
                        "",
                        address,
                        "",
                        "no agent",
                        role(node),
                        shards(node),
                        takes(node),
                        UNKNOWN));
    }

    private Optional<String> version(Login login, Member member) {
        try (Connection connection = login.connect(member)) {
            return Sql.value(connection, "SELECT current_setting('citus.version')");
        } catch (SQLException e) {
            problems.add(
                    "the Citus version of " + member.name() + " can't be read: " + Sql.message(e));
            return Optional.empty();
        }
    }

    private static String role(Node node) {
        return (node.primary() ? "primary" : "secondary") + (node.active() ? "" : ", inactive");
    }

    private static Object shards(Node node) {
        return node.primary() ? node.shards() : "";
    }

    private static String takes(Node node) {
        return !node.primary() ? "" : node.takesShards() ? "yes" : "no";
    }
}
