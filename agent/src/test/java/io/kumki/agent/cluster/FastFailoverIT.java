package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/**
 * {@code fast_failover} after a killed container. The chaos tests have the machines that drop
 * packets.
 */
class FastFailoverIT {

    @Test
    void aStandbyAndARestoreIgnoreWhatTheOldPrimaryArchivesLater() throws Exception {
        try (RestoreCluster shop = new RestoreCluster(4, "")) {
            shop.start();
            TestNode old = shop.leader;
            TestNode absent = shop.cluster.nodes.getLast();
            assertThat(absent.query("SHOW restore_command")).contains("archive-get");
            absent.stop();
            SyncAgreement.await(shop.cluster, 1);

            old.killAll();
            TestNode next = shop.cluster.awaitLeaderOtherThan(old, RestoreCluster.LIMIT);
            InProcessCtl ctl = new InProcessCtl(next);
            shop.await(
                    "the recorded change",
                    () -> ctl.exits(0, "why").contains("no synchronous commit was lost"));
            assertThat(ctl.exits(0, "why")).contains("the machine of " + old.name + " was silent");
            next.execute("INSERT INTO public.orders VALUES (3)");
            // a standby that doesn't know of the new timeline yet would replay them, and be rewound
            shop.awaitRows("1,2,3");
            archiveLateSegments(shop, old);

            absent.start();
            shop.await("the stream to " + absent.name, () -> absent.streamsFrom(next));
            shop.awaitRows("1,2,3");

            String target = RestoreCluster.now();
            next.execute("INSERT INTO public.orders VALUES (4)");
            shop.cluster.expireLeaseOf(old);
            shop.await(
                    "the end of the old lease", () -> !shop.cluster.states().containsKey(old.name));
            shop.restore(0, "--to-time", target);
            shop.awaitRows("1,2,3");
        }
    }

    /**
     * As a cut-off primary that still reaches the repository: the segment of the fork, and two
     * more.
     */
    private static void archiveLateSegments(RestoreCluster shop, TestNode old) throws Exception {

        old.pgCtl("start", "-o", "-c synchronous_commit=local");
        for (int i = 0; i < 3; i++) {
            old.execute("INSERT INTO public.orders VALUES (99)");
            old.execute("SELECT pg_switch_wal()");
        }
        shop.await("the late segments", () -> TestRepository.dueSegments(old) == 0);
        old.pgCtl("stop", "-m", "immediate");
    }
}
