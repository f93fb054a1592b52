import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Measures the verdict of a cluster with many databases. The superuser owns them, and each has a
 * role with settings. The cluster has two synchronous members and a backup.
 */
public class TenantBench {
    private static final int SCRAPES = 20;

    /** Longer than the time in which readers share one verdict. */
    private static final Duration PAUSE = Duration.ofMillis(1500);

    private static final Duration LIMIT = Duration.ofMinutes(30);
    private static final int MOST_CPU_RATIO = 12;
    private static final int MOST_HEAP_MEGABYTES = 25;

    private final LocalCluster cluster;

    private TenantBench(LocalCluster cluster) {
        this.cluster = cluster;
    }

    /** Arguments: distribution, directory for data, command prefix that drops root. */
    public static void main(String[] args) throws Exception {
        double few = scrapeMillis(args, 50);
        double ratio = scrapeMillis(args, 500) / few;
        System.out.printf(Locale.ROOT, "500 / 50 databases: CPU of a scrape %.1f%n", ratio);
        require(ratio <= MOST_CPU_RATIO, "a scrape costs too much");
    }

    private static double scrapeMillis(String[] args, int databases) throws Exception {
        Path home = Files.createDirectory(Path.of(args[1], "tenants-" + databases));
        Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxrwxrwx"));
        List<String> prefix = args[2].isBlank() ? List.of() : List.of(args[2].split(" "));
        try (LocalCluster cluster = new LocalCluster(Path.of(args[0]), home, prefix)) {
            Runtime.getRuntime().addShutdownHook(new Thread(cluster::close));
            TenantBench bench = new TenantBench(cluster);
            bench.start(databases);
            return bench.measure(databases);
        } finally {
            // gigabytes
            new ProcessBuilder("rm", "-rf", home + "/repo", home + "/n1/data", home + "/n2/data")
                    .inheritIO()
                    .start()
                    .waitFor();
        }
    }

    private void start(int databases) throws Exception {
        cluster.etcdMembers = 3;
        cluster.start(2);
        ctl("edit-config", "--force", "-s", "synchronous_mode=true", "-p", "fsync=off");
        try (Connection connection = cluster.connect(leader());
                Statement statement = connection.createStatement()) {
            connection.setNetworkTimeout(Runnable::run, 0);
            // otherwise every database goes through the WAL
            String strategy =
                    connection.getMetaData().getDatabaseMajorVersion() >= 15
                            ? " STRATEGY file_copy"
                            : "";
            for (int i = 1; i <= databases; i++) {
                statement.execute("CREATE DATABASE tenant_" + i + strategy);
                statement.execute(
                        "CREATE ROLE app_%1$d LOGIN PASSWORD 'app'; ALTER ROLE app_%1$d SET search_path = tenant_%1$d"
                                .formatted(i));
            }
        }
        for (LocalCluster.Node node : cluster.nodes) {
            addBackups(node);
        }
        ctl("edit-config", "--force", "-p", "fsync=on");
        ctl("reload", "demo", "--force");
        cluster.await(
                "the pending restart",
                LIMIT,
                () ->
                        cluster.nodes.stream()
                                .allMatch(
                                        node -> status(node).path("pending_restart").asBoolean()));
        ctl("restart", "demo", "--force");
        cluster.await(
                "a backup",
                LIMIT,
                () ->
                        cluster.healthy()
                                && cluster.members()
                                        .containsValue("sync_standby streaming, timeline 1")
                                && status(leader()).path("backup").has("last_success"));
        // these agents would forecast a full disk from the gigabytes that were just written
        ctl("pause", "--wait");
        for (LocalCluster.Node node : cluster.nodes) {
            node.agent().get().destroy();
            node.agent().get().waitFor();
            cluster.startAgent(node);
            cluster.await(
                    "the new agent", LIMIT, () -> cluster.healthy() && status(node).has("state"));
        }
        ctl("resume", "--wait");
    }

