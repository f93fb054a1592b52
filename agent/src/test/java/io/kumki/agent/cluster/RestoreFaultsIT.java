package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Restores that fail or are interrupted, and members that miss one. */
class RestoreFaultsIT {

    @Test
    void failedRestoresLeaveThePrimaryRunning() throws Exception {
        // the lease must outlast a restart of the agent, also on a busy machine
        try (RestoreCluster shop = new RestoreCluster(1, 90, "")) {
            shop.start();
            TestNode node = shop.leader;
            Path shelf = RestoreCluster.shelf(node);
            Optional<Long> server = node.postmaster();
            String segment = node.query("SELECT pg_walfile_name(pg_switch_wal())");

            assertThat(shop.restore(1, "--to-time", "2020-01-01"))
                    .contains("doesn't cover", "oldest possible time");
            assertThat(shop.restore(1, "--to-time", "2999-01-01")).contains("doesn't cover");

            FutureTask<String> cancelled = shop.begin(1, "--to-time", shop.between);
            shop.await("the copy", () -> Files.exists(shelf));
            node.freezeAgent();
            shop.restore(0, "--cancel");
            node.thawAgent();
            assertThat(shop.output(cancelled)).contains("an operator cancelled it");
            shop.await("no leftovers", () -> Files.notExists(shelf));

            FutureTask<String> killed = shop.begin(1, "--to-time", shop.between);
            shop.await("the replay", () -> Files.exists(shelf.resolve("prepared/postmaster.pid")));
            node.killAgent();
            node.start();
            assertThat(shop.output(killed)).contains("was restarted");
            shop.await("no leftovers", () -> Files.notExists(shelf));

            Files.delete(archived(shop, segment + "-").getFirst());
            assertThat(shop.restore(1, "--to-time", shop.between))
                    .contains("before configured recovery target was reached");
            shop.await("no leftovers", () -> Files.notExists(shelf));

            shop.awaitRows("1,2");
            assertThat(node.postmaster()).isEqualTo(server);
            assertThat(archived(shop, "00000002")).isEmpty();
        }
    }

    private static List<Path> archived(RestoreCluster shop, String prefix) throws IOException {
        try (Stream<Path> files = Files.walk(shop.cluster.home().resolve("repo/archive"))) {
            return files.filter(file -> file.getFileName().toString().startsWith(prefix)).toList();
        }
    }

    @Test
    void aDroppedDatabaseComesBackWholeAndSubscriptionsAreDisabled() throws Exception {
        try (RestoreCluster shop = new RestoreCluster(1, "")) {
            shop.start();
            TestNode node = shop.leader;
            node.execute("CREATE DATABASE sales");
            node.execute(
                    "CREATE SUBSCRIPTION feed CONNECTION 'host="
                            + node.dir
                            + "' PUBLICATION p WITH (connect = false)");
            node.execute("ALTER SUBSCRIPTION feed ENABLE");
            String earlier = RestoreCluster.now();
            node.execute("SELECT txid_current()");
            String tooLate = RestoreCluster.now();
            node.execute("DROP DATABASE sales");

            assertThat(shop.restore(1, "--to-time", tooLate)).contains("DROP DATABASE for sales");
            assertThat(shop.restore(0, "--to-time", earlier))
                    .contains("subscriptions are disabled: feed");

            assertThat(
                            node.query(
                                    "SELECT pg_database_size('sales') > 1e6 AND NOT subenabled FROM pg_subscription"))
                    .isEqualTo("t");
        }
    }

    @Test
    void renameThatFailsLeavesTheDataInPlace() throws Exception {
        try (RestoreCluster shop = new RestoreCluster(2, "")) {
            shop.start();
            Path shelf = RestoreCluster.shelf(shop.leader);
            FutureTask<String> restore = shop.begin(1, "--to-time", shop.between);
            shop.await("the copy", () -> Files.exists(shelf.resolve("prepared")));
            // a directory can't be renamed onto a file
            Files.createFile(shelf.resolve("generation-0"));

            assertThat(shop.output(restore)).contains("undone after this error");

            shop.leader.execute("INSERT INTO public.orders VALUES (3)");
            shop.awaitRows("1,2,3");
            assertThat(shop.leader.json("/patroni").path("timeline").asInt()).isEqualTo(1);
        }
    }

