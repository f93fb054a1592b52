package io.kumki.agent.features.citus;

import io.kumki.agent.postgres.ServerFixture;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.dcs.cluster.Tags;
import io.kumki.restapi.CitusEvent;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Real servers with a stand-in for the extension: coordinator c, and a and b of worker group 1. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class StandInCluster {
    static final Duration LONG = Duration.ofMinutes(2);

    ServerFixture c;
    ServerFixture a;
    ServerFixture b;
    CitusDatabase database;
    Registrar registrar;

    @BeforeAll
    void startServers(@TempDir Path directory) throws IOException {
        c = StandIn.server(directory, "c");
        a = StandIn.server(directory, "a");
        b = StandIn.server(directory, "b");

        database = new CitusDatabase("postgres", () -> c.config);
        registrar = new Registrar(database, () -> false);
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
                "TRUNCATE pg_dist_node, pg_dist_placement, pg_dist_authinfo, pg_dist_cleanup, pg_dist_background_task, public.calls RESTART IDENTITY");
        StandIn.storeSuperuser(c);
        for (ServerFixture worker : List.of(a, b)) {
            worker.sql(
                    "UPDATE pg_dist_local_group SET groupid = 1",
                    "DELETE FROM pg_dist_placement",
                    "UPDATE pg_extension SET extname = 'citus', extversion = '12.1-1'");
        }
    }

    void givenRegistered() {
        registrar.reconcile(cluster("primary", a, b));
        c.sql("DELETE FROM public.calls");
        List.of(c, a, b)
                .forEach(server -> server.sql("INSERT INTO pg_dist_placement VALUES (1, 1)"));
    }

    boolean queriesWait() {
        return !c.query("SELECT count(*) FROM pg_locks WHERE relation = 'public.shards'::regclass")
                .equals("0");
    }

    String calls() {
        String calls =
                c.query(
                        "SELECT coalesce(string_agg(text, ', ' ORDER BY position), '') FROM public.calls");
        for (ServerFixture server : List.of(c, a, b)) {
            calls = calls.replaceAll("127.0.0.1(-demoted)?:" + server.port, server.name + "$1");
        }
        return calls;
    }

    static CitusEvent event(CitusEvent.Type type, ServerFixture sender, Duration timeout) {
        return new CitusEvent(type, 1, new MemberName(sender.name), timeout, Duration.ofSeconds(1));
    }

    SortedMap<Integer, ClusterView> cluster(String leaderRole, ServerFixture... workers) {
        return new TreeMap<>(Map.of(0, group("primary", c), 1, group(leaderRole, workers)));
    }

    /** The first server leads. */
    static ClusterView group(String leaderRole, ServerFixture... servers) {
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
                                    ServerState.RUNNING,
                                    new ServerRole(members.isEmpty() ? leaderRole : "replica"),
                                    ""),
                            Member.WalProgress.UNKNOWN,
                            Tags.NONE,
                            1));
        }
        return ClusterView.EMPTY
                .withMembers(members)
                .withLeadership(new Leadership.Held(new MemberName(servers[0].name), 1, 1, 1));
    }

    static void requireStandby(ServerFixture server, String name) {
        server.sql(
                "ALTER SYSTEM SET synchronous_standby_names = '" + name + "'",
                "SELECT pg_reload_conf()");
        server.observeUntil(_ -> server.query("SHOW synchronous_standby_names").equals(name));
    }
}
