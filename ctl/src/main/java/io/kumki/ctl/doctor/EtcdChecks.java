package io.kumki.ctl.doctor;

import io.kumki.ctl.doctor.Finding.Check;
import io.kumki.ctl.output.Amounts;
import io.kumki.dcs.OperatorStore.ServerHealth;
import io.kumki.dcs.OperatorStore.StoreHealth;
import io.kumki.dcs.cluster.ClusterSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Checks etcd's size, health and speed. */
final class EtcdChecks {

    private static final int SAFE_VOTERS = 3;

    /** A healthy etcd answers in a few milliseconds. */
    private static final Duration SLOW = Duration.ofMillis(500);

    private EtcdChecks() {}

    static List<Finding> of(StoreHealth health, ClusterSettings settings) {
        List<Finding> findings = new ArrayList<>();
        if (health.voters() < SAFE_VOTERS) {
            findings.add(
                    Check.etcd.warning(
                            "etcd has "
                                    + Amounts.count(health.voters(), "member")
                                    + ", so one failure stops "
                                    + (settings.failsafeMode()
                                            ? "automatic failover"
                                            : "all writes"),
                            "Run etcd on three or five machines."));
        }
        for (ServerHealth server : health.servers()) {
            String subject = "etcd at " + server.endpoint();
            String problems = String.join("; ", server.problems()).strip();
            if (server.latency().isEmpty()) {
                findings.add(
                        Check.etcd.warning(
                                subject + " doesn't answer: " + problems,
                                "Check it with etcdctl endpoint health --cluster."));
            } else if (!problems.isEmpty()) {
                findings.add(
                        Check.etcd.critical(
                                subject + " reports " + problems,
                                "See etcdctl alarm list. For NOSPACE: compact, defrag, then alarm disarm."));
            } else if (server.latency().get().compareTo(SLOW) > 0) {
                findings.add(
                        Check.etcd.warning(
                                subject
                                        + " took "
                                        + server.latency().get().toMillis()
                                        + " ms for one read, and retry_timeout is "
                                        + settings.timing().retryTimeout().toSeconds()
                                        + " s",
                                "Check its disk and network, or raise retry_timeout and ttl."));
            }
        }
        return findings;
    }
}
