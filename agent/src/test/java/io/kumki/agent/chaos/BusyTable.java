package io.kumki.agent.chaos;

import io.kumki.agent.chaos.BusyTrial.Extra;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;

/**
 * Applies each {@link BusyFault} to a busy cluster of each product, prints the table of
 * docs/bench.md, and draws its chart.
 */
final class BusyTable {

    private final Options options;
    private final Options.Busy busy;
    private final BusyResults results;
    private final SequencedMap<String, List<Integer>> commits = new LinkedHashMap<>();

    BusyTable(Options options) {
        this.options = options;
        this.busy = options.busy().orElseThrow();
        this.results =
                new BusyResults(busy.results().orElse(options.home().resolve("logs/trials.jsonl")));
    }

    /**
     * The products take turns, each time with a new cluster, because a machine's speed drifts. A
     * failure ends only its turn, and fails the run at the end.
     */
    void run() throws IOException {
        System.out.println("each trial is added to " + results.file());
        List<String> failures = new ArrayList<>();
        for (int round = 0; round < busy.samples(); round++) {
            for (Options.Product product : busy.products()) {
                Options own = options.forProduct(product);
                ChaosCluster cluster = new ChaosCluster(own);
                try {
                    measure(cluster, own, round);
                } catch (IllegalStateException | SQLException broken) {
                    failures.add(own.product() + ": " + broken);
                    System.out.println(failures.getLast() + "\n" + cluster.describe());
                }
                cluster.sites.clear();
                Hosts.run("rm", "-rf", own.home().toString());
            }
        }
        System.out.print(results.table());
        if (!commits.isEmpty()) {
            Files.writeString(
                    options.home().resolve("logs/failover.svg"), CommitChart.draw(commits));
        }
        if (!failures.isEmpty()) {
            throw new IllegalStateException(String.join("\n", failures));
        }
    }

    private void measure(ChaosCluster cluster, Options own, int round)
            throws SQLException, IOException {
        String product = own.product();
        cluster.startForClients();
        ChaosNode first = cluster.awaitComplete();
        if (first.runsPatroni()) {
            BusyRepository.of(own).createStanza(first);
        }
        BusyData.createTables(first, busy.scale());
        Extra ofDeath = round == 0 ? Extra.CHART : Extra.NOTHING;
        if (round == 1 && busy.restores() && !first.runsPatroni()) {
            ofDeath = Extra.RESTORE;
        }
        for (BusyFault fault : busy.faults()) {
            if (fault == BusyFault.DIES_WITH_MANY_FILES) {
                BusyData.createFiles(cluster.awaitComplete(), busy.files());
            }
            Extra extra = fault == BusyFault.DIES ? ofDeath : Extra.NOTHING;
            BusyTrial trial = new BusyTrial(fault, settle(cluster, fault), own);
            Map<BusyFigure, Double> figures = trial.run(extra);
            results.add(fault, busy.scale(), product, figures);
            if (extra == Extra.CHART) {
                commits.put(product, trial.chart());
            }
            for (BusyFigure harm : List.of(BusyFigure.LOST_ROWS, BusyFigure.STALE_ANSWERS)) {
                if (figures.getOrDefault(harm, 0.0) > 0) {
                    throw new IllegalStateException(harm.title + ": " + figures.get(harm));
                }
            }
            if (fault == BusyFault.DIES_WITH_MANY_FILES && fault != busy.faults().getLast()) {
                BusyData.dropFiles(cluster.awaitComplete());
            }
        }
    }

    /** Each trial begins after a checkpoint, with the same recycled WAL, and with no backlog. */
    private TableFault.Cast settle(ChaosCluster cluster, BusyFault fault) throws IOException {
        BusyData.awaitReplay(cluster, cluster.leader().orElseGet(cluster::awaitComplete));
        ChaosNode primary = cluster.awaitComplete();
        // otherwise the table would grow with each trial, or autovacuum would run during one
        BusyData.ask(primary, "VACUUM ANALYZE pgbench_accounts");
        BusyTrial.awaitArchiver(primary);
        awaitBackup(primary);
        BusyData.ask(primary, "CHECKPOINT");
        BusyData.awaitReplay(cluster, primary);
        cluster.others(primary).parallelStream().forEach(one -> BusyData.ask(one, "CHECKPOINT"));
        BusyData.levelRecycledWal(
                cluster, primary, busy.walMegabytes() * BusyData.MB / BusyData.SEGMENT_BYTES);
        if (fault == BusyFault.DIES_WITH_COLD_STANDBYS) {
            cluster.others(primary).forEach(BusyData::emptyCaches);
        }
        if (fault.losesMachine()) {
            cluster.moveEtcdLeaderTo(primary.name);
        }
        return TableFault.Cast.of(cluster);
    }

    private static void awaitBackup(ChaosNode primary) {
        ChaosCluster.require(
                "the end of the backup",
                BusyData.LIMIT,
                () -> !primary.body("/backup").contains("running_since"));
    }
}
