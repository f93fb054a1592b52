package io.kumki.agent.features.citus;

import static io.kumki.restapi.CitusEvent.Type.BEFORE_DEMOTE;
import static io.kumki.restapi.CitusEvent.Type.BEFORE_PROMOTE;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.background.Background;
import io.kumki.dcs.FreePort;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;

/** What a change of primary leaves behind: which of it is ended, and which is reported. */
class LeftoversIT extends StandInCluster {

    @ParameterizedTest
    @ValueSource(strings = {"switchover", "failover", "lost event"})
    void aChangeOfPrimaryEndsOnlyTheMovesOfItsGroup(String change) throws SQLException {
        givenRegistered();
        c.sql("INSERT INTO pg_dist_cleanup VALUES (7, 1), (7, 2), (8, 2), (8, 3), (9, 1)");
        try (Connection own = session(c, "BEGIN; SELECT public.begin_move(7)");
                Connection other = session(c, "BEGIN; SELECT public.begin_move(8)");
                Connection cleaner = session(c, "SELECT pg_advisory_lock(10, 9)")) {

            switch (change) {
                case "switchover" ->
                        registrar.take(event(BEFORE_DEMOTE, a, LONG), cluster("primary", a, b));
                case "failover" ->
                        registrar.take(event(BEFORE_PROMOTE, b, LONG), cluster("replica", b));
                default -> registrar.reconcile(cluster("primary", b));
            }

            awaitEnd(c, own);
            assertThat(other.isValid(10)).isTrue();
            assertThat(cleaner.isValid(10)).isTrue();
        }
    }

    @Test
    void aMoveThatBeganBeforeTheWorkersHadTheNewAddressIsEndedToo() throws SQLException {
        givenRegistered();
        c.sql("INSERT INTO pg_dist_cleanup VALUES (7, 1)");
        registrar.reconcile(cluster("primary", b, a));
        c.sql("UPDATE pg_dist_node SET metadatasynced = false");
        try (Connection early = session(c, "BEGIN; SELECT public.begin_move(7)")) {
            assertThat(registrar.reconcile(cluster("primary", b, a)))
                    .as("another pass follows soon")
                    .isTrue();

            c.sql("SELECT public.sync_metadata()");
            registrar.reconcile(cluster("primary", b, a));

            awaitEnd(c, early);
        }
        try (Connection later = session(c, "BEGIN; SELECT public.begin_move(7)")) {
            assertThat(registrar.reconcile(cluster("primary", b, a))).isFalse();
            assertThat(later.isValid(10)).isTrue();
        }
    }

    @Test
    void aCommitThatWaitsForTheStandbyGetsNoSignal() throws SQLException {
        givenRegistered();
        c.sql("INSERT INTO pg_dist_cleanup VALUES (7, 1)");
        requireStandby(c, "gone");
        String write =
                "SET synchronous_commit = on; BEGIN; INSERT INTO public.shards DEFAULT VALUES";
        String waiting = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
        try (Connection idle = session(c, write);
                Connection committing = session(c, write + "; SELECT public.begin_move(7)");
                Connection agent = database.connect(LONG)) {
            var commit = Background.virtual("commit").run(() -> execute(committing, "COMMIT"));
            c.observeUntil(_ -> c.query(waiting).equals("1"));
            Sessions.cancel(agent, pid(committing));

            var change =
                    Background.virtual("change")
                            .run(() ->
                                    registrar.take(
                                            event(BEFORE_PROMOTE, b, LONG), cluster("replica", b)));

            awaitEnd(c, idle);
            String stillWaiting = c.query(waiting);
            requireStandby(c, "");
            ServerFixture.await(change);
            assertThat(stillWaiting).isEqualTo("1");
            ServerFixture.await(commit);
        } finally {
            requireStandby(c, "");
        }
    }

