package io.kumki.agent.citus;

import static io.kumki.restapi.CitusEvent.Type.AFTER_PROMOTE;
import static io.kumki.restapi.CitusEvent.Type.BEFORE_DEMOTE;
import static io.kumki.restapi.CitusEvent.Type.BEFORE_PROMOTE;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Tags;
import io.kumki.restapi.CitusEvent;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Real servers with a stand-in for the extension: coordinator c, and a and b of worker group 1. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RegistrarIT {

    private static final Duration LONG = Duration.ofMinutes(2);

    private ServerFixture c;
    private ServerFixture a;
    private ServerFixture b;
    private CitusDatabase database;
    private Registrar registrar;

    @BeforeAll
    void startServers(@TempDir Path directory) throws IOException {
        c = server(directory, "c");
        a = server(directory, "a");
        b = server(directory, "b");

        database = new CitusDatabase("postgres", () -> c.config);
        registrar = new Registrar(database, () -> false);
    }

    private static ServerFixture server(Path directory, String name) throws IOException {
        ServerFixture server = new ServerFixture(directory, name).bootstrapped();
        try (InputStream script =
                Objects.requireNonNull(RegistrarIT.class.getResourceAsStream("stand-in.sql"))) {
            server.sql(new String(script.readAllBytes(), StandardCharsets.UTF_8));
        }
        return server;
    }

    @AfterAll
    void stopServers() {
        registrar.close();
        List.of(c, a, b).forEach(ServerFixture::close);
    }

    @BeforeEach
    void reset() {
        registrar.close();
        c.sql(
                "SET allow_system_table_mods = on",
                "TRUNCATE pg_dist_node, pg_dist_placement, public.calls RESTART IDENTITY");
        for (ServerFixture worker : List.of(a, b)) {
            worker.sql(
                    "UPDATE pg_dist_local_group SET groupid = 1",
                    "DELETE FROM pg_dist_placement",
                    "UPDATE pg_extension SET extname = 'citus', extversion = '12.1-1'");
        }
    }

    @Test
    void nodesAreAddedOnceAndRemovedWhenTheyLeave() {
        registrar.reconcile(cluster("primary", a, b));
        registrar.reconcile(cluster("primary", a, b));
        registrar.reconcile(cluster("primary", a));

        assertThat(calls())
                .isEqualTo(
                        "add c as primary of 0, add a as primary of 1, add b as secondary of 1, remove b");
        assertThat(registrar.registration().registered()).containsExactlyInAnyOrder(0, 1);
        assertThat(registrar.problems()).isEmpty();
    }

    @Test
    void aCloneForgetsItsSourcesNodesAndPasswordAndRegistersItsOwn() throws SQLException {
        givenRegistered();
        c.sql(
                "SET allow_system_table_mods = on",
                "CREATE TABLE pg_catalog.pg_dist_poolinfo ()",
                "CREATE TABLE pg_catalog.pg_dist_authinfo AS SELECT 0 AS nodeid, current_user AS rolename, 'password=lost'::text AS authinfo");

        RestoredMetadata.adapt(
                PgConnections.Target.local(c.config, "test"), c.config.superuser(), true);

        assertThat(c.query("SELECT string_agg(nodename, ' ' ORDER BY nodeid) FROM pg_dist_node"))
                .isEqualTo("node-1.invalid node-2.invalid");
        assertThat(c.query("SELECT string_agg(authinfo, ',') FROM pg_dist_authinfo"))
                .isEqualTo(CitusDatabase.authinfo(c.config.superuser()));
        registrar.reconcile(cluster("primary", b));
        assertThat(calls()).isEqualTo("move 1 to c, move 2 to b");
    }

    @Test
    void aSwitchoverIsOneTransactionThatHoldsQueriesBack() {
        givenRegistered();

        registrar.take(event(BEFORE_DEMOTE, a, LONG), cluster("primary", a, b));
        registrar.reconcile(cluster("primary", a, b));
        assertThat(queriesWait()).isTrue();
        registrar.take(event(BEFORE_PROMOTE, b, LONG), cluster("replica", b));
        registrar.reconcile(cluster("replica", b));
        assertThat(calls()).isEmpty();
        registrar.take(event(AFTER_PROMOTE, b, LONG), cluster("replica", b));

        assertThat(calls()).isEqualTo("move 2 to a-demoted, move 3 to a, move 2 to b");
        assertThat(queriesWait()).isFalse();
    }

    @Test
    void readsWaitTooAlthoughCitusOnlyStopsWrites() {
        givenRegistered();

        registrar.take(event(BEFORE_DEMOTE, a, LONG), cluster("primary", a, b));

        assertThat(c.query("SELECT mode FROM pg_locks WHERE relation = 'public.orders'::regclass"))
                .isEqualTo("AccessExclusiveLock");
    }

    @Test
    void anEndlessReadDoesNotKeepWritesFromBeingHeldBack() throws SQLException {
        givenRegistered();
        try (Connection reader = database.connect(Duration.ZERO)) {
            reader.setAutoCommit(false);
            PgConnections.rows(reader, "SELECT 1 FROM public.orders");

            registrar.take(event(BEFORE_DEMOTE, a, LONG), cluster("primary", a, b));

            assertThat(queriesWait()).isTrue();
        }
    }

    @Test
    void etcdReplacesLostEvents() {
        givenRegistered();
        registrar.take(event(BEFORE_DEMOTE, a, LONG), cluster("primary", a, b));

        registrar.reconcile(cluster("primary", b, a));

        assertThat(calls()).isEqualTo("move 2 to a-demoted, move 3 to a, move 2 to b");
    }

    @Test
    void aNewCoordinatorMakesUpForAFailoverThatItMissed() {
        givenRegistered();
        registrar.close();

        registrar.reconcile(cluster("primary", b));

        assertThat(calls()).isEqualTo("move 2 to a-demoted, move 3 to a, move 2 to b, remove a");
    }

    @Test
    void aHoldIsRolledBackAtItsDeadline() {
        givenRegistered();
        registrar.take(event(BEFORE_DEMOTE, a, Duration.ZERO), cluster("primary", a, b));
        assertThat(registrar.heldBack()).hasValue(1);

        registrar.expire();

        assertThat(registrar.heldBack()).isEmpty();
        c.observeUntil(_ -> !queriesWait());
        assertThat(calls()).isEmpty();
    }

    @Test
    void theServerEndsTheHoldOfAnAgentThatHangs() {
        givenRegistered();

        registrar.take(event(BEFORE_DEMOTE, a, Duration.ZERO), cluster("primary", a, b));

        c.observeUntil(_ -> !queriesWait());
        assertThat(registrar.heldBack()).hasValue(1);
        assertThat(calls()).isEmpty();
    }

    @Test
    void onlyTheLeaderOfAGroupCanHoldItsQueriesBack() {
        givenRegistered();

        registrar.take(event(BEFORE_DEMOTE, b, LONG), cluster("primary", a, b));

        assertThat(queriesWait()).isFalse();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    INSERT INTO pg_dist_placement VALUES (1, 1)   | already holds shards of group 1
                    UPDATE pg_extension SET extversion = '11.3-1' | has Citus 11.3-1, but the coordinator has 12.1-1
                    UPDATE pg_extension SET extname = 'plpgsql'   | Run CREATE EXTENSION citus
                    """)
    void anUnfitServerIsNotRegistered(String flaw, String problem) {
        a.sql(flaw);

        registrar.reconcile(cluster("primary", a, b));

        assertThat(calls()).isEqualTo("add c as primary of 0");
        assertThat(registrar.problems()).singleElement().asString().contains(problem);
    }

    @Test
    void groupsThatExchangedAddressesLoseBothBeforeEitherMoves() {
        b.sql("UPDATE pg_dist_local_group SET groupid = 2");
        a.sql("INSERT INTO pg_dist_placement VALUES (1, 1)");
        c.sql(
                "SELECT citus_add_node('127.0.0.1', port, number, 'primary', 'default') FROM (VALUES (%s, 0), (%s, 1), (%s, 2)) old (port, number)"
                        .formatted(c.port, b.port, a.port),
                "DELETE FROM public.calls");
        var groups = cluster("primary", a);
        groups.put(2, group("primary", b));

        registrar.reconcile(groups);

        assertThat(calls())
                .isEqualTo("move 2 to b-demoted, move 3 to a-demoted, move 2 to a, move 3 to b");
    }

    @Test
    void noRowIsRemovedWhileAWorkerWaitsForASynchronousStandby() {
        givenRegistered();
        requireStandby("b");
        try {
            registrar.reconcile(cluster("primary", a));

            assertThat(calls()).isEmpty();
        } finally {
            requireStandby("");
        }
    }

    private void requireStandby(String name) {
        a.sql(
                "ALTER SYSTEM SET synchronous_standby_names = '" + name + "'",
                "SELECT pg_reload_conf()");
        a.observeUntil(_ -> a.query("SHOW synchronous_standby_names").equals(name));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE pg_dist_local_group SET groupid = 0",
                "DELETE FROM pg_dist_placement"
            })
    void otherDataCannotTakeOverAGroupNumber(String difference) {
        givenRegistered();
        b.sql(difference);

        registrar.take(event(BEFORE_PROMOTE, b, LONG), cluster("replica", b));
        registrar.reconcile(cluster("primary", b));

        assertThat(calls()).isEmpty();
        assertThat(registrar.problems())
                .singleElement()
                .asString()
                .contains("this group number is taken");
    }

    @Test
    void anotherGroupCannotTakeOverAnAddress() {
        givenRegistered();
        var groups = cluster("primary", a, b);
        groups.put(2, group("primary", b));

        registrar.reconcile(groups);

        assertThat(calls()).isEmpty();
        assertThat(registrar.problems())
                .singleElement()
                .asString()
                .contains("group 2", "is registered for group 1");
    }

    @Test
    void theWorkerGetsItsAnswerOnceQueriesWaitAndALostLeadershipReleasesThem() {
        givenRegistered();
        CoordinatorNode node =
                new CoordinatorNode(
                        database, new FixedGroups(cluster("primary", a, b), ClusterView.EMPTY));
        try {
            node.leaderIs(Optional.of(new MemberName("c")));

            ServerFixture.await(node.receive(event(BEFORE_DEMOTE, a, LONG)));
            assertThat(queriesWait()).isTrue();

            node.leaderIs(Optional.empty());
            c.observeUntil(_ -> !queriesWait());
            assertThat(calls()).isEmpty();
        } finally {
            node.close();
        }
    }

    private void givenRegistered() {
        registrar.reconcile(cluster("primary", a, b));
        c.sql("DELETE FROM public.calls");
        List.of(c, a, b)
                .forEach(server -> server.sql("INSERT INTO pg_dist_placement VALUES (1, 1)"));
    }

    private boolean queriesWait() {
        return !c.query("SELECT count(*) FROM pg_locks WHERE relation = 'public.shards'::regclass")
                .equals("0");
    }

    private String calls() {
        String calls =
                c.query(
                        "SELECT coalesce(string_agg(text, ', ' ORDER BY position), '') FROM public.calls");
        for (ServerFixture server : List.of(c, a, b)) {
            calls = calls.replaceAll("127.0.0.1(-demoted)?:" + server.port, server.name + "$1");
        }
        return calls;
    }

    private static CitusEvent event(CitusEvent.Type type, ServerFixture sender, Duration timeout) {
        return new CitusEvent(type, 1, new MemberName(sender.name), timeout, Duration.ofSeconds(1));
    }

    private SortedMap<Integer, ClusterView> cluster(String leaderRole, ServerFixture... workers) {
        return new TreeMap<>(Map.of(0, group("primary", c), 1, group(leaderRole, workers)));
    }

    /** The first server leads. */
    private static ClusterView group(String leaderRole, ServerFixture... servers) {
        SortedMap<MemberName, Member> members = new TreeMap<>();
        for (ServerFixture server : servers) {
            MemberName name = new MemberName(server.name);
            members.put(
                    name,
                    new Member(
                            name,
                            new Member.Addresses(
                                    Optional.of(
                                            "postgres://127.0.0.1:" + server.port + "/postgres"),
                                    Optional.empty(),
                                    Optional.empty()),
                            Member.Status.of(
                                    "running", members.isEmpty() ? leaderRole : "replica", ""),
                            Member.WalProgress.UNKNOWN,
                            Tags.NONE,
                            1));
        }
        return ClusterView.EMPTY
                .withMembers(members)
                .withLeadership(new Leadership.Held(new MemberName(servers[0].name), 1, 1, 1));
    }
}
