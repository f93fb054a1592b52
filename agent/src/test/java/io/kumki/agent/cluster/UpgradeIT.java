package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/**
 * A major upgrade under pgbench, with backups and a logical slot. It continues to version 18, and
 * undoes that.
 */
class UpgradeIT {

    @Test
    void noClientNotices() throws Exception {
        try (UpgradeCluster it = new UpgradeCluster()) {
            it.start((yaml, node) ->
                    TestRepository.withBackups(yaml, node)
                            .replace("  pg_hba:", "  use_unix_socket: true\n  pg_hba:"));
            it.addSlot();
            it.awaitBackupOf(15);
            it.startConsumer();
            assertThat(it.upgrade(1, "--to=29", "--check"))
                    .contains("PostgreSQL 29 isn't installed");
            long rows = underLoad(it, 17, 0);

            it.upgrade(0, "--to=18", "--reserve=n3");
            it.awaitBackupOf(18);
            it.leader.execute("DELETE FROM orders");
            assertThat(it.upgrade(0, "--undo")).contains("You lose every commit");
            it.awaitAllOn(17, rows);
            it.awaitBackupOf(17);
            assertThat(it.reserve.leads()).isTrue();
            assertThat(it.ctl.exits(0, "why"))
                    .contains("undo of the upgrade; all commits since the upgrade were lost");
        }
    }

    @Test
    void fromVersion17() throws Exception {
        try (UpgradeCluster it = new UpgradeCluster()) {
            it.start((yaml, node) ->
                    TestRepository.withBackups(yaml, node)
                            .replace("/15/bin", "/17/bin")
                            .replaceFirst(" *- data-checksums\n", "")
                            .replaceFirst("( *)max_connections: 50", "$0\n$1wal_log_hints: 'on'"));
            it.addSlot();
            it.awaitBackupOf(17);
            try (Connection client = it.poolers.connect(it.leader)) {
                TestPoolers.query(client, "INSERT INTO pooled VALUES (-1)");
            }
            assertThat(it.upgrade(1, "--to=18", "--check"))
                    .contains("the logical slot feed has changes");
            it.startConsumer();
            it.leader.execute("CREATE TABLE awkward (function regproc)");
            assertThat(it.upgrade(1, "--to=18", "--check")).contains("public.awkward.function");
            it.leader.execute("DROP TABLE awkward");
            underLoad(it, 18, 1);
            assertThat(it.poolers.switchOver().query("SELECT count(*) FROM fleeting"))
                    .isEqualTo("0");
        }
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