    @Test
    void aChangeThatTheWorkersCommitTooNeedsTheCoordinatorsStandby() {
        registrar.reconcile(cluster("primary", a, b));
        assertThat(c.query("SELECT string_agg(DISTINCT durability, ' ') FROM public.calls"))
                .isEqualTo("on");
        c.sql("DELETE FROM public.calls");
        requireStandby(c, "gone");
        try {
            registrar.reconcile(cluster("primary", b));

            assertThat(calls())
                    .as("the failover goes ahead, and the removal waits")
                    .isEqualTo("move 2 to a-demoted, move 3 to a, move 2 to b");
        } finally {
            requireStandby(c, "");
        }
    }

    @Test
    void onlySessionsWhoseOriginIsGoneAreEnded() throws SQLException {
        givenRegistered();
        var groups = cluster("primary", a);
        groups.put(0, group("primary", c, b));
        try (Connection origin = session(c, "SELECT 1");
                Connection onStandby = session(b, "SELECT 1");
                Connection orphan = session(a, workingFor(9_999_999));
                Connection ofPrimary = session(a, workingFor(pid(origin)));
                Connection ofStandby = session(a, workingFor(pid(onStandby)));
                Connection idle = session(a, workingFor(9_999_998) + "; COMMIT");
                GroupInspection inspection = new GroupInspection(database)) {
            inspection.visit();

            inspection.endOrphans(groups);

            awaitEnd(a, orphan);
            assertThat(ofPrimary.isValid(10)).isTrue();
            assertThat(ofStandby.isValid(10)).isTrue();
            assertThat(idle.isValid(10)).isTrue();
        }
    }

    @Test
    void afterAFastFailoverTheOldPrimarysTransactionsEndWhileItsKeyRemains() throws SQLException {
        givenRegistered();
        SortedMap<Integer, ClusterView> groups = cluster("primary", a);
        SortedMap<MemberName, Member> members = new TreeMap<>(group("primary", c).members());
        members.putAll(group("primary", b).members());
        groups.put(0, group("primary", c).withMembers(members));
        try (Connection onOldPrimary = session(b, "SELECT 1");
                Connection orphan = session(a, workingFor(pid(onOldPrimary)));
                GroupInspection inspection = new GroupInspection(database)) {
            inspection.visit();

            inspection.endOrphans(groups);

            awaitEnd(a, orphan);
        }
    }

    @Test
    void anOldPasswordIsReportedAndRepaired() throws SQLException {
        givenRegistered();
        c.sql(
                "UPDATE pg_dist_authinfo SET authinfo = 'password=old sslcert=own.crt'",
                "INSERT INTO pg_dist_authinfo VALUES (7, current_user, 'password=mine')");
        registrar.reconcile(cluster("primary", b, a));
        assertThat(symptoms())
                .satisfiesExactly(
                        first ->
                                assertThat(first)
                                        .startsWith("group 1: it lacks the current metadata"),
                        second ->
                                assertThat(second)
                                        .startsWith(
                                                "group 1: the coordinator's queries don't reach it"));

        new AuthinfoKeeper(database).check();
        c.sql("SELECT public.sync_metadata()");

        assertThat(symptoms()).isEmpty();
        assertThat(
                        c.query(
                                "SELECT string_agg(authinfo, '|' ORDER BY nodeid) FROM pg_dist_authinfo"))
                .endsWith(" sslcert=own.crt|password=mine");
    }

    @Test
    void aPasswordThatTheSuperuserDoesNotHaveIsNeverStored() throws SQLException {
        Credentials now = c.config.superuser();
        try (Connection connection = database.connect(LONG)) {
            assertThat(
                            new Authinfo(connection)
                                    .keepSuperuser(
                                            new Credentials(
                                                    now.username(),
                                                    Optional.of("outdated"),
                                                    now.options())))
                    .isFalse();
        }
        assertThat(c.query("SELECT authinfo FROM pg_dist_authinfo"))
                .isEqualTo(CitusDatabase.authinfo(now));
    }

