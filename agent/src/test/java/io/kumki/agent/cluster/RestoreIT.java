package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code kumkictl restore} with the real pgBackRest. {@link RestoreFaultsIT} adds faults. */
@Tag("smoke")
class RestoreIT {

    @Test
    void aRestoreBringsBackTheFirstRowOnAllMembersAndItsUndoBoth() throws Exception {
        try (RestoreCluster shop = new RestoreCluster(3, "")) {
            LivedIn lived = shop.startLivedIn();

            assertThat(shop.restore(0, "--to-time", shop.between))
                    .contains(
                            "newest possible time",
                            "The last restored transaction ended at",
                            LivedIn.UNLOGGED_WARNING,
                            LivedIn.SLOT_WARNING,
                            "the subscription lived_prices",
                            "These subscriptions are disabled: lived_prices",
                            "ROLLBACK PREPARED: 'payment'");
            shop.awaitRows("1");
            lived.assertAfter("a restore", shop.leader, LivedIn.AFTER_A_RESTORE);
            assertThat(shop.ctl.prints("doctor"))
                    .contains(
                            "isn't confirmed, so no backup expires",
                            "ROLLBACK PREPARED: 'payment'");
            shop.awaitSynchronous();
            shop.leader.execute("INSERT INTO public.orders VALUES (3)");
            shop.awaitRows("1,3");
            for (TestNode node : shop.cluster.nodes) {
                assertThat(RestoreCluster.shelf(node).resolve("generation-0/global/pg_control"))
                        .exists();
            }

            assertThat(shop.restore(0, "--undo")).contains("The restore was undone.");

            shop.awaitRows("1,2");
            shop.awaitSynchronous();
            shop.leader.execute("INSERT INTO public.orders VALUES (4)");
            shop.awaitRows("1,2,4");
            assertThat(shop.leader.json("/patroni").path("timeline").asInt()).isEqualTo(3);
            assertThat(new InProcessCtl(shop.leader).exits(0, "why"))
                    .containsOnlyOnce("; later commits were removed")
                    .containsOnlyOnce("undo of the restore; commits since the restore were removed")
                    .doesNotContain("no reason");
        }
    }

    /** The steps of "With tablespaces" in docs/tasks/restore.md. */
    @Test
    void withATablespaceTheRefusalNamesStepsThatWork() throws Exception {
        try (RestoreCluster shop = new RestoreCluster(1, "")) {
            TestNode node = shop.leader;
            node.writeConfig(
                    TestRepository.withBackups(
                            LivedIn.withTablespace(shop.cluster.yaml(node), node), node));
            node.start();
            LivedIn lived = new LivedIn(shop.cluster.awaitLeader(RestoreCluster.LIMIT));
            TestRepository.awaitBackups(node, 1);
            node.execute("SELECT pg_sleep(1); CREATE TABLE public.orders AS SELECT 1 AS n");
            String target = RestoreCluster.now();
            node.execute("INSERT INTO public.orders VALUES (2)");
            Path location =
                    Path.of(
                            node.query(
                                    "SELECT max(pg_tablespace_location(oid)) FROM pg_tablespace"));
            assertThat(shop.restore(1, "--to-time", target))
                    .contains("\"With tablespaces\" in docs/tasks/restore.md");

            recoverByHand(shop, location, "time: " + target);
            shop.awaitRows("1");
            lived.assertAfter("the recovery", node, LivedIn.AFTER_A_RESTORE);

            TestRepository.awaitBackups(node, 2);
            recoverByHand(shop, location, "timeline: 1");
            shop.awaitRows("1,2");
        }
    }

    private static void recoverByHand(RestoreCluster shop, Path tablespace, String target)
            throws Exception {
        TestNode node = shop.leader;
        shop.ctl.exits(0, "backup check");
        node.stop();
        Path kept = Files.createTempDirectory(node.dir, "kept");
        Files.move(node.data(), kept.resolve("data"));
        Files.move(tablespace, kept.resolve("tablespace"));
        Files.createDirectory(tablespace);
        shop.ctl.reads("it\nYes I am aware\n", 0, "remove it");
        String plain =
                TestRepository.withBackups(
                        LivedIn.withTablespace(shop.cluster.yaml(node), node), node);
        node.writeConfig(RecoveryManual.applied("Recover the cluster", plain, target));
        node.start();
    }
}
