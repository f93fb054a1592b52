package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The passwords with which the nodes of a real Citus cluster log in to each other. */
class CitusPasswordsIT {

    private static final String NEXT = "the-next-secret";
    private static final String OF_APP = "it's the app's secret";

    @Test
    void rolesReachEveryGroupAfterTheirPasswordsChange() throws Exception {
        try (CitusCluster citus = new CitusCluster()) {
            citus.startGroup(0, 1);
            citus.startGroup(1, 1);
            citus.awaitRegistered();
            InProcessCtl ctl = new InProcessCtl(citus.leader(0));
            citus.sql("CREATE TABLE orders (id bigint PRIMARY KEY)");
            citus.sql("SELECT create_distributed_table('orders', 'id', shard_count => 2)");
            citus.sql("CREATE ROLE app LOGIN PASSWORD 'old'");
            citus.sql("GRANT ALL ON orders TO app");
            citus.await(
                    "the role's finding",
                    () -> ctl.prints("doctor").contains("kumkictl citus password app"));
            assertThat(ctl.exits(1, "citus password nobody")).contains("there is no role");
            assertThat(ctl.exits(1, "citus password postgres")).contains("--all-groups");

            assertThat(ctl.reads(OF_APP + "\n", 0, "citus password app")).contains("Success");
            citus.startGroup(2, 1);
            citus.awaitRegistered();

            List<TestNode> nodes = Stream.of(0, 1, 2).map(citus::leader).toList();
            citus.await("the role to work from every group", () -> workFrom(nodes, "app", OF_APP));
            assertThat(ctl.prints("doctor")).doesNotContain("citus password");

            giveNext(nodes.get(0), NEXT);
            giveNext(nodes.get(1), NEXT);
            giveNext(nodes.get(2), "another");
            ctl.exits(0, "reload --force");
            citus.await(
                    "the refusal",
                    () ->
                            ctl.prints("passwords rotate --all-groups --force")
                                    .contains("group 2 doesn't take part, or has another"));
            assertThat(ctl.exits(1, "passwords rotate --group 1 --force")).contains("--all-groups");
            assertThat(workFrom(nodes, "postgres", TestNode.PASSWORD)).isTrue();
            giveNext(nodes.get(2), NEXT);
            ctl.exits(0, "reload --force");
            citus.await(
                    "equal passwords",
                    () ->
                            ctl.prints("passwords rotate --all-groups --dry-run")
                                    .contains("No obstacle"));

            assertThat(ctl.exits(0, "passwords rotate --all-groups --force")).contains("Finished");

            assertThat(workFrom(nodes, "postgres", NEXT)).isTrue();
            ctl.exits(0, "passwords rotate --all-groups --force");
            assertThat(ctl.exits(0, "citus status")).doesNotContain("Warning");
            nodes.forEach(node -> assertThat(node.logText()).doesNotContain(NEXT, "app's secret"));
        }
    }

    private static void giveNext(TestNode node, String password) {
        node.set("postgresql.authentication.superuser.next_password", password);
        node.set("postgresql.authentication.replication.next_password", password);
    }

    /** Each node logs in to all the others as this role. */
    private static boolean workFrom(List<TestNode> nodes, String role, String password)
            throws SQLException {
        for (TestNode node : nodes) {
            try (Connection connection =
                            DriverManager.getConnection(
                                    "jdbc:postgresql://127.0.0.1:" + node.pgPort + "/shop",
                                    role,
                                    password);
                    Statement statement = connection.createStatement();
                    var all =
                            statement.executeQuery(
                                    "SELECT bool_and(citus_check_connection_to_node(nodename, nodeport)) FROM pg_dist_node")) {
                if (!all.next() || !all.getBoolean(1)) {
                    return false;
                }
            }
        }
        return true;
    }
}
