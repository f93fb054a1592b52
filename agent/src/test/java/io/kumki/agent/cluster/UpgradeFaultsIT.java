package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.agent.ha.upgrade.UpgradeJob;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.upgrade.UpgradeShelf;
import java.nio.file.Files;
import java.sql.Connection;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** An agent is killed at each step of an upgrade, and started again. */
class UpgradeFaultsIT {
    private static final List<UpgradeJob> STEPS =
            List.copyOf(EnumSet.range(UpgradeJob.PREPARE, UpgradeJob.FINISH));

    @Test
    void ofTheLeader() throws Exception {
        try (UpgradeCluster it = new UpgradeCluster()) {
            killAtEachStep(it, it.leader);
        }
    }

    @Test
    void ofAStandby() throws Exception {
        try (UpgradeCluster it = new UpgradeCluster()) {
            killAtEachStep(it, it.standby);
        }
    }

    private static void killAtEachStep(UpgradeCluster it, TestNode victim) throws Exception {
        it.holdSeconds = 120; // an agent starts slowly on a busy machine
        it.start((yaml, _) -> yaml);
        int major = 15;
        long rows = 0;
        for (UpgradeJob step : STEPS) {
            int target = major == 15 ? 17 : 18;
            String start = check(it, victim, target, step == UpgradeJob.PREPARE);
            try (Pgbench load = it.poolers.pgbench(3);
                    Connection slow = it.poolers.connect(it.reserve)) {
                if (step == UpgradeJob.HOLD) {
                    TestPoolers.query(slow, "BEGIN"); // makes that step long enough to be seen
                }
                assertThat(it.reserve.send("PATCH", "/procedure", start).orElseThrow().body())
                        .contains("RUNNING");
                killAt(it, victim, step);
                it.await(
                        "the end of the upgrade",
                        () -> run(it).path("phase").asText().matches("DONE|FAILED"));
                boolean committed = step.compareTo(UpgradeJob.INSTALL) >= 0;
                assertThat(run(it).path("phase").asText())
                        .as("%s", run(it))
                        .isEqualTo(committed ? "DONE" : "FAILED");
                if (committed) {
                    it.confirm();
                    major = target;
                }
                it.cluster.awaitHealthy();
                rows += load.finish().assertNoClientNoticed().transactions();
            }
            it.awaitAllOn(major, rows);
            System.out.printf(
                    "upgrade-check: %s killed at %s: version %s, all %s rows%n",
                    victim.name, step, major, rows);
        }
        it.assertStandbysPassAmcheck(major);
    }

    /**
     * @return the body that starts the upgrade
     */
    private static String check(UpgradeCluster it, TestNode victim, int target, boolean kills) {
        assertThat(
                        it.reserve
                                .send(
                                        "POST",
                                        "/procedure",
                                        "{\"kind\": \"upgrade\", \"reserve\": \"n3\", \"to\": "
                                                + target
                                                + "}")
                                .orElseThrow()
                                .body())
                .contains("CHECKING");
        if (kills) {
            it.await(
                    "the check's initdb",
                    () -> Files.exists(UpgradeShelf.of(victim.data()).next()));
            victim.killAgent();
            victim.start();
        }
        it.await(
                "the check",
                () ->
                        run(it).path("reports")
                                .findValuesAsText("step")
                                .equals(List.of("CHECK", "CHECK", "CHECK")));
        return "{\"start\": " + run(it).path("number") + "}";
    }

    private static void killAt(UpgradeCluster it, TestNode victim, UpgradeJob step) {
        Awaitility.await()
                .pollInterval(Duration.ofMillis(20))
                .atMost(UpgradeCluster.LIMIT.multipliedBy(3))
                .until(() -> run(it), now -> now.path("step").asText().equals(step.name()));
        if (step == UpgradeJob.CONVERT) {
            it.await(
                    "pg_upgrade's new server",
                    () -> PostmasterPid.runsIn(UpgradeShelf.of(it.leader.data()).next()));
        }
        victim.killAgent();
        victim.start();
    }

    private static JsonNode run(UpgradeCluster it) {
        return it.reserve.json("/procedure").path("run");
    }
}
