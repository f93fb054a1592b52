package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** What members take from an archive, and what in it must not harm them. */
class ArchiveIT {

    private static final Duration LIMIT = Duration.ofSeconds(40);

    @Test
    void feedsWhoMayNotStreamAndAHistoryFileOfNobodyStopsNoOne() throws Exception {
        try (TestCluster cluster =
                TestCluster.prepare(2, new TestCluster.Settings(20, 1, 3, "", ""))) {
            Path archive = Files.createDirectory(cluster.home().resolve("archive"));
            for (TestNode node : cluster.nodes) {
                node.writeConfig(archiving(cluster.yaml(node), archive));
                node.start();
            }
            cluster.awaitHealthy();
            TestNode leader = cluster.leader();
            TestNode standby = cluster.others(leader).getFirst();
            leader.execute("CREATE TABLE rows (id int)");
            feedsWhoMayNotStream(cluster, leader, standby, archive);
            // of a member that was promoted and lost, or of an earlier life of the cluster
            Files.writeString(
                    archive.resolve("00000002.history"),
                    "1\t0/1500000\tno recovery target specified\n");
            startsInSpiteOfIt(cluster, leader, standby);
            isPromotedAroundIt(cluster, leader, standby);
            goesRoundInTheHistory(cluster, standby);
            archivesPastARefusedLeftover(cluster, standby, archive);
            readsOnlyArchive(cluster, leader, archive);
            TestRestore.promoted(cluster, standby, archive, () -> {});
            isNotLedByIt(cluster, standby, leader, archive);
        }
    }

    /** The last member has no restore_command, and streams from one that reads the archive. */
    @Test
    void aTestRestoreThatArrivesThroughACascadeNeverLeads() throws Exception {
        try (TestCluster cluster =
                TestCluster.prepare(3, new TestCluster.Settings(20, 1, 3, "", ""))) {
            Path archive = Files.createDirectory(cluster.home().resolve("archive"));
            TestNode real = cluster.nodes.get(0);
            TestNode reader = cluster.nodes.get(1);
            TestNode last = cluster.nodes.get(2);
            real.writeConfig(archiving(cluster.yaml(real), archive));
            last.set("postgresql.recovery_conf", "{restore_command: ''}");
            last.set("tags", "{replicatefrom: n2}");
            real.start();
            cluster.awaitLeader(TestCluster.HEALTHY);
            reader.start();
            last.start();
            cluster.awaitHealthy();
            assertThat(last.query("SHOW restore_command")).isEmpty();
            real.execute("CREATE TABLE rows AS SELECT 1 AS id");
            readsOnlyArchive(cluster, reader, archive);

            TestRestore.promoted(
                    cluster,
                    real,
                    archive,
                    () -> {
                        // no member may be elected before the copy's WAL has arrived
                        new InProcessCtl(last).exits(0, "pause --wait");
                        cluster.killAndExpire(real);
                    });
            Await.until(
                    "the WAL of the restored copy on " + last.name,
                    LIMIT,
                    () -> last.query(TestRestore.FOUND).equals("t"),
                    cluster::describe);
            new InProcessCtl(last).exits(0, "resume");
            cluster.awaitDecision(last, "election.foreign-timeline");

            real.start();
            assertThat(cluster.awaitLeader(LIMIT)).isSameAs(real);
            real.execute("INSERT INTO rows VALUES (2)");
            awaitRows(cluster, last, "2");
            assertThat(last.query(TestRestore.FOUND)).isEqualTo("f");
            cluster.awaitDecision(reader, "follower.reads-foreign-timeline");
            tag(cluster, reader, archive, "");
            awaitRows(cluster, reader, "2");
        }
    }

    /**
     * A member that gets its WAL from the archive alone sees the newest timeline there. Call this
     * before the backup: a member that streamed past the backup's end can't follow the copy.
     */
    private static void readsOnlyArchive(TestCluster cluster, TestNode standby, Path archive)
            throws Exception {
        tag(cluster, standby, archive, "nostream: true");
        Await.until(
                "the end of the stream",
                LIMIT,
                () -> standby.query("SELECT count(*) FROM pg_stat_wal_receiver").equals("0"),
                cluster::describe);
    }

    /** The member with the copy's log isn't promoted, and the real primary keeps its data. */
    private static void isNotLedByIt(
            TestCluster cluster, TestNode real, TestNode polluted, Path archive) throws Exception {
        Await.until(
                "the log of the restored copy on " + polluted.name,
                LIMIT,
                () -> polluted.query(TestRestore.FOUND).equals("t"),
                cluster::describe);
        real.execute("INSERT INTO rows VALUES (3)");
        real.stop();
        Await.until(
                "an election without a candidate",
                LIMIT,
                () -> polluted.logText().contains("rule=election.foreign-timeline"),
                cluster::describe);
        real.start();
        assertThat(cluster.awaitLeader(LIMIT)).isSameAs(real);
        tag(cluster, polluted, archive, "");
        awaitRows(cluster, polluted, "4");
        cluster.awaitHealthy();
        assertThat(real.query("SELECT count(*) FROM rows")).isEqualTo("4");
        assertThat(polluted.query(TestRestore.FOUND)).isEqualTo("f");
    }

    /** Tagged {@code nostream}: it receives nothing, and gets everything. */
    private static void feedsWhoMayNotStream(
            TestCluster cluster, TestNode leader, TestNode standby, Path archive) throws Exception {
        tag(cluster, standby, archive, "nostream: true");
        Await.until(
                "the end of the stream",
                LIMIT,
                () -> standby.query("SELECT count(*) FROM pg_stat_wal_receiver").equals("0"),
                cluster::describe);
        leader.execute("INSERT INTO rows VALUES (0)");
        leader.execute("SELECT pg_switch_wal()");
        awaitRows(cluster, standby, "1");
        assertThat(standby.query("SELECT count(*) FROM pg_stat_wal_receiver")).isEqualTo("0");
        tag(cluster, standby, archive, "");
        cluster.awaitHealthy();
    }

