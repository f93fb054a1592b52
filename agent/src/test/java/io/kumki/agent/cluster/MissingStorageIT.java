package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** An empty mount point is neither a new repository nor a new disk. */
class MissingStorageIT {

    private static final Duration LIMIT = Duration.ofSeconds(120);

    private final TestCluster cluster = TestCluster.prepare(2, TestCluster.Settings.USUAL);
    private final TestNode leader = cluster.nodes.getFirst();
    private final InProcessCtl ctl = new InProcessCtl(leader);

    @AfterEach
    void end() {
        cluster.close();
    }

    @Test
    void theWalWaitsForAVanishedRepositoryUntilTheOperatorAcceptsANewOne() throws Exception {
        leader.writeConfig(TestRepository.withBackups(cluster.yaml(leader), leader));
        leader.start();
        TestRepository.awaitBackups(leader, 1);
        leader.stop();
        Path repository = cluster.home().resolve("repo");
        Files.move(repository, cluster.home().resolve("share"));
        Files.createDirectory(repository);

        leader.start();

        await("the leader", leader::leads);
        await(
                "the finding",
                () ->
                        ctl.prints("doctor")
                                .contains(
                                        "backups have vanished from their repository, so its WAL piles up"));
        leader.execute("CREATE TABLE public.orders AS SELECT 1 AS n");
        String segment = leader.query("SELECT pg_walfile_name(pg_switch_wal())");
        assertThat(ctl.exits(1, "backup run")).contains("--new-repository");
        assertThat(repository).isEmptyDirectory();
        assertThat(leader.data().resolve("pg_wal/archive_status/" + segment + ".ready")).exists();

        assertThat(ctl.exits(0, "backup run --new-repository")).contains("The full backup");
        TestRepository.awaitSegment(leader, segment);
    }

    /**
     * A test can't mount, so it changes the note to name a directory of its own as the mount point.
     */
    @Test
    void aMemberMakesNoCopyWithoutItsVolumeUntilTheOperatorAsks() throws Exception {
        TestNode standby = cluster.nodes.getLast();
        String key = "/service/it/storage/volumes/" + standby.name;
        leader.start();
        cluster.awaitLeader(LIMIT);
        cluster.etcd.ctl("put", key, "of another machine");
        standby.start();
        await("the note", () -> cluster.etcd.ctl("get", "--print-value-only", key).contains(" /"));
        String machine = cluster.etcd.ctl("get", "--print-value-only", key).split(" ", -1)[0];
        standby.stop();
        cluster.etcd.ctl("put", key, machine + " " + standby.dir.toRealPath());
        Files.move(standby.data(), standby.dir.resolve("unmounted"));

        standby.start();

        await(
                "the finding",
                () ->
                        ctl.prints("doctor")
                                .contains(
                                        "its data was on a volume at " + standby.dir.toRealPath()));
        assertThat(standby.data().resolve("PG_VERSION")).doesNotExist();
        ctl.exits(0, "reinit it --force " + standby.name);
        cluster.awaitHealthy();
        await("the end of the finding", () -> !ctl.prints("doctor").contains("isn't mounted"));
    }

    private void await(String what, Await.Condition condition) {
        Await.until(what, LIMIT, condition, cluster::describe);
    }
}
