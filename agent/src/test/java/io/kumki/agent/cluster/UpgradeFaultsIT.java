package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.agent.features.upgrade.UpgradeShelf;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.ha.upgrade.UpgradeJob;
import java.nio.file.Files;
import java.sql.Connection;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The agents of the leader and of a standby are killed at each step of an upgrade, and started
 * again. Each attempt needs a costly check, so faults share an attempt where they can.
 */
class UpgradeFaultsIT {
    private int major = 15;
    private long rows;

    @Test
    @Timeout(value = 40, unit = TimeUnit.MINUTES)
    void aKilledAgentLosesNoRowAtAnyStep() throws Exception {
        try (UpgradeCluster it = new UpgradeCluster()) {
            it.holdSeconds = 120; // an agent starts slowly on a busy machine
            it.start((yaml, _) -> yaml);
            List<TestNode> both = List.of(it.leader, it.standby);
            // these steps change no data yet
            for (UpgradeJob step : EnumSet.range(UpgradeJob.PREPARE, UpgradeJob.STOP)) {
                attempt(it, both, List.of(step));
            }
            attempt(it, both, List.of(UpgradeJob.LINK));
            for (TestNode victim : List.of(it.standby, it.leader)) {
                // the member that survives must give up its part too
                attempt(it, List.of(victim), List.of(UpgradeJob.CONVERT));
                attempt(it, List.of(victim), List.of(UpgradeJob.INSTALL, UpgradeJob.FINISH));
                it.assertStandbysPassAmcheck(major);
            }
        }
    }

    /** Upgrades to the next version under load, and kills the victims at each of these steps. */
    private void attempt(UpgradeCluster it, List<TestNode> victims, List<UpgradeJob> steps)
            throws Exception {
        int target = major == 15 ? 17 : 18;
        // each of the two members is also killed once during its check
        String start = check(it, target, steps.contains(UpgradeJob.CONVERT) ? victims : List.of());
        try (Pgbench load = it.poolers.pgbench(3);
                Connection slow = it.poolers.connect(it.reserve)) {
            if (steps.contains(UpgradeJob.HOLD)) {
                TestPoolers.query(slow, "BEGIN"); // makes that step long enough to be seen
            }
            assertThat(it.reserve.send("PATCH", "/procedure", start).orElseThrow().body())
                    .contains("RUNNING");
            steps.forEach(step -> killAt(it, victims, step));
            it.await(
                    "the end of the upgrade",
                    () -> run(it).path("phase").asText().matches("DONE|FAILED"));
            boolean committed = steps.contains(UpgradeJob.INSTALL);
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
                victims.stream().map(node -> node.name).toList(), steps, major, rows);
    }

    /**
     * @param victims are killed during their checks
     * @return the body that starts the upgrade
     */
    private static String check(UpgradeCluster it, int target, List<TestNode> victims) {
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
        for (TestNode victim : victims) {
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

    private static void killAt(UpgradeCluster it, List<TestNode> victims, UpgradeJob step) {
        Awaitility.await()
                .pollInterval(Duration.ofMillis(20))
                .atMost(UpgradeCluster.LIMIT.multipliedBy(3))
                .until(() -> run(it), now -> now.path("step").asText().equals(step.name()));
        if (step == UpgradeJob.CONVERT) {
            it.await(
                    "pg_upgrade's new server",
                    () -> PostmasterPid.runsIn(UpgradeShelf.of(it.leader.data()).next()));
        }
        victims.forEach(TestNode::killAgent);
        victims.forEach(TestNode::start);
    }

    private static JsonNode run(UpgradeCluster it) {
        return it.reserve.json("/procedure").path("run");
    }
}