    private static void tag(TestCluster cluster, TestNode node, Path archive, String tag)
            throws Exception {
        node.writeConfig(archiving(cluster.yaml(node), archive) + "\ntags: {" + tag + "}\n");
        TestNode.signal("HUP", node.agentPid());
    }

    /** Its log went beyond where that timeline began, so PostgreSQL refuses to look for it. */
    private static void startsInSpiteOfIt(TestCluster cluster, TestNode leader, TestNode standby)
            throws Exception {
        standby.killAll();
        leader.execute("INSERT INTO rows VALUES (1)");
        standby.start();
        Await.until(
                "a start on the leader's timeline",
                LIMIT,
                () -> standby.logText().contains("the archive has a later timeline"),
                cluster::describe);
        cluster.awaitHealthy();
        assertThat(standby.logText())
                .doesNotContain("requested timeline 2 is not a child of this server's history")
                .doesNotContain("rule=rejoin.clones");
        awaitRows(cluster, standby, "2");
    }

    private static void isPromotedAroundIt(TestCluster cluster, TestNode leader, TestNode standby)
            throws Exception {
        HttpResponse<String> answer =
                leader.send(
                                "POST",
                                "/switchover",
                                "{\"leader\":\"%s\",\"candidate\":\"%s\"}"
                                        .formatted(leader.name, standby.name))
                        .orElseThrow();
        assertThat(answer.body())
                .isEqualTo("Successfully switched over to \"" + standby.name + "\"");
        cluster.awaitHealthy();
        standby.execute("INSERT INTO rows VALUES (2)");
        awaitRows(cluster, leader, "3");
        assertThat(standby.json("/patroni").path("timeline").asInt()).isEqualTo(3);
        assertThat(leader.logText()).doesNotContain("rule=rejoin.clones");
        // the archive may have another copy of it by the time that this member leads again
        Path wal = leader.data().resolve("pg_wal");
        String end = Files.readString(wal.resolve("00000003.history")).split("\t", -1)[1];
        String last =
                "00000001" + standby.query("SELECT pg_walfile_name('" + end + "')").substring(8);
        Await.until(
                "the end of timeline 1 to be withdrawn",
                LIMIT,
                () -> leader.logText().contains("repeats its WAL (segment=" + last),
                cluster::describe);
        assertThat(wal.resolve("archive_status/" + last + ".ready")).doesNotExist();
    }

    /** Of timeline 1, and another member has archived a different copy. */
    private static void archivesPastARefusedLeftover(
            TestCluster cluster, TestNode leader, Path archive) throws Exception {
        String leftover = "00000001000000FF00000000";
        Path wal = leader.data().resolve("pg_wal");
        Files.writeString(archive.resolve(leftover), "of another member");
        Files.write(wal.resolve(leftover), new byte[16 << 20]);
        Files.createFile(wal.resolve("archive_status/" + leftover + ".ready"));

        // a new agent would look too
        assertThat(leader.send("POST", "/restart", "{}").orElseThrow().statusCode()).isEqualTo(200);

        Await.until(
                "the leftover to be withdrawn",
                LIMIT,
                () -> leader.logText().contains("repeats its WAL (segment=" + leftover),
                cluster::describe);
        leader.execute("SELECT txid_current()");
        String next = leader.query("SELECT pg_walfile_name(pg_switch_wal())");
        Await.until(
                next + " in the archive",
                LIMIT,
                () -> Files.exists(archive.resolve(next)),
                cluster::describe);
        assertThat(archive.resolve(leftover)).hasContent("of another member");
    }

    private static void awaitRows(TestCluster cluster, TestNode node, String count) {
        Await.until(
                count + " rows on " + node.name,
                LIMIT,
                () -> node.query("SELECT count(*) FROM rows").equals(count),
                cluster::describe);
    }

    /** The key "history" tells of both numbers, and isn't written anew each turn. */
    private static void goesRoundInTheHistory(TestCluster cluster, TestNode leader) {
        Await.until(
                "both numbers in the history",
                LIMIT,
                () ->
                        leader.json("/history").size() == 2
                                && leader.json("/history").get(1).get(0).asInt() == 2,
                () -> leader.json("/history") + cluster.describe());
        assertThat(leader.json("/history").get(1).get(1))
                .as("both ended where the new one began")
                .isEqualTo(leader.json("/history").get(0).get(1));
        String written = revision(cluster);
        long until = System.nanoTime() + 3_000_000_000L;
        Await.until(
                "three turns",
                LIMIT,
                () -> {
                    assertThat(revision(cluster)).isEqualTo(written);
                    return System.nanoTime() > until;
                },
                cluster::describe);
    }

    private static String revision(TestCluster cluster) {
        return cluster.etcd
                .ctl("get", "-w", "fields", "/service/it/history")
                .lines()
                .filter(line -> line.contains("ModRevision"))
                .findFirst()
                .orElseThrow();
    }

    private static String archiving(String yaml, Path archive) {
        return new YamlFile(yaml)
                .set(TestCluster.DCS_PARAMETERS + ".archive_mode", "'on'")
                .set(
                        TestCluster.DCS_PARAMETERS + ".archive_command",
                        "'test ! -f %1$s/%%f && cp %%p %1$s/%%f'".formatted(archive))
                .set(
                        "bootstrap.dcs.postgresql.recovery_conf",
                        "{restore_command: 'cp " + archive + "/%f %p'}")
                .text();
    }
}
