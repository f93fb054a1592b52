package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * A major upgrade under pgbench, with backups and a logical slot. It continues to version 18, and
 * undoes that.
 */
class UpgradeIT {

    @Test
    void noClientNotices() throws Exception {
        try (UpgradeCluster it = new UpgradeCluster()) {
            // PostgreSQL 18 would turn checksums on by default
            it.start((yaml, node) ->
                    new YamlFile(TestRepository.withBackups(LivedIn.withParameters(yaml), node))
                            .set("postgresql.use_unix_socket", true)
                            .removeItem("bootstrap.initdb", "data-checksums")
                            .set(TestCluster.DCS_PARAMETERS + ".wal_log_hints", "'on'")
                            .text());
            it.addSlot();
            it.awaitBackupOf(15);
            try (Connection client = it.poolers.connect(it.leader)) {
                TestPoolers.query(client, "INSERT INTO pooled VALUES (-1)");
            }
            assertThat(it.upgrade(1, "--to=29", "--check"))
                    .contains("PostgreSQL 29 isn't installed");
            assertThat(it.upgrade(1, "--to=17", "--check"))
                    .contains("the logical slot feed has changes");
            it.startConsumer();
            long rows = underLoad(it, 17, 1);
            LivedIn lived = readyForAnUpgrade(it);
            long laterRows = continuesToVersion18(it, rows);
            lived.assertUnchangedAfter("a major upgrade", it.leader);
            undoes(it, rows, laterRows);
            // the reserve was copied before that setting was made, and may lack subscribed rows
            lived.assertAfter(
                    "its undo",
                    it.reserve,
                    Stream.concat(
                                    LivedIn.ONLY_ON_THE_PRIMARY.stream(),
                                    Stream.of("setting of the server", LivedIn.SUBSCRIPTION))
                            .toList());
        }
    }

    private static LivedIn readyForAnUpgrade(UpgradeCluster it) throws Exception {
        LivedIn lived = new LivedIn(it.leader);
        assertThat(it.upgrade(1, "--to=18", "--check")).contains("'payment' is prepared");
        lived.commitPrepared(it.leader);
        lived.consume(it.leader);
        return lived;
    }

    /** From version 17 on, pg_upgrade carries the logical slot. Returns the number of rows. */
    private static long continuesToVersion18(UpgradeCluster it, long before) throws Exception {
        long rows;
        try (Pgbench load = it.poolers.pgbench(6)) {
            assertThat(upgradeWhileClientsLogIn(it, 18)).doesNotContain("failed");
            rows = before + load.finish().assertNoClientNoticed().transactions();
        }
        it.standby.awaitReplayOf(it.leader);
        assertThat(UpgradeCluster.pooledRows(it.standby)).isEqualTo(rows);
        it.awaitConsumed(rows);
        it.awaitBackupOf(18);
        return rows;
    }

    /** The reserve has the rows that the clients had written when the primary stopped. */
    private static void undoes(UpgradeCluster it, long leastRows, long mostRows) throws Exception {
        it.leader.execute("DELETE FROM orders");
        assertThat(it.upgrade(0, "--undo"))
                .contains("You lose every commit", LivedIn.UNLOGGED_WARNING, LivedIn.SLOT_WARNING);
        it.cluster.awaitHealthy();
        long rows = UpgradeCluster.pooledRows(it.reserve);
        assertThat(rows).isBetween(leastRows, mostRows);
        it.awaitAllOn(17, rows);
        it.awaitBackupOf(17);
        assertThat(it.reserve.leads()).isTrue();
        assertThat(it.reserve.query("SELECT count(*) FROM fleeting"))
                .as("an unlogged table on a member that was upgraded as a standby")
                .isEqualTo("0");
        assertThat(it.ctl.exits(0, "why"))
                .contains("undo of the upgrade; all commits since the upgrade were lost");
    }

    private static String upgradeWhileClientsLogIn(UpgradeCluster it, int major) throws Exception {
        FutureTask<String> upgrade =
                new FutureTask<>(() -> it.upgrade(0, "--to=" + major, "--reserve=n3"));
        Thread.ofPlatform().start(upgrade);
        List<String> refusals = new ArrayList<>();
        Await.until(
                "the upgrade's end",
                Duration.ofMinutes(10),
                () -> {
                    try {
                        TestPoolers.connect(
                                        it.poolers.port(it.leader),
                                        "app",
                                        "app",
                                        "&loginTimeout=300&socketTimeout=300&connectTimeout=300")
                                .close();
                    } catch (SQLException e) {
                        refusals.add(e.toString());
                    }
                    return upgrade.isDone();
                },
                refusals::toString);
        String output = upgrade.get();
        assertThat(refusals).isEmpty();
        return output;
    }

    private static long underLoad(UpgradeCluster it, int major, long before) throws Exception {
        long rows;
        try (Pgbench load = it.poolers.pgbench(6)) {
            String output = upgradeWhileClientsLogIn(it, major);
            System.out.println(output);
            assertThat(output).contains("s without writes").doesNotContain("failed");
            assertThat(it.ctl.exits(0, "list")).contains("n3 stays stopped");
            assertThat(it.reserve.postmaster()).isEmpty();
            assertThat(it.ctl.exits(1, "doctor --skip leader,standbys,sync,archiver,disk,etcd"))
                    .contains("the reserve n3 can't take over", "The upgrade's reserve needs it")
                    .doesNotContain("n3 isn't running");
            assertThat(it.ctl.exits(1, "wait --member n3 --timeout 0"))
                    .contains("n3 is the upgrade's reserve");
            rows = before + load.finish().assertNoClientNoticed().transactions();
        }
        it.poolers.reboot(it.reserve);
        try (Connection client = it.poolers.connect(it.reserve)) {
            assertThat(TestPoolers.query(client, "SHOW port")).isEqualTo("" + it.leader.pgPort);
        }
        try (Pgbench load = it.poolers.pgbench(6)) {
            it.confirm();
            rows += load.finish().assertNoClientNoticed().transactions();
        }
        it.cluster.nodes.forEach(it::awaitSlot);
        it.awaitAllOn(major, rows);
        it.assertStandbysPassAmcheck(major);
        it.awaitConsumed(rows);
        it.awaitBackupOf(major);
        it.await(
                "a synchronous standby",
                () -> it.cluster.states().containsValue("sync_standby streaming"));
        assertThat(it.leader.query("SELECT count(*) FROM pg_stats WHERE tablename = 'orders'"))
                .isEqualTo("2");
        assertThat(
                        it.leader.query(
                                "SELECT count(*) FROM pg_available_extensions WHERE installed_version <> default_version"))
                .isEqualTo("0");
        for (TestNode node : it.cluster.others(it.leader)) {
            assertThat(node.logText()).containsOnlyOnce("bootstrap from leader finished");
        }
        return rows;
    }
}
