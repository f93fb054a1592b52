package io.kumki.agent.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.dcs.FreePort;
import io.kumki.dcs.etcd.EtcdProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;

/** A synchronous cluster with backups and poolers, and what its verdict and doctor say. */
final class WatchedCluster {

    private static final Duration LIMIT = Duration.ofSeconds(90);

    final TestCluster cluster;
    final TestNode first;
    final InProcessCtl kumkictl;

    /** A promotion waits while this file exists. */
    final Path hold;

    WatchedCluster(int members, EtcdProcess etcd) {
        cluster =
                TestCluster.prepare(
                        members,
                        new TestCluster.Settings(20, 1, 5, "synchronous_mode: true", ""),
                        etcd);
        first = cluster.nodes.getFirst();
        kumkictl = new InProcessCtl(first);
        hold = cluster.home().resolve("hold");
    }

    void start() throws IOException {
        for (TestNode node : cluster.nodes) {
            configure(node);
            node.start();
            cluster.awaitLeader(LIMIT);
        }
        cluster.awaitHealthy();
        awaitNoProblem();
    }

    private void configure(TestNode node) throws IOException {
        Path config =
                Files.writeString(
                        node.dir.resolve("pgbackrest.conf"),
                        """
                        [global]
                        repo1-path=%1$s/repo
                        repo1-bundle=y
                        log-path=%2$s
                        lock-path=%2$s/lock
                        spool-path=%2$s/spool
                        compress-type=lz4
                        job-retry=0
                        """
                                .formatted(cluster.home(), node.dir));
        node.edit(file ->
                file.remove("postgresql.parameters.fsync")
                        .set("postgresql.parameters.checkpoint_completion_target", 0)
                        .set("postgresql.parameters.unix_socket_directories", cluster.home())
                        .set(
                                "postgresql.pre_promote",
                                "sh -c 'while [ -e " + hold + " ]; do sleep 0.1; done'")
                        .addFirst("postgresql.pg_hba", "local all all scram-sha-256")
                        .addFirst("postgresql.pg_hba", "local all postgres trust")
                        .set("restapi.authentication", "{username: admin, password: s3cret}")
                        .set("backup", "{enabled: true, stanza: it, config: " + config + "}")
                        .set(
                                "pgbouncer",
                                "{enabled: true, pool_mode: transaction, listen: '127.0.0.1:"
                                        + FreePort.next()
                                        + "'}"));
    }

    void archiveSomething() throws SQLException {
        first.execute("CREATE TABLE public.t AS SELECT 1; DROP TABLE public.t");
        first.query("SELECT pg_switch_wal()");
    }

    static void alter(TestNode node, String change) throws SQLException {
        node.execute("ALTER SYSTEM " + change);
        node.query("SELECT pg_reload_conf()");
    }

    static void reload(TestNode node, YamlFile file) {
        reload(node, file.text());
    }

    static void reload(TestNode node, String yaml) {
        node.writeConfig(yaml);
        TestNode.signal("HUP", node.agentPid());
    }

    static String metrics(TestNode node) {
        return node.send("GET", "/metrics", "").orElseThrow().body();
    }

    JsonNode verdict() {
        return first.json("/verdict");
    }

    /** Without notes, and without what depends on the test's machine or its only etcd server. */
    private List<String> problems(JsonNode verdict) {
        return verdict.required("findings")
                .valueStream()
                .filter(one -> !one.path("severity").asText().equals("note"))
                .map(one -> one.path("check").asText())
                .filter(check ->
                        !check.equals("disk")
                                && (cluster.nodes.size() > 2 || !check.equals("etcd")))
                .toList();
    }

    void awaitFinding(String check, String problem) {
        await(check, verdict -> problems(verdict).contains(check));
        Await.until(
                problem,
                LIMIT,
                () ->
                        doctor().lines()
                                .anyMatch(line ->
                                        line.contains(" " + check + ": ")
                                                && line.contains(problem)),
                this::doctor);
    }

    String doctor() {
        return kumkictl.prints("doctor");
    }

    void awaitNoProblem() {
        doctor(); // repeats the self-tests that have failed
        await("no problem", verdict -> problems(verdict).isEmpty());
    }

    void await(String what, Predicate<JsonNode> condition) {
        Await.until(
                what,
                LIMIT,
                () -> condition.test(verdict()),
                () -> verdict().path("findings") + "\n" + doctor() + cluster.describe());
    }

    /** Asks doctor first, because that repeats the self-tests. The verdict must then agree. */
    void awaitEvidence(String problem, String question, String answer) {
        Await.until(problem, LIMIT, () -> doctor().contains(problem), this::doctor);
        await(
                "a finding for " + question + ": " + answer,
                verdict ->
                        verdict.path("findings")
                                .valueStream()
                                .filter(one ->
                                        !List.of("disk", "etcd")
                                                .contains(one.path("check").asText()))
                                .anyMatch(one ->
                                        one.at("/effects/" + question).asText().equals(answer)));
    }
}
