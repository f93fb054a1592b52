import java.util.concurrent.TimeUnit;

/** Switchovers while a writer keeps many pages dirty, so that checkpoints have work to do. */
record LoadBench(LocalCluster cluster) {

    /** One row for each page, which makes about 400 MB. */
    private static final int PAGES = 50_000;

    private static final int LOAD_SECONDS = 10;
    private static final String UPDATE =
            "UPDATE pages SET n = n + 1 WHERE id = ANY (ARRAY(SELECT (random() * "
                    + PAGES
                    + ")::int FROM generate_series(1, 20)))";

    void prepare() throws Exception {
        Outages outages = new Outages(cluster);
        outages.configure(
                "{\"maximum_lag_on_failover\":1073741824,\"postgresql\":{\"parameters\":{\"shared_buffers\":\"1GB\",\"fsync\":\"on\"}}}");
        for (LocalCluster.Node node : cluster.nodes) {
            cluster.await(
                    "pending restart",
                    LocalCluster.HEALTHY_LIMIT,
                    () ->
                            cluster.get(node.rest() + "/patroni")
                                    .filter(status -> status.has("pending_restart"))
                                    .isPresent());
            Outages.send(node, "POST", "/restart", "{}");
        }
        outages.awaitHealthy();
        LocalCluster.Node leader = cluster.leader().orElseThrow();
        cluster.execute(
                leader,
                "CREATE TABLE pages (id int PRIMARY KEY, n int, filler char(500)) WITH (fillfactor = 10)");
        for (int first = 0; first < PAGES; first += 1000) {
            cluster.execute(
                    leader,
                    "INSERT INTO pages SELECT "
                            + first
                            + " + i, 0, '' FROM generate_series(1, 1000) i");
        }
    }

    /** The longest time without a write, in milliseconds. */
    long switchover(Outages outages) throws Exception {
        try (WriteProbe load = new WriteProbe(cluster, UPDATE)) {
            TimeUnit.SECONDS.sleep(LOAD_SECONDS);
            if (load.acknowledged() == 0) {
                throw new IllegalStateException("the load wrote nothing");
            }
            return outages.switchover(load);
        }
    }
}
