package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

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
                            LivedIn.SLOT_WARNING);
            shop.awaitRows("1");
            lived.assertAfter("a restore", shop.leader, LivedIn.ONLY_ON_THE_PRIMARY);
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
}
