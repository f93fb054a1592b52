package io.kumki.image;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A copy of the checkout's {@code compose/}, with a project name of its own and random ports. */
final class ComposeProject implements AutoCloseable {
    static final String PASSWORD = "s3cret-of-the-superuser";
    static final String RELEASE_0_5 = "8135d98e";
    static final String LAST_RELEASE = "8f1bb2d8";

    /** Compose 1.29 where this machine has it. */
    static final String OLD_COMPOSE = "$(command -v docker-compose || echo docker compose)";

    static final Path TOP = Path.of("..").toAbsolutePath().normalize();

    private static final Duration LIMIT = Duration.ofMinutes(6);
    private static final String LABEL = "label=com.docker.compose.project=";
    private static final List<String> PORTS =
            List.of(
                    "POOLED",
                    "WRITE",
                    "READ",
                    "STATS",
                    "REST",
                    "REST1",
                    "REST2",
                    "REST3",
                    "PROMETHEUS");

    final String name;
    final Map<String, String> environment = new HashMap<>();

    private final String file;
    private final Path checkout;

    /** The copy has only the superuser's password, until {@link #pull} or {@link #prepare}. */
    ComposeProject(String name, String file) throws IOException {
        this.name = Docker.RUN + "-" + name;
        this.file = file;
        checkout = Files.createTempDirectory("kumki-checkout");
        Files.writeString(
                Files.createDirectories(checkout.resolve("compose/secrets"))
                        .resolve("superuser_password"),
                PASSWORD);
        environment.put("COMPOSE_PROJECT_NAME", this.name);
        environment.put("TOP", TOP.toString());
        PORTS.forEach(port -> environment.put("KUMKI_" + port + "_PORT", "0"));
    }

    void pull() {
        type(
                "tar -C \"$TOP\" --exclude secrets --exclude .env --exclude .cluster -c compose chart docs/monitoring | tar -x -C ..");
    }

    /** Unpacks the files of an earlier release. */
    void checkOut(String release) {
        type(
                "git -C \"$TOP\" archive "
                        + release
                        + " compose chart docs/monitoring | tar -x -C ..");
    }

    String prepare() {
        pull();
        return type("./prepare --no-build");
    }

    /** Runs commands in the directory {@code compose}. */
    String type(String commands) {
        return Programs.output(
                LIMIT,
                environment,
                List.of("bash", "-ec", "cd \"$0\"/compose\n" + commands, checkout.toString()));
    }

    /** Returns the output of a command that must fail. */
    String refused(String command) {
        return type("! " + command);
    }

    String compose(String... arguments) {
        if (List.of(arguments).contains("down")) {
            lines(Docker.docker("ps", "-a", "--filter", LABEL + name, "--format", "{{.Names}}"))
                    .forEach(Docker::keepLog);
        }
        return type("docker compose -f " + file + " " + String.join(" ", arguments));
    }

    String ctl(String arguments) {
        return compose("exec -T node1 kumkictl", arguments);
    }

    /** The container of a service, running or not. */
    String container(String service) {
        return Docker.docker(
                "ps",
                "-aq",
                "--no-trunc",
                "--filter",
                LABEL + name,
                "--filter",
                "label=com.docker.compose.service=" + service);
    }

    /** Where a container's port is on this machine. */
    int port(String service, int port) {
        String shown = Docker.docker("port", container(service), port + "/tcp");
        return Integer.parseInt(shown.lines().findFirst().orElseThrow().replaceAll(".*:", ""));
    }

    /** The IDs of the running containers. */
    List<String> running() {
        return lines(Docker.docker("ps", "-q", "--filter", LABEL + name));
    }

    /** What of it the engine still has. */
    List<String> left() {
        List<String> left = new ArrayList<>();
        left.addAll(lines(Docker.docker("ps", "-aq", "--filter", LABEL + name)));
        left.addAll(lines(Docker.docker("volume", "ls", "-q", "--filter", LABEL + name)));
        left.addAll(lines(Docker.docker("network", "ls", "-q", "--filter", LABEL + name)));
        return left;
    }

    private static List<String> lines(String text) {
        return text.lines().filter(line -> !line.isBlank()).toList();
    }

    /** What the services wrote last, for a failure's message. */
    String lastLogs(int lines) {
        return compose("logs", "--no-color", "--tail", String.valueOf(lines));
    }

    @Override
    public void close() {
        compose("--profile four --profile monitoring", "down", "-v", "-t", "0");
        type("rm -r " + checkout);
    }
}
