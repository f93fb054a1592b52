package io.kumki.dcs.etcd;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kumki.dcs.FreePort;
import io.kumki.dcs.TimeLimit;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A real etcd of one or more members for tests: on free loopback ports, data in a temporary
 * directory, ended by {@link #close} (or with the JVM).
 */
public final class EtcdProcess implements AutoCloseable {

    private static final Duration START_LIMIT = Duration.ofSeconds(30);
    private static final Duration HTTP_LIMIT = Duration.ofSeconds(2);

    /** Where {@code tools/deps/fetch-etcd-new} puts a newer etcd than the system's. */
    private static final Path NEWER =
            Path.of(
                            Optional.ofNullable(System.getenv("KUMKI_ETCD_NEW"))
                                    .orElse("/var/tmp/kumki-etcd-new"))
                    .resolve("bin");

    private static final Path SYSTEM = Path.of("");

    /** {@code -Detcd.newer=true} runs every test against the newer etcd. */
    private static final Path DEFAULT = Boolean.getBoolean("etcd.newer") ? NEWER : SYSTEM;

    private static volatile Consumer<Path> logKeeper = _ -> {};

    private final Path programs;
    private final Path directory;
    private final List<Integer> ports;
    private final List<String> options;
    private final String scheme;
    private final List<Process> processes = new ArrayList<>();
    private final HttpClient http = HttpClient.newHttpClient();
    private final Thread endWithJvm = new Thread(this::killAll, "etcd-end");

    private EtcdProcess(Path programs, int members, String scheme, List<String> options) {
        this.programs = programs;
        try {
            this.directory = Files.createTempDirectory("kumki-etcd");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        this.ports = IntStream.range(0, 3 * members).mapToObj(_ -> FreePort.next()).toList();
        this.scheme = scheme;
        this.options = options;
        Runtime.getRuntime().addShutdownHook(endWithJvm);
        for (int member = 0; member < members; member++) {
            processes.add(launch(member));
        }
        for (int member = 0; member < members; member++) {
            awaitHealthy(member);
        }
    }

    /** The versions of etcd that the tests have. */
    public enum Version {
        /** The system's; 3.4 on Debian 12. */
        INSTALLED,
        /** 3.5 or newer. A test that asks for it is skipped if it is missing. */
        FETCHED;

        private Path programs() {
            if (this == INSTALLED) {
                return DEFAULT;
            }
            assumeTrue(
                    Files.isExecutable(NEWER.resolve("etcd")),
                    "NOT TESTED: there is no newer etcd in "
                            + NEWER
                            + "; get it with tools/deps/fetch-etcd-new");
            return NEWER;
        }

        /** Starts one etcd; returns when it answers. */
        public EtcdProcess single(String... options) {
            return new EtcdProcess(programs(), 1, "http", List.of(options));
        }

        /** Starts one etcd whose clients need TLS; the options name its files. */
        public EtcdProcess singleWithTls(String... options) {
            return withTls(1, options);
        }

        public EtcdProcess withTls(int members, String... options) {
            return new EtcdProcess(programs(), members, "https", List.of(options));
        }
    }

    /** Starts one etcd; returns when it answers. */
    public static EtcdProcess single(String... options) {
        return new EtcdProcess(DEFAULT, 1, "http", List.of(options));
    }

    /** Starts an etcd cluster of three; returns when it has a leader. */
    public static EtcdProcess three(String... options) {
        return new EtcdProcess(DEFAULT, 3, "http", List.of(options));
    }

    /** The client URLs of all members. */
    public List<URI> endpoints() {
        return IntStream.range(0, processes.size()).mapToObj(this::endpoint).toList();
    }

    public URI endpoint(int member) {
        return URI.create(scheme + "://127.0.0.1:" + ports.get(3 * member));
    }

    /** How an agent is told of this etcd; without discovery, so that tests know who is asked. */
    public EtcdConfig config() {
        return new EtcdConfig(
                endpoints(), Optional.empty(), EtcdConfig.Tls.NONE, false, Optional.empty());
    }

    /** Stops a member with SIGSTOP: connections stay, nothing answers. */
    public void freeze(int member) {
        signal("STOP", member);
        // other threads keep answering until the one that got the signal is scheduled
        await().pollDelay(Duration.ZERO)
                .atMost(TimeLimit.scaled(START_LIMIT))
                .until(() -> stopped(member));
    }

    private boolean stopped(int member) throws IOException {
        return Files.readString(Path.of("/proc/" + processes.get(member).pid() + "/stat"))
                .contains(") T ");
    }

    public void thaw(int member) {
        signal("CONT", member);
    }

    /** Ends a member with SIGKILL. */
    public void kill(int member) {
        Process process = processes.get(member);
        process.destroyForcibly();
        await().atMost(TimeLimit.scaled(START_LIMIT)).until(() -> !process.isAlive());
    }

    /** Starts a killed member again with its data; returns when it answers. */
    public void restart(int member) {
        relaunch(member);
        awaitHealthy(member);
    }

    /** Starts a killed member again with its data; doesn't wait. */
    public void relaunch(int member) {
        processes.set(member, launch(member));
    }

    /** Adds a learner to a single etcd, for as long as the answer is open. */
    public Learner addLearner() {
        return new Learner();
    }

    /** A member that only listens: it refuses to read and to write. */
    public final class Learner implements AutoCloseable {

        private final int port = FreePort.next();
        private final String id;
        private final Process process;
        private boolean promoted;

        private Learner() {
            String peer = "http://127.0.0.1:" + FreePort.next();
            String added = ctl("member", "add", "learner", "--learner", "--peer-urls=" + peer);
            id = added.replaceFirst("(?s)Member +([0-9a-f]+) .*", "$1");
            process =
                    start(
                            "learner",
                            List.of(
                                    programs.resolve("etcd").toString(),
                                    "--name",
                                    "learner",
                                    "--data-dir",
                                    directory.resolve("learner-" + id).toString(),
                                    "--listen-client-urls",
                                    endpoint().toString(),
                                    "--advertise-client-urls",
                                    endpoint().toString(),
                                    "--listen-peer-urls",
                                    peer,
                                    "--initial-advertise-peer-urls",
                                    peer,
                                    "--initial-cluster",
                                    "m0=http://127.0.0.1:" + ports.get(1) + ",learner=" + peer,
                                    "--initial-cluster-state",
                                    "existing",
                                    // otherwise a removal waits until the members have been
                                    // connected for 5 s
                                    "--strict-reconfig-check=false"));
            await().atMost(TimeLimit.scaled(START_LIMIT))
                    .ignoreExceptionsInstanceOf(UncheckedIOException.class)
                    .until(() ->
                            get(endpoint() + "/metrics").contains("\netcd_server_has_leader 1"));
        }

        public URI endpoint() {
            return URI.create("http://127.0.0.1:" + port);
        }

        /** Makes it a voter. etcd refuses that until it has caught up. */
        public void promote() {
            await().atMost(TimeLimit.scaled(START_LIMIT))
                    .ignoreExceptionsInstanceOf(IllegalStateException.class)
                    .until(() -> ctl("member", "promote", id).contains("promoted"));
            promoted = true;
        }

        /** Takes over from the first member, which is removed and ended. */
        public void replaceFirstMember() {
            String first =
                    ctl("member", "list").replaceFirst("(?s).*?([0-9a-f]+), started, m0,.*", "$1");
            if (metric(0, "etcd_server_is_leader") == 1) {
                ctl("move-leader", id);
            }
            run(List.of("etcdctl", "--endpoints=" + endpoint(), "member", "remove", first));
            kill(0);
        }

        @Override
        public void close() {
            process.destroyForcibly().onExit().join();
            if (!promoted) {
                ctl("member", "remove", id);
            }
        }
    }

    /**
     * Ends the lease of a key now, so that a test can use a long ttl without waiting for it. The
     * lease may have ended already.
     */
    public void expireLeaseOf(String key) {
        expireLeaseOf(key, "--user=");
    }

    /** For an etcd that asks for a login, given as etcdctl's option. */
    public void expireLeaseOf(String key, String login) {
        Matcher lease =
                Pattern.compile("\"Lease\" : (\\d+)")
                        .matcher(ctl(login, "get", key, "-w", "fields"));
        try {
            if (lease.find()) {
                ctl(login, "lease", "revoke", Long.toHexString(Long.parseLong(lease.group(1))));
            }
        } catch (IllegalStateException failure) {
            if (!String.valueOf(failure.getMessage()).contains("lease not found")) {
                throw failure;
            }
        }
    }

    /** Saves a backup ({@code etcdctl snapshot save}) of a single etcd. */
    public Path backup() {
        Path file = directory.resolve("backup-" + System.nanoTime());
        run(
                List.of(
                        "etcdctl",
                        "--endpoints",
                        endpoint(0).toString(),
                        "snapshot",
                        "save",
                        file.toString()));
        return file;
    }

    /** Starts a killed single etcd without its data; returns when it answers. */
    public void restartEmpty() {
        delete(directory.resolve("m0"));
        restart(0);
    }

    /** Starts a killed single etcd from a backup; returns when it answers. */
    public void restore(Path backup) {
        Path data = directory.resolve("m0");
        delete(data);
        String peer = "http://127.0.0.1:" + ports.get(1);
        run(
                List.of(
                        programs.equals(NEWER) ? NEWER.resolve("etcdutl").toString() : "etcdctl",
                        "snapshot",
                        "restore",
                        backup.toString(),
                        "--name",
                        "m0",
                        "--data-dir",
                        data.toString(),
                        "--initial-cluster",
                        "m0=" + peer,
                        "--initial-advertise-peer-urls",
                        peer));
        restart(0);
    }

    /** Which member leads this etcd cluster. */
    public int leader() {
        return await().atMost(TimeLimit.scaled(START_LIMIT))
                .until(
                        () ->
                                IntStream.range(0, processes.size())
                                        .filter(member -> processes.get(member).isAlive())
                                        .filter(member ->
                                                metric(member, "etcd_server_is_leader") == 1)
                                        .boxed()
                                        .toList(),
                        leaders -> leaders.size() == 1)
                .getFirst();
    }

    /** Sum of a metric over its labels; all lines whose name begins with {@code name}. */
    public double metric(int member, String name) {
        return metrics(member)
                .lines()
                .filter(line -> line.startsWith(name))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                .sum();
    }

    /** Whether a key has this value. It starts no program, so it takes only milliseconds. */
    public boolean holds(String key, String value) {
        var body = HttpRequest.BodyPublishers.ofString("{\"key\":\"" + base64(key) + "\"}");
        return send(
                        endpoint(0) + "/v3/kv/range",
                        HttpRequest.newBuilder().version(HttpClient.Version.HTTP_1_1).POST(body))
                .contains("\"value\":\"" + base64(value) + "\"");
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Runs etcdctl against the first member; returns its standard output. */
    public String ctl(String... arguments) {
        List<String> command = new ArrayList<>(List.of("etcdctl", "--endpoints"));
        command.add(endpoints().stream().map(URI::toString).collect(Collectors.joining(",")));
        command.addAll(List.of(arguments));
        return run(command);
    }

    @Override
    public void close() {
        killAll();
        Runtime.getRuntime().removeShutdownHook(endWithJvm);
        logKeeper.accept(directory);
        delete(directory);
    }

    /** From now on, the keeper gets the directory of each etcd before that is removed. */
    public static void keepLogsWith(Consumer<Path> keeper) {
        logKeeper = keeper;
    }

    private static void delete(Path directory) {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Runs a program; returns its standard output. Fails if it fails. */
    static String run(List<String> command) {
        try {
            ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
            builder.environment().put("ETCDCTL_API", "3");
            Process process = builder.start();
            process.getOutputStream().close();
            String output =
                    new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (!process.waitFor(20, TimeUnit.SECONDS) || process.exitValue() != 0) {
                throw new IllegalStateException(command + " failed: " + output);
            }
            return output;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    private Process launch(int member) {
        String peer = "http://127.0.0.1:" + ports.get(3 * member + 1);
        List<String> command =
                new ArrayList<>(
                        List.of(
                                programs.resolve("etcd").toString(),
                                "--name",
                                "m" + member,
                                "--data-dir",
                                directory.resolve("m" + member).toString(),
                                "--listen-client-urls",
                                endpoint(member).toString(),
                                "--advertise-client-urls",
                                endpoint(member).toString(),
                                "--listen-peer-urls",
                                peer,
                                "--initial-advertise-peer-urls",
                                peer,
                                "--listen-metrics-urls",
                                metricsUrl(member),
                                "--initial-cluster",
                                IntStream.range(0, ports.size() / 3)
                                        .mapToObj(i ->
                                                "m%d=http://127.0.0.1:%d"
                                                        .formatted(i, ports.get(3 * i + 1)))
                                        .collect(Collectors.joining(","))));
        command.addAll(options);
        return start("m" + member, command);
    }

    private Process start(String name, List<String> command) {
        try {
            Path log = directory.resolve(name + ".log");
            return new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start etcd (package etcd-server)", e);
        }
    }

    private String metricsUrl(int member) {
        return "http://127.0.0.1:" + ports.get(3 * member + 2);
    }

    private void awaitHealthy(int member) {
        await().atMost(TimeLimit.scaled(START_LIMIT))
                .pollInterval(Duration.ofMillis(50))
                .ignoreExceptionsInstanceOf(UncheckedIOException.class)
                .until(() -> get(metricsUrl(member) + "/health").contains("\"true\""));
    }

    private String metrics(int member) {
        return get(metricsUrl(member) + "/metrics");
    }

    private String get(String url) {
        return send(url, HttpRequest.newBuilder());
    }

    private String send(String url, HttpRequest.Builder request) {
        try {
            return http.send(
                            request.uri(URI.create(url))
                                    .timeout(TimeLimit.scaled(HTTP_LIMIT))
                                    .build(),
                            HttpResponse.BodyHandlers.ofString())
                    .body();
        } catch (ConnectException e) {
            throw new UncheckedIOException("nothing listens at " + url, e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    private void signal(String name, int member) {
        run(List.of("kill", "-" + name, String.valueOf(processes.get(member).pid())));
    }

    private void killAll() {
        processes.forEach(Process::destroyForcibly);
        for (Process process : processes) {
            try {
                process.waitFor(10, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }
}
