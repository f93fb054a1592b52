package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.sql.Connection;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * All groups return to one restore point, which was created during transfers between them. Needs
 * the real Citus.
 */
class CitusRestoreIT {
    private static final String STATE = "SELECT count(*) || ' ' || sum(balance) FROM accounts";

    @Test
    void allGroupsReturnToOnePoint() throws Exception {
        try (CitusCluster citus = new CitusCluster()) {
            String beforeAnyPoint = RestoreCluster.now();
            citus.startGroupWithBackups(0, 1);
            citus.startGroupWithBackups(1, 2);
            citus.startGroupWithBackups(2, 1);
            citus.awaitRegistered();
            InProcessCtl ctl = new InProcessCtl(citus.leader(0));
            citus.sql(
                    "CREATE TABLE accounts (id int PRIMARY KEY, balance int); SELECT create_distributed_table('accounts', 'id', shard_count => 4); INSERT INTO accounts SELECT n, 0 FROM generate_series(1, 20) n");
            List.of(0, 1, 2).forEach(group -> TestRepository.awaitBackups(citus.leader(group), 1));
            citus.await(
                    "the point that follows the first backups",
                    () -> ctl.prints("citus backup --list").strip().matches("(?s)\\d{4}-.*Z"));
            assertThat(ctl.exits(1, "restore --force --to-time", beforeAnyPoint))
                    .contains("no restore point");

            CompletableFuture<String> backup =
                    CompletableFuture.supplyAsync(() -> ctl.exits(0, "citus backup"));
            try (Connection client = citus.connect()) {
                while (!backup.isDone()) {
                    TestPoolers.query(
                            client,
                            "SELECT pg_sleep(0.02); UPDATE accounts SET balance = balance + CASE id WHEN 1 THEN -19 ELSE 1 END");
                }
            }
            assertThat(backup.get())
                    .contains(
                            "Group 2: The diff backup",
                            ctl.exits(0, "citus backup --list").lines().toList().getLast());
            // the coordinator may create another point by itself, which would include the mistake
            String beforeTheMistake = RestoreCluster.now();
            citus.sql("DELETE FROM accounts WHERE id > 5; UPDATE accounts SET balance = 1");
            ctl.exits(0, "switchover --force --group 1");
            citus.awaitRegistered();

            System.out.println(ctl.exits(0, "restore --force --to-time", beforeTheMistake));
            citus.awaitRegistered();
            citus.await("balanced accounts", () -> citus.sql(STATE).equals(List.of("20 0")));
            assertThat(citus.sql("SELECT balance < 0 FROM accounts WHERE id = 1"))
                    .containsExactly("t");

            ctl.exits(0, "restore --force --undo");
            citus.awaitRegistered();
            assertThat(citus.sql(STATE)).containsExactly("5 5");
            ctl.exits(0, "restore --force --confirm");
            citus.await(
                    "the removal of the replaced data",
                    () -> Files.notExists(RestoreCluster.shelf(citus.leader(2))));
        }
    }

    @Test
    void allGroupsComeBackFromTheRepository() throws Exception {
        try (CitusCluster citus = new CitusCluster()) {
            citus.startGroupWithBackups(0, 1);
            citus.startGroupWithBackups(1, 1);
            citus.awaitRegistered();
            List.of(0, 1).forEach(group -> TestRepository.awaitBackups(citus.leader(group), 1));
            citus.sql(
                    "CREATE TABLE accounts (id int PRIMARY KEY, balance int); SELECT create_distributed_table('accounts', 'id', shard_count => 4); INSERT INTO accounts SELECT n, 0 FROM generate_series(1, 20) n");
            InProcessCtl ctl = new InProcessCtl(citus.leader(0));
            ctl.exits(0, "citus backup");
            String point = ctl.exits(0, "citus backup --list").lines().toList().getLast();
            citus.sql("DELETE FROM accounts WHERE id > 5");
            citus.await(
                    "the next second, because the archive's time has no fractions",
                    () -> Instant.now().isAfter(Instant.parse(point).plusSeconds(1)));
            for (int group : List.of(0, 1)) {
                TestRepository.archive(citus.leader(group), "CREATE TABLE public.later ()");
            }
            assertThat(ctl.prints("doctor"))
                    .contains(
                            "yes: group 0: up to about",
                            "group 1: to the coordinator's restore points");

            citus.recoverTo(point);

            citus.awaitRegistered();
            citus.sql("UPDATE accounts SET balance = 1");
            assertThat(citus.sql(STATE)).containsExactly("20 20");
        }
    }
}