    private void addBackups(LocalCluster.Node node) throws IOException {
        Path config =
                Files.writeString(
                        node.dir().resolve("pgbackrest.conf"),
                        "[global]\nrepo1-path=%s/repo\nrepo1-bundle=y\ncompress-type=lz4\nlog-path=%2$s\nlock-path=%2$s\nspool-path=%2$s\n"
                                .formatted(cluster.home, node.dir()));
        Files.writeString(
                node.config(),
                Files.readString(node.config())
                                .replace("directories: ''", "directories: " + node.dir())
                                .replace(
                                        "  pg_hba:\n",
                                        "  pg_hba:\n    - local all postgres trust\n")
                        + "backup: {enabled: true, config: "
                        + config
                        + "}\n");
    }

    private double measure(int databases) throws Exception {
        String doctor = ctl("doctor");
        List<String> answers =
                doctor.lines()
                        .filter(line -> line.contains("?"))
                        .map(line -> line.replaceFirst(".*?\\? +(\\w+).*", "$1"))
                        .toList();
        scrape(); // loads the classes
        double idle = cpuSeconds();
        Thread.sleep(PAUSE.multipliedBy(SCRAPES));
        double start = cpuSeconds();
        for (int i = 0; i < SCRAPES; i++) {
            scrape();
            Thread.sleep(PAUSE);
        }
        double millis = (cpuSeconds() - start - (start - idle)) * 1000 / SCRAPES;
        double heap = new AgentUsage(leader()).liveHeapMegabytes(cluster);
        System.out.printf(
                Locale.ROOT,
                "%d databases: first doctor %s, CPU %.0f ms a scrape, live heap %.1f MB%n",
                databases,
                answers,
                millis,
                heap);
        require(
                answers.equals(List.of("yes", "yes", "yes")),
                "doctor doubts a healthy cluster: " + doctor);
        require(heap < MOST_HEAP_MEGABYTES, "the heap is too large");
        return millis;
    }

    private void scrape() throws IOException {
        for (String path : List.of("/verdict", "/metrics")) {
            try (var answer = URI.create(leader().rest() + path).toURL().openStream()) {
                answer.readAllBytes();
            }
        }
    }

    /** Of the leader's agent, its server, and the server's running and ended processes. */
    private double cpuSeconds() throws IOException {
        LocalCluster.Node leader = leader();
        ProcessHandle server = cluster.postmaster(leader).flatMap(ProcessHandle::of).orElseThrow();
        String stat = Files.readString(Path.of("/proc/" + server.pid() + "/stat"));
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        double ended = (Long.parseLong(fields[13]) + Long.parseLong(fields[14])) / 100.0;
        long running =
                Stream.concat(Stream.of(server), server.children())
                        .flatMap(process -> process.info().totalCpuDuration().stream())
                        .mapToLong(Duration::toMillis)
                        .sum();
        return new AgentUsage(leader).cpuSeconds() + ended + running / 1000.0;
    }

    private LocalCluster.Node leader() {
        return cluster.leader().orElseThrow();
    }

    private JsonNode status(LocalCluster.Node node) {
        return cluster.get(node.rest() + "/health").orElseGet(new ObjectMapper()::missingNode);
    }

    private String ctl(String... arguments) throws Exception {
        Path output = cluster.home.resolve(arguments[0] + ".log");
        List<String> command =
                Stream.concat(
                                Stream.of(
                                        cluster.distribution + "/bin/kumkictl",
                                        "-c",
                                        leader().config().toString()),
                                Stream.of(arguments))
                        .toList();
        int exitCode = cluster.run(output, command).waitFor();
        // for doctor, the answers count
        require(
                exitCode == 0 || arguments[0].equals("doctor"),
                arguments[0] + " failed; see " + output);
        return Files.readString(output);
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalStateException(otherwise);
        }
    }
}
