import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;

/**
 * Takes two agents through a bootstrap, a base backup and a switchover; see
 * tools/build/record-classes.
 */
final class TrainingRun {
    public static void main(String[] arguments) throws Exception {
        List<String> asUser = arguments[2].isBlank() ? List.of() : List.of(arguments[2].split(" "));
        try (LocalCluster cluster =
                        new LocalCluster(Path.of(arguments[0]), Path.of(arguments[1]), asUser);
                HttpClient http = HttpClient.newHttpClient()) {
            Runtime.getRuntime().addShutdownHook(new Thread(cluster::close));
            cluster.start(2);
            LocalCluster.Node leader = cluster.leader().orElseThrow();
            HttpRequest request =
                    HttpRequest.newBuilder(URI.create(leader.rest() + "/switchover"))
                            .POST(
                                    HttpRequest.BodyPublishers.ofString(
                                            "{\"leader\": \"" + leader.name() + "\"}"))
                            .build();
            HttpResponse<String> answer = http.send(request, HttpResponse.BodyHandlers.ofString());
            if (answer.statusCode() != 200) {
                throw new IllegalStateException("the switchover failed: " + answer.body());
            }
            cluster.await("a healthy cluster", LocalCluster.HEALTHY_LIMIT, cluster::healthy);
        }
    }
}