    @Test
    void aRoleThatAWorkerRefusesIsNamedAndItsPasswordIsCopied() throws SQLException {
        givenRegistered();
        List.of(c, a)
                .forEach(server ->
                        server.sql(
                                "CREATE ROLE app LOGIN PASSWORD 'new'; CREATE ROLE unrelated LOGIN"));
        c.sql(
                "GRANT USAGE ON SCHEMA public TO app; GRANT INSERT ON public.orders TO app; GRANT SELECT ON public.orders TO PUBLIC");
        try {
            assertThat(new CitusProbes(database).refusedRoles()).containsExactly("app");

            c.sql("INSERT INTO pg_dist_authinfo VALUES (0, 'app', 'password=new')");

            assertThat(new CitusProbes(database).refusedRoles()).isEmpty();
            assertThat(symptoms()).isEmpty();
            assertThat(a.query("SELECT authinfo FROM pg_dist_authinfo WHERE rolename = 'app'"))
                    .isEqualTo("password=new");
        } finally {
            c.sql("DROP OWNED BY app");
        }
    }

    @Test
    void anOldPreparedTransactionOfCitusOnAWorkerIsReported() {
        givenRegistered();
        a.sql("BEGIN", "PREPARE TRANSACTION 'citus_0_1_2_3'");
        try {
            assertThat(symptoms()).isEmpty();

            a.sql(
                    "SET allow_system_table_mods = on",
                    "ALTER VIEW pg_prepared_xacts RENAME TO real_prepared",
                    "CREATE VIEW pg_catalog.pg_prepared_xacts AS SELECT gid, database, prepared - interval '91 s' AS prepared FROM real_prepared");

            assertThat(symptoms())
                    .singleElement()
                    .asString()
                    .startsWith("group 1: a transaction of Citus has been prepared");
        } finally {
            a.sql("ROLLBACK PREPARED 'citus_0_1_2_3'");
        }
    }

    @Test
    void movesThatMakeNoProgressAreReported() {
        givenRegistered();
        c.sql("INSERT INTO pg_dist_background_task VALUES ('runnable', 3, NULL)");
        a.sql(
                "CREATE SUBSCRIPTION citus_shard_move_subscription_1 CONNECTION 'host=127.0.0.1 port=%d' PUBLICATION none WITH (connect = false)"
                        .formatted(b.port),
                "ALTER SUBSCRIPTION citus_shard_move_subscription_1 ENABLE");
        try {
            assertThat(String.join("\n", symptoms()))
                    .contains(
                            "keeps failing",
                            "doesn't start the next",
                            "group 1: a shard move is stuck");
        } finally {
            a.sql("ALTER SUBSCRIPTION citus_shard_move_subscription_1 DISABLE");
        }
    }

    @Test
    void aGroupThatCannotBeCheckedDoesNotPass() {
        givenRegistered();
        c.sql("UPDATE pg_dist_node SET nodeport = " + FreePort.next() + " WHERE nodeid = 2");

        assertThat(String.join("\n", symptoms()))
                .contains(
                        "group 1: its transactions and shard moves can't be checked",
                        "group 1: the coordinator's queries don't reach it");
    }

    private List<String> symptoms() {
        try (GroupInspection inspection = new GroupInspection(database)) {
            inspection.visit();
            inspection.query();
            return inspection.symptoms().stream().map(Symptom::text).toList();
        }
    }

    /** The name that Citus gives a session for that process of the node with the ID 1. */
    private static String workingFor(int pid) {
        return "SET application_name = 'citus_internal gpid="
                + (10_000_000_000L + pid)
                + "'; BEGIN";
    }

    private static Connection session(ServerFixture server, String sql) throws SQLException {
        Connection connection =
                PgConnections.open(
                        PgConnections.Target.local(server.config, "test"), Duration.ZERO);
        execute(connection, sql);
        return connection;
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static int pid(Connection connection) throws SQLException {
        return connection.unwrap(PGConnection.class).getBackendPID();
    }

    private static void awaitEnd(ServerFixture server, Connection session) throws SQLException {
        String count = "SELECT count(*) FROM pg_stat_activity WHERE pid = " + pid(session);
        server.observeUntil(_ -> server.query(count).equals("0"));
    }
}