    @Test
    void dataThatDoesNotStartIsUndoneAutomatically() throws Exception {
        try (RestoreCluster shop = new RestoreCluster(2, "")) {
            shop.start();
            // the backup lacks this directory, which only the real configuration needs
            Files.createDirectories(shop.leader.data().resolve("extra/logs"));
            Files.writeString(
                    shop.leader.data().resolve("postgresql.base.conf"),
                    "logging_collector = on\nlog_directory = 'extra/logs'\n",
                    StandardOpenOption.APPEND);

            assertThat(shop.restore(1, "--to-time", shop.between))
                    .contains("undone after this error");

            shop.leader.execute("INSERT INTO public.orders VALUES (3)");
            shop.awaitRows("1,2,3");
        }
    }

    @Test
    void memberThatMissedAnInterruptedRestoreNeverLeadsWithOldData() throws Exception {
        try (RestoreCluster shop = new RestoreCluster(2, "")) {
            shop.start();
            TestNode late = shop.cluster.nodes.getLast();
            shop.ctl.exits(0, "edit-config --force --set synchronous_mode=false");
            shop.leader.execute("ALTER ROLE replicator PASSWORD 'former'");
            String target = RestoreCluster.now();
            shop.leader.execute(
                    "ALTER ROLE replicator PASSWORD '"
                            + TestNode.PASSWORD
                            + "'; DELETE FROM public.orders");
            late.stop();
            shop.await("one member", () -> shop.cluster.states().size() == 1);
            Path kept = RestoreCluster.shelf(shop.leader).resolve("generation-0");
            FutureTask<String> restore = shop.begin(0, "--to-time", target);
            shop.await("the first rename", () -> Files.exists(kept));
            shop.cluster.killAndExpire(shop.leader);

            late.start();
            shop.await(
                    "a free leader key", () -> shop.cluster.states().keySet().equals(Set.of("n2")));
            long turns = late.turns();
            shop.await("time for an election", () -> late.turns() > turns + 4);
            assertThat(late.postmaster()).isEmpty();
            shop.leader.start();

            shop.output(restore);
            shop.awaitRows("1,2");
            assertThat(RestoreCluster.shelf(late).resolve("generation-0/global/pg_control"))
                    .exists();
        }
    }

    @Test
    void undoSurvivesFailoversAndAnotherRestoreFollowsItsConfirmation() throws Exception {
        try (RestoreCluster shop = new RestoreCluster(2, "")) {
            shop.startWithLinks();
            TestNode other = shop.cluster.nodes.getLast();
            shop.restore(0, "--to-time", shop.between);
            shop.await(
                    "a backup of the restored data",
                    () -> shop.ctl.exits(0, "backup list").contains("diff"));
            shop.awaitSynchronous();
            shop.ctl.exits(0, "switchover --force --candidate n2");
            shop.cluster.awaitHealthy();
            String abandoned = RestoreCluster.now();

            shop.restore(0, "--undo");
            shop.awaitSynchronous();
            shop.leader.execute("INSERT INTO public.orders VALUES (3)");
            shop.cluster.killAndExpire(shop.leader);
            shop.cluster.awaitLeaderOtherThan(shop.leader, RestoreCluster.LIMIT);
            shop.leader.start();
            shop.cluster.awaitHealthy();
            shop.awaitRows("1,2,3");
            assertThat(other.json("/patroni").path("timeline").asInt()).isEqualTo(5);

            shop.restore(0, "--confirm");
            for (TestNode node : shop.cluster.nodes) {
                shop.await("deleted data", () -> Files.notExists(RestoreCluster.shelf(node)));
                assertThat(node.dir.resolve("wal.kumki-restore")).doesNotExist();
                assertThat(node.data().resolve("pg_wal").toRealPath())
                        .isEqualTo(node.dir.resolve("wal"));
            }
            shop.restore(0, "--to-time", abandoned);
            shop.awaitRows("1,2");
        }
    }

    @Test
    void standbyProvidesTheUndoIfTheFormerLeaderIsLost() throws Exception {
        try (RestoreCluster shop = new RestoreCluster(2, "synchronous_mode_strict: true")) {
            shop.start();
            shop.restore(0, "--to-time", shop.between);
            shop.cluster.killAndExpire(shop.leader);
            shop.await("one member", () -> shop.cluster.states().size() == 1);

            assertThat(shop.restore(1, "--undo")).contains("--member");
            shop.restore(0, "--undo", "--member", "n2");

            shop.leader.start();
            shop.cluster.awaitHealthy();
            shop.awaitRows("1,2");
            assertThat(RestoreCluster.shelf(shop.leader).resolve("generation-0/global/pg_control"))
                    .exists();
        }
    }
}
