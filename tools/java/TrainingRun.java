import java.nio.file.Path;
import java.util.List;

/**
 * Takes two agents through a bootstrap, a base backup and a switchover, and runs the usual commands
 * of kumkictl; see tools/build/record-classes.
 */
final class TrainingRun {
    public static void main(String[] arguments) throws Exception {
        List<String> asUser = arguments[2].isBlank() ? List.of() : List.of(arguments[2].split(" "));
        try (LocalCluster cluster =
                new LocalCluster(Path.of(arguments[0]), Path.of(arguments[1]), asUser)) {
            Runtime.getRuntime().addShutdownHook(new Thread(cluster::close));
            cluster.start(2);
            String leader = cluster.leader().orElseThrow().name();
            cluster.kumkictl("switchover", "--leader", leader, "--force");
            cluster.await(
                    "a healthy cluster with another leader",
                    LocalCluster.HEALTHY_LIMIT,
                    () ->
                            cluster.healthy()
                                    && cluster.leader()
                                            .filter(now -> !now.name().equals(leader))
                                            .isPresent());
            cluster.kumkictl("list");
            cluster.kumkictl("list", "--format", "json");
            cluster.kumkictl("show-config");
            cluster.kumkictl("edit-config", "--force", "--set", "ttl=21");
            cluster.kumkictl("history");
            cluster.kumkictl("topology");
            cluster.kumkictl("why");
        }
    }
}
