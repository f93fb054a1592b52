package io.kumki.agent.cluster;

import static io.kumki.agent.cluster.TestPoolers.query;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.agent.host.RuntimeDirectory;
import io.kumki.dcs.FreePort;
import io.kumki.dcs.TimeLimit;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Real poolers through changes and faults, after the scenarios of {@link EverydayPooling}. */
@Timeout(600)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class PoolerIT extends EverydayPooling {

    /** For the scenarios that wait for the end of a lease, before others make it longer. */
    private static final int OUTAGES = Order.DEFAULT + 1;

    private static final int LATER = OUTAGES + 1;

    /** For the scenarios that leave other settings behind. */
    private static final int LAST = LATER + 1;

    @Test
    @Order(OUTAGES)
    void findsThePrimaryWithoutEtcd() throws Exception {
        TestNode cutOff = leader();
        TestNode next = standby();
        toEtcd.get(cutOff).cut(true);
        try {
            until("a failover", next::leads);
            until("a writable session", () -> writable(poolers.port(cutOff), "app"));
            assertThat(next.stop()).isZero();
            awaitProblem(cutOff, "the pooler is closed");
            until(
                    "a closed port",
                    () -> refusal(poolers.port(cutOff), "app", "app", "").contains("refused"));
            next.start();
            until("a writable session", () -> writable(poolers.port(cutOff), "app"));
        } finally {
            toEtcd.get(cutOff).cut(false);
        }
    }

    @Test
    @Order(OUTAGES)
    void isWritableAgainAfterAnOutageOfEtcd() throws Exception {
        TestNode leader = leader();
        List<Integer> ports =
                List.of(poolers.port(older), poolers.port(newer), readPorts.get(leader));
        createRole("nightly");
        toEtcd.values().forEach(proxy -> proxy.cut(true));
        try {
            until("a demotion", () -> leader.query("SELECT pg_is_in_recovery()").equals("t"));
            for (int port : ports) {
                awaitAdmitted(port, "app", "nightly", "");
                assertThat(writable(port, "nightly")).isFalse();
            }
            toEtcd.get(leader).cut(false);
            ports.forEach(port -> until("a writable session", () -> writable(port, "nightly")));
        } finally {
            toEtcd.values().forEach(proxy -> proxy.cut(false));
        }
    }

    /** libpq decides by what the pooler reports at the login. */
    private static boolean writable(int port, String role) {
        return run(
                                port,
                                "psql",
                                "-Xc",
                                "SELECT txid_current()",
                                "dbname=app connect_timeout=5 target_session_attrs=read-write user="
                                        + role)
                        .exitCode()
                == 0;
    }

    @Test
    @Order(LATER)
    void hidesPlannedStops() throws Exception {
        allowSlowAgentStarts();
        // The next leader waits longer than the other member, whose answer may be late on a busy
        // machine.
        TestNode next = standby();
        configure(next, "hold_timeout: 60, drain_timeout: 30");
        next.send("POST", "/reload", "");
        try (Pgbench load = poolers.pgbench(4)) {
            for (int i = 0; i < 3; i++) {
                new InProcessCtl(leader()).exits(0, "reconnect --force");
            }
            TestNode leader = poolers.switchOver();
            try (Connection tooLong = poolers.connect(cluster.others(leader).getFirst())) {
                query(tooLong, "BEGIN");
                poolers.restartPrimary();
                assertThatThrownBy(() -> query(tooLong, "COMMIT")).isInstanceOf(SQLException.class);
                assertThat(leader.logText()).contains("still open after pgbouncer.drain_timeout");
            }
            cluster.awaitHealthy();
            assertThat(leader.send("GET", "/metrics", "").orElseThrow().body())
                    .containsPattern("kumki_pooler_clients\\{.*port=\"primary\".*} 2");
            assertThat(new InProcessCtl(leader).exits(0, "list").replace(" ", ""))
                    .contains("|" + poolers.port(leader) + "|running|" + leader.name + "|");
            assertThat(leader.stop()).isZero();
            try (Connection client = poolers.connect(leader)) {
                assertThat(query(client, "SHOW port")).isEqualTo("" + leader().pgPort);
            }
            configure(next, "hold_timeout: 60");
            leader.start();
            cluster.awaitHealthy();
            poolers.awaitLeadingTo(leader());
            long transactions = load.finish().assertNoClientNoticed().transactions();
            try (Connection client = poolers.connect(leader)) {
                assertThat(Long.parseLong(query(client, "SELECT count(*) FROM pooled")))
                        .isEqualTo(transactions);
            }
        }
    }

    /**
     * PgBouncer disconnects the clients of a pool whose login was aborted by a pause or a reload.
     */
    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2"})
    @Order(LAST)
    void abortsNoSlowLogin(String name) throws Exception {
        allowSlowAgentStarts();
        TestNode leader = leader().name.equals(name) ? poolers.switchOver() : leader();
        TestNode standby = standby();
        configure(standby, "hold_timeout: 60, drain_timeout: 30");
        try (Connection admin = leader.connect();
                Pgbench load = new Pgbench(cluster.home(), List.of(poolers.port(standby)), 20)) {
            poolers.await(standby, "clients", "20");
            query(admin, "ALTER SYSTEM SET pre_auth_delay = 1");
            try {
                query(admin, "SELECT pg_reload_conf()");
                standby.killAgent();
                standby.start();
                poolers.awaitLeadingTo(leader);
                for (String action : List.of("hold", "reconnect", "reconnect", "hold")) {
                    assertThat(
                                    standby.send(
                                                    "POST",
                                                    "/pooler",
                                                    "{\"action\": \"" + action + "\"}")
                                            .orElseThrow()
                                            .statusCode())
                            .isEqualTo(200);
                    poolers.await(standby, "waiting", "0");
                }
            } finally {
                query(admin, "ALTER SYSTEM RESET pre_auth_delay");
                query(admin, "SELECT pg_reload_conf()");
            }
            load.finish().assertNoClientNoticed();
        }
        // the pool has its size back
        try (Connection first = poolers.connect(standby);
                Connection second = poolers.connect(standby)) {
            query(first, "BEGIN");
            assertThat(query(second, "SELECT 1")).isEqualTo("1");
        }
    }

    /** Without the groups' members, the rule about a group would refuse every client. */
    @Test
    @Order(LAST)
    void aNewAgentKeepsTheRulesWhileItCannotReadTheGroups() throws Exception {
        allowSlowAgentStarts();
        TestNode leader = leader();
        TestNode standby = standby();
        leader.execute("REVOKE EXECUTE ON FUNCTION set_config FROM PUBLIC");
        try {
            standby.killAgent();
            standby.start();
            awaitProblem(standby, "can't read groups");
            assertThat(refusal(poolers.port(standby), "app", "app", "")).isEmpty();
        } finally {
            leader.execute("GRANT EXECUTE ON FUNCTION set_config TO PUBLIC");
        }
    }

    /** A pause empties the pools, which must not count as a server that refuses their logins. */
    @Test
    @Order(LATER)
    void aPauseDoesNotEndALongQueue() throws Exception {
        allowSlowAgentStarts();
        TestNode leader = leader();
        InProcessCtl ctl = new InProcessCtl(leader);
        ctl.exits(0, "pause --wait");
        ctl.exits(0, "reconnect --force");
        try (Connection client = poolers.connect(leader);
                Connection blocker = TestPoolers.connect(leader.pgPort, "app", "postgres", "")) {
            client.setNetworkTimeout(Runnable::run, 0);
            leader.killAgent();
            TestNode.signal("USR1", poolers.pid(leader));
            until(
                    "an empty pool",
                    () ->
                            query(
                                            blocker,
                                            "SELECT count(*) FROM pg_stat_activity WHERE usename = 'app'")
                                    .equals("0"));
            FutureTask<String> held = new FutureTask<>(() -> query(client, "SELECT 1"));
            Thread.ofVirtual().start(held);
            // as long as refused clients may wait
            Thread.sleep(Duration.ofSeconds(10));
            // logins to this database wait until PgBouncer has checked its timeouts
            query(blocker, "BEGIN; LOCK pg_catalog.pg_class");
            leader.start();
            until("the next agent", leader::leads);
            poolers.await(leader, "state", "running");
            Thread.sleep(Duration.ofSeconds(1));
            query(blocker, "COMMIT");

            assertThat(held.get()).isEqualTo("1");
        } finally {
            ctl.exits(0, "resume --wait");
        }
    }

    @Test
    @Order(LAST)
    void hidesTheRestartOfAStandby() throws Exception {
        TestNode standby = standby();
        int port = FreePort.next();
        readPorts.put(standby, port);
        configure(standby, "hold_timeout: 60, drain_timeout: 30");
        standby.send("POST", "/reload", "");
        awaitAdmitted(port, "app", "app", "");
        String startTime = "SELECT pg_postmaster_start_time()";
        try (Connection client = TestPoolers.connect(port, "app", "app", "")) {
            query(client, "BEGIN");
            String before = query(client, startTime);
            FutureTask<Integer> restart =
                    new FutureTask<>(() ->
                            standby.send("POST", "/restart", "{\"max_wait\": 0}")
                                    .orElseThrow()
                                    .statusCode());
            Thread.ofVirtual().start(restart);
            awaitStandbyPort(standby, "held");
            assertThat(standby.json("/patroni").at("/pooler/primary/state").asText())
                    .isEqualTo("running");
            assertThat(query(client, startTime)).isEqualTo(before);
            query(client, "COMMIT");
            assertThat(query(client, startTime)).isNotEqualTo(before);
            assertThat(restart.get()).isEqualTo(200);
        }
    }

    private void awaitStandbyPort(TestNode node, String state) {
        poolers.until(
                "a standby port that is " + state,
                () -> node.json("/patroni").at("/pooler/standby/state").asText().equals(state));
    }

    @Test
    @Order(LAST + 1)
    void keepsRunningWithARefusedParameter() throws Exception {
        TestNode standby = standby();
        int port = readPorts.get(standby);
        configure(standby, "parameters: {no_such_setting: 1}");
        standby.send("POST", "/reload", "");
        poolers.until(
                "the standby port, and a refused parameter",
                () -> {
                    JsonNode status = standby.json("/patroni").path("pooler");
                    return status.at("/standby/state").asText().equals("running")
                            && status.path("problems").toString().contains("no_such_setting");
                });
        try (Connection client = TestPoolers.connect(port, "app", "app", "")) {
            assertThat(query(client, "SELECT pg_is_in_recovery()")).isEqualTo("t");
        }
    }

    @Test
    @Order(LATER)
    void restartsAfterACrash() throws Exception {
        TestNode node = standby();
        int logged = node.logText().length();
        long crashed = poolers.pid(node);
        TestNode.signal("KILL", crashed);
        poolers.until("a new pooler", () -> poolers.pid(node) != crashed);
        try (Connection client = poolers.connect(node)) {
            // a hold that arrives late ends at once, because the primary serves
            node.send("POST", "/pooler", "{\"action\": \"hold\"}");
            assertThat(query(client, "SELECT pg_is_in_recovery()")).isEqualTo("f");
        }
        assertThat(node.logText().substring(logged)).doesNotContain("no server was ready");
    }

    private void adoptsTheHoldOfAProcedure(TestNode killed) throws Exception {
        long pooler = poolers.pid(killed);
        Files.writeString(
                RuntimeDirectory.of(killed.dir, killed.data()).resolve("pooler/holds"),
                "procedure-test " + Long.MAX_VALUE / 2);
        killed.start();
        poolers.await(killed, "state", "held");
        assertThat(poolers.pid(killed)).isEqualTo(pooler);
    }

    @Test
    @Order(LAST + 2)
    void resumesWithoutItsAgentAndIsAdoptedByTheNext() throws Exception {
        allowSlowAgentStarts();
        TestNode standby = standby();
        readPorts.put(standby, FreePort.next());
        configure(standby, "hold_timeout: 3");
        standby.send("POST", "/reload", "");
        awaitAdmitted(readPorts.get(standby), "app", "app", "");
        TestNode leader = leader();
        try (Connection client = poolers.connect(standby)) {
            leader.freezeAgent();
            long began = System.nanoTime();
            assertThat(
                            standby.send("POST", "/pooler", "{\"action\": \"hold\"}")
                                    .orElseThrow()
                                    .body())
                    .contains("\"open_transactions\": 0");
            standby.killAgent();
            leader.thawAgent();
            assertThat(query(client, "SELECT 1")).isEqualTo("1");
            Duration held = Duration.ofNanos(System.nanoTime() - began);
            assertThat(held).isGreaterThan(Duration.ofSeconds(3));
            TimeLimit.assertWithin("the hold", held, Duration.ofSeconds(5));
        }
        adoptsTheHoldOfAProcedure(standby);
    }
}
