package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kumki.dcs.FreePort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * One server of an image with PostgreSQL 15 and 17, without Docker. It has its own mounts and
 * processes, so a kill ends all of them at once.
 */
final class SingleContainer implements AutoCloseable {

    static final Path PROGRAMS = Path.of("/var/tmp/kumki-upgrade-programs");
    private static final List<String> UNSHARE =
            List.of(
                    "unshare",
                    "--map-current-user",
                    "--keep-caps",
                    "--pid",
                    "--kill-child",
                    "--mount-proc");

    /** Mounts the volumes. The shell then reaps orphans, as the image's init does. */
    private static final String INIT =
            """
            mount -n --bind "$1" /var/lib/postgresql
            [ "$2" = "$1/data" ] || { mkdir /var/lib/postgresql/data; mount -n --bind "$2" /var/lib/postgresql/data; }
            shift 2
            "$@" &
            wait $!
            """;

    /** Which directory outlasts a container. */
    enum Mount {
        VOLUME,
        DATA_ONLY
    }

    final Path data;
    private final Path home;
    private final Mount mount;
    final int port = FreePort.next();
    final int restPort = FreePort.next();
    private Path volume;
    private Path temporary;
    private Optional<Process> process = Optional.empty();

    SingleContainer(Path home, Mount mount) throws IOException {
        assumeTrue(
                Files.exists(PROGRAMS.resolve("17/complete")),
                "NOT TESTED: run tools/deps/fetch-upgrade-programs 17");
        assumeTrue(
                Tools.run(
                                        UpgradeCluster.LIMIT,
                                        Stream.concat(UNSHARE.stream(), Stream.of("true")).toList())
                                .exitCode()
                        == 0,
                "NOT TESTED: this user can't create namespaces");
        this.home = home;
        this.mount = mount;
        this.temporary = home;
        this.volume = Files.createDirectory(home.resolve("volume"));
        this.data = Files.createDirectory(volume.resolve("data"));
    }

    /**
     * Replaces the container.
     *
     * @param variables {@code A=1 B=2}
     */
    SingleContainer start(String variables, String... options) throws IOException {
        kill();
        if (mount == Mount.DATA_ONLY) {
            volume = Files.createTempDirectory(home, "anonymous");
        }
        List<String> command = new ArrayList<>(UNSHARE);
        command.addAll(
                List.of(
                        "bash",
                        "-ec",
                        INIT,
                        "init",
                        volume.toString(),
                        data.toString(),
                        "env",
                        "PATH=" + PROGRAMS.resolve("backup") + ":" + System.getenv("PATH"),
                        "KUMKI_IMAGE_BIN_DIR=" + PROGRAMS.resolve("17/bin"),
                        "HOSTNAME=127.0.0.1",
                        "KUMKI_NAME=db",
                        "KUMKI_WATCHDOG_MODE=off",
                        "KUMKI_RESTAPI_LISTEN=127.0.0.1:" + restPort,
                        "KUMKI_POSTGRESQL_LISTEN=127.0.0.1:" + port,
                        "POSTGRESQL_UNIX_SOCKET_DIRECTORIES=/var/lib/postgresql",
                        "POSTGRES_PASSWORD=" + TestNode.PASSWORD,
                        "PG_TUNE=false"));
        command.addAll(List.of(variables.split(" ", -1)));
        temporary = Files.createTempDirectory(home, "");
        command.addAll(
                Distribution.kumki(
                        "-Dkumki.runtime-directory=" + temporary,
                        "-Djava.io.tmpdir=/var/lib/postgresql"));
        command.add("../packaging/image/kumki.yml");
        command.addAll(List.of(options));
        process =
                Optional.of(
                        new ProcessBuilder(command)
                                .redirectErrorStream(true)
                                .redirectOutput(home.resolve("log").toFile())
                                .start());
        return this;
    }

    /** Fails at once if the container ends. */
    void await(String what, Await.Condition condition) {
        Process running = process.orElseThrow();
        Await.until(
                what,
                UpgradeCluster.LIMIT,
                () -> !running.isAlive() || condition.reached(),
                this::log);
        assertThat(running.isAlive()).as(this::log).isTrue();
    }

    void awaitPrimary() {
        await("the primary", () -> log().contains("ready to accept connections"));
        kumkictl("wait");
    }

    /** Whether the agent tells the health check that its start is incomplete. */
    boolean starting() {
        return Stream.of(temporary.toFile().listFiles())
                .anyMatch(runtime -> Files.exists(runtime.toPath().resolve("starting")));
    }

    /** Returns the log. */
    String exits(int code) {
        Process running = process.orElseThrow();
        Await.until("the exit", UpgradeCluster.LIMIT, () -> !running.isAlive(), this::log);
        assertThat(running.exitValue()).as(this::log).isEqualTo(code);
        return log();
    }

    String sql(String... statements) {
        List<String> command =
                new ArrayList<>(
                        List.of(
                                PROGRAMS.resolve("15/bin/psql").toString(),
                                "-XqAt",
                                "-vON_ERROR_STOP=1",
                                "host=127.0.0.1 user=postgres password="
                                        + TestNode.PASSWORD
                                        + " port="
                                        + port));
        Stream.of(statements).forEach(statement -> command.add("--command=" + statement));
        Tools.Result result = Tools.run(UpgradeCluster.LIMIT, command);
        assertThat(result.exitCode()).as(result.output()).isZero();
        return result.output().strip();
    }

    String kumkictl(String words) {
        try {
            Path config =
                    Files.writeString(
                            home.resolve("ctl.yml"),
                            "{scope: postgres-cluster, store_file: %s/.kumki/store}"
                                    .formatted(volume));
            return InProcessCtl.run(config, 0, words);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    String log() {
        try {
            return Files.readString(home.resolve("log"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        kill();
    }

    /** Kills the container's init. Its parent ends after the last process has. */
    void kill() {
        process.ifPresent(running ->
                Await.until(
                        "the container's end",
                        UpgradeCluster.LIMIT,
                        () -> {
                            running.children().forEach(ProcessHandle::destroyForcibly);
                            return !running.isAlive();
                        },
                        this::log));
    }
}
