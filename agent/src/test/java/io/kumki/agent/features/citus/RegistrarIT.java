package io.kumki.agent.features.citus;

import static io.kumki.restapi.CitusEvent.Type.AFTER_PROMOTE;
import static io.kumki.restapi.CitusEvent.Type.BEFORE_DEMOTE;
import static io.kumki.restapi.CitusEvent.Type.BEFORE_PROMOTE;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MemberName;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The changes of {@code pg_dist_node}. */
class RegistrarIT extends StandInCluster {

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
                "UPDATE pg_dist_authinfo SET authinfo = 'password=lost'");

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
            Sql.textRows(reader, "SELECT 1 FROM public.orders");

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
        requireStandby(a, "b");
        try {
            registrar.reconcile(cluster("primary", a));

            assertThat(calls()).isEmpty();
        } finally {
            requireStandby(a, "");
        }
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
}
