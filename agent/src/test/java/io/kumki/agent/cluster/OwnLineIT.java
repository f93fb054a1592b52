package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.LineRecord;
import io.kumki.dcs.etcd.EtcdProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * A second server writes a timeline into the cluster's archive: by accident, or as the survivor of
 * a lost site.
 */
class OwnLineIT {

    private static final Duration LIMIT = Duration.ofSeconds(120);

    /** In failsafe mode, an old leader would ask the survivor before it needs the archive. */
    private final TestCluster cluster =
            TestCluster.prepare(2, new TestCluster.Settings(20, 2, 5, "failsafe_mode: false", ""));

    private final TestNode first = cluster.nodes.getFirst();
    private final TestNode second = cluster.nodes.getLast();

    @AfterEach
    void end() {
        cluster.close();
    }

    @Test
    void doctorWarnsUntilTheRecordLetsARecoveryIgnoreTheOtherTimeline() throws Exception {
        startAndStopTheStandby();
        forkTheArchive();
        InProcessCtl ctl = new InProcessCtl(first);

        await(
                "the warning",
                () ->
                        ctl.prints("doctor")
                                .contains(
                                        "so a recovery may not follow the cluster's own: timeline 2 left timeline 1"));
        assertThat(ctl.exits(1, "backup check")).contains("a timeline that isn't this cluster's");

        ctl.exits(0, "backup run");
        TestRepository.archive(first, "INSERT INTO public.orders VALUES (3)");
        await("the note", () -> ctl.prints("doctor").contains("which a recovery ignores"));
        ctl.exits(0, "backup verify");
        first.stop();
        TestNode recovered = recovery("recovered", "mode: recovery");
        assertThat(rowsAfterStart(recovered)).isEqualTo("1,2,3");
    }

    @Test
    void anOlderRepositoryNeedsTheOperatorsChoiceOnlyOnce() throws Exception {
        startAndStopTheStandby();
        forkTheArchive();
        first.stop();
        Files.delete(record());

        TestNode asking = recovery("asking", "mode: recovery");
        asking.start();
        await("the refusal", () -> !asking.agentLives());
        assertThat(asking.logText())
                .contains(
                        "competing timelines",
                        "timeline 1 has WAL until",
                        "timeline 2 left timeline 1",
                        "--timeline");
        TestNode chosen = recovery("chosen", "mode: recovery, timeline: 1");
        assertThat(rowsAfterStart(chosen)).isEqualTo("1,2");
        TestRepository.awaitBackups(chosen, 2);
        TestRepository.archive(chosen, "INSERT INTO public.orders VALUES (3)");
        chosen.stop();

        assertThat(rowsAfterStart(recovery("again", "mode: recovery, timeline: 1")))
                .isEqualTo("1,2,3");
    }

    @Test
    void anOldLeaderThatFindsTheSurvivorsMarkDoesNotLead() throws Exception {
        startAndStopTheStandby();
        first.stop();
        try (EtcdProcess ownEtcd = EtcdProcess.single()) {
            surviveWith(ownEtcd);
            theOldLeaderReturns();
            second.stop();
        }
    }

    /** Without the archive, its promotion takes the survivor's number. */
    @Test
    void anOldLeaderStopsWhenItsShareReturns() throws Exception {
        startAndStopTheStandby();
        first.killAll();
        try (EtcdProcess ownEtcd = EtcdProcess.single()) {
            surviveWith(ownEtcd);
            Path config = first.dir.resolve("pgbackrest.conf");
            String mounted = Files.readString(config);
            Files.writeString(config, mounted.replace("/repo\n", "/unmounted\n"));
            cluster.expireLeaseOf(first);
            first.start();
            await(
                    "the second primary",
                    () -> first.leads() && first.json("/patroni").path("timeline").asInt() == 2);
            first.stop();
            Files.writeString(config, mounted);

            first.start(); // a new agent reads the archive at once

            await("its refusal", () -> first.logText().contains("rule=election.foreign-timeline"));
            assertThat(first.leads()).isFalse();
            second.stop();
        }
    }

    private void surviveWith(EtcdProcess etcd) throws Exception {
        Path request = Files.createFile(second.data().resolve(LineRecord.SURVIVOR_REQUEST));
        second.set("etcd3.hosts", etcd.endpoint(0).getAuthority());
        second.start();
        await("the survivor's standby", () -> second.status("/health") == 200);
        new InProcessCtl(second).prints("failover it --force --candidate " + second.name);
        await("the mark", () -> Files.notExists(request));
        assertThat(record()).content().contains("timeline=2", "survivor=2");
    }

    private void theOldLeaderReturns() {
        int starts = first.logText().split("ready to accept connections", -1).length;

        first.start();

        await(
                "the old leader's refusal",
                () -> first.logText().contains("rule=election.foreign-timeline"));
        assertThat(first.logText().split("ready to accept connections", -1)).hasSize(starts);
        assertThat(new InProcessCtl(first).prints("doctor"))
                .contains("kumkictl survive has continued the cluster");
        assertThat(second.leads()).isTrue();
    }

    private void startAndStopTheStandby() throws Exception {
        for (TestNode node : cluster.nodes) {
            node.writeConfig(TestRepository.withBackups(cluster.yaml(node), node));
        }
        first.start();
        cluster.awaitLeader(LIMIT);
        second.start();
        TestRepository.awaitBackups(first, 1);
        first.execute("CREATE TABLE public.orders AS SELECT 1 AS n");
        cluster.awaitHealthy();
        second.awaitReplayOf(first);
        second.stop();
    }

    /** The stopped standby is promoted by hand, and the cluster continues afterwards. */
    private void forkTheArchive() throws Exception {
        second.pgCtl("start", "-w", "-l", second.dir.resolve("stray.log").toString());
        second.pgCtl("promote", "-w");
        TestRepository.archive(second, "INSERT INTO public.orders VALUES (0)");
        second.pgCtl("stop", "-w");
        TestRepository.archive(first, "INSERT INTO public.orders VALUES (2)");
    }

    private TestNode recovery(String name, String keys) throws IOException {
        TestNode node = cluster.addNode(name);
        node.writeConfig(TestRepository.withBackups(cluster.yaml(node), node));
        node.set("scope", name);
        node.set("backup.stanza", "it");
        node.edit(file -> file.setAll("bootstrap", "{from_backup: {" + keys + "}}"));
        return node;
    }

    private String rowsAfterStart(TestNode node) throws Exception {
        node.start();
        await("the recovery", node::leads);
        return node.query("SELECT string_agg(n::text, ',' ORDER BY n) FROM public.orders");
    }

    private Path record() throws IOException {
        try (Stream<Path> files = Files.walk(cluster.home().resolve("repo/archive/it"), 2)) {
            return files.filter(file -> file.endsWith(LineRecord.FILE)).findFirst().orElseThrow();
        }
    }

    private void await(String what, Await.Condition condition) {
        Await.until(what, LIMIT, condition, cluster::describe);
    }
}
