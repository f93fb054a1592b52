package io.kumki.agent.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kumki.agent.config.LeaseGuardMode;
import io.kumki.agent.time.LoopClock;
import io.kumki.agent.time.VertxClock;
import io.kumki.common.tls.TestKeys;
import io.kumki.dcs.cluster.ClusterSettings.Timing;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLServerSocket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What the agent writes, the guard reads: also where the file system is full. */
@Timeout(60)
class LeaseGuardFilesIT {

    private static final Duration AWAY = Duration.ofHours(1);

    private static Vertx vertx;

    /** The clock that the guard has. */
    private static LoopClock clock;

    private static Path program;

    @TempDir private Path directory;
    private Optional<Process> guard = Optional.empty();

    @BeforeAll
    static void compile(@TempDir Path programs) throws Exception {
        program = programs.resolve("kumki-lease-guard");
        assertThat(
                        new ProcessBuilder("../tools/build/make-lease-guard", program.toString())
                                .inheritIO()
                                .start()
                                .waitFor())
                .isZero();
        vertx = Vertx.vertx();
        clock = new VertxClock(vertx, vertx.getOrCreateContext());
    }

    @AfterAll
    static void close() {
        vertx.close().await();
    }

    @AfterEach
    void end() {
        guard.ifPresent(Process::destroyForcibly);
    }

    @Test
    void theNewestWholeSlotCounts() throws Exception {
        DeadlineFile deadline = new DeadlineFile(directory, clock);
        deadline.write("armed", clock.nanos() + AWAY.toNanos());
        Process started = startGuard(directory);
        awaitSign(directory, clock.nanos());

        byte[] late = Files.readAllBytes(deadline.path());
        deadline.write("end", 0);
        byte[] end = Files.readAllBytes(deadline.path());
        assertThat(started.waitFor(10, TimeUnit.SECONDS)).isTrue();
        assertThat(started.exitValue()).isZero();

        // the second slot newer than the first, as after a write that broke off, and the first torn
        Files.write(deadline.path(), joined(late, end));
        assertThat(startGuard(directory).waitFor(10, TimeUnit.SECONDS)).isTrue();
        byte[] torn = late.clone();
        torn[12]++;
        Files.write(deadline.path(), joined(torn, end));
        assertThat(startGuard(directory).waitFor(10, TimeUnit.SECONDS)).isTrue();

        // nothing whole: as if there were no file, while its agent lives
        byte[] broken = end.clone();
        broken[DeadlineFile.SLOT + 12]++;
        Files.write(deadline.path(), joined(torn, joined(late, broken)));
        Process blind = startGuard(directory);
        awaitSign(directory, clock.nanos());
        assertThat(blind.isAlive()).isTrue();
        assertThat(Files.size(deadline.path())).isEqualTo(2L * DeadlineFile.SLOT);
        new DeadlineFile(directory, clock).write("end", 0);
        assertThat(blind.waitFor(10, TimeUnit.SECONDS)).isTrue();
    }

    /** Patroni took over from an agent that was killed: it leads, and tells the guard nothing. */
    @Test
    void anotherAgentThatLeadsKeepsItsServer() throws Exception {
        Process server = new ProcessBuilder("sleep", "60").directory(directory.toFile()).start();
        try (ServerSocket rest = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            Files.writeString(
                    directory.resolve("postmaster.pid"), server.pid() + "\n" + directory + "\n");
            Files.writeString(
                    directory.resolve("rest"),
                    "http://127.0.0.1:%d\n\n\nn1\nshop\n".formatted(rest.getLocalPort()));
            Thread.ofVirtual().start(() -> answer(rest));
            Process agent = new ProcessBuilder("true").start();
            agent.waitFor();

            passes(agent.pid(), "200 OK", NAMED);
            passes(agent.pid(), "200 OK", "\"scope\": \"shop\"");
            assertThat(server.isAlive()).as("another agent leads").isTrue();

            passes(ProcessHandle.current().pid(), "200 OK", NAMED);
            assertThat(server.waitFor(10, TimeUnit.SECONDS)).as("its own agent hangs").isTrue();

            for (String[] other :
                    new String[][] {
                        {"503 No", NAMED},
                        {"200 OK", NAMED.replace("n1", "n2")},
                        {"200 OK", NAMED.replace("shop", "other")}
                    }) {
                Process next =
                        new ProcessBuilder("sleep", "60").directory(directory.toFile()).start();
                Files.writeString(
                        directory.resolve("postmaster.pid"), next.pid() + "\n" + directory + "\n");
                passes(agent.pid(), other[0], other[1]);
                assertThat(next.waitFor(10, TimeUnit.SECONDS)).as(String.join(" ", other)).isTrue();
            }
        } finally {
            server.destroyForcibly();
        }
    }

    @Test
    void anotherAgentIsAskedOverTlsWithTheClientCertificate() throws Exception {
        TestKeys keys =
                new TestKeys(directory.resolve("keys"))
                        .certificate("n1", "n1", "-newkey", "rsa:2048");
        Process server = new ProcessBuilder("sleep", "60").directory(directory.toFile()).start();
        try (SSLServerSocket rest =
                (SSLServerSocket)
                        keys.context("n1")
                                .getServerSocketFactory()
                                .createServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            rest.setNeedClientAuth(true);
            Files.writeString(directory.resolve("postmaster.pid"), server.pid() + "\n");
            Files.writeString(
                    directory.resolve("rest"),
                    "https://127.0.0.1:%d\n%s\n%s\nn1\nshop\n"
                            .formatted(
                                    rest.getLocalPort(), keys.file("n1.crt"), keys.file("n1.key")));
            Thread.ofVirtual().start(() -> answer(rest));
            Process agent = new ProcessBuilder("true").start();
            agent.waitFor();
            // the first handshake of a JVM is slow
            try (Socket first =
                    keys.context("n1")
                            .getSocketFactory()
                            .createSocket(rest.getInetAddress(), rest.getLocalPort())) {
                first.getOutputStream().write('G');
                first.getInputStream().readAllBytes();
            }

            passes(agent.pid(), "200 OK", NAMED, Duration.ofMillis(2500));
            assertThat(server.isAlive()).as("another agent leads").isTrue();

            try (Socket _ = new Socket(rest.getInetAddress(), rest.getLocalPort())) {
                passes(agent.pid(), "200 OK", NAMED, Duration.ofMillis(500));
                assertThat(server.waitFor(10, TimeUnit.SECONDS)).as("its API hangs").isTrue();
            }
        } finally {
            server.destroyForcibly();
        }
    }

    private static final String NAMED = "\"scope\": \"shop\", \"name\": \"n1\"";

    private volatile String answer = "";

    /** The deadline passes while that is what the REST address answers. */
    private void passes(long agent, String status, String who) throws Exception {
        passes(agent, status, who, Duration.ZERO);
    }

    private void passes(long agent, String status, String who, Duration left) throws Exception {
        answer = "HTTP/1.0 " + status + "\r\n\r\n{\"patroni\": {" + who + "}}";
        new DeadlineFile(directory, clock, agent).write("armed", clock.nanos() + left.toNanos());
        assertThat(startGuard(directory).waitFor(10, TimeUnit.SECONDS)).isTrue();
    }

    private void answer(ServerSocket rest) {
        while (!rest.isClosed()) {
            try (Socket client = rest.accept()) {
                assertThat(client.getInputStream().read()).isEqualTo('G');
                client.getOutputStream().write(answer.getBytes(StandardCharsets.US_ASCII));
                client.shutdownOutput();
                client.getInputStream().readAllBytes();
            } catch (IOException e) {
                // the guard or the test has closed it
            }
        }
    }

    /** A guard that isn't told of renewals stops a primary whose lease is good. */
    @Test
    void aFullFileSystemTakesRenewalsAndTheWayBackToIdle() throws Exception {
        Path full = smallVolume().resolve("full");
        Files.createDirectories(full);
        Path ballast = full.resolve("ballast");
        try {
            DeadlineFile deadline = new DeadlineFile(full, clock);
            deadline.write("armed", clock.nanos());
            fill(ballast);

            deadline.write("armed", clock.nanos() + AWAY.toNanos());
            Process started = startGuard(full);
            assertThat(started.waitFor(2, TimeUnit.SECONDS))
                    .as("the first deadline fired")
                    .isFalse();
            deadline.write("end", 0);
            assertThat(started.waitFor(10, TimeUnit.SECONDS)).isTrue();
        } finally {
            Files.deleteIfExists(ballast);
        }
    }

    @Test
    void aGuardThatCannotBeToldIsMissing() throws Exception {
        Path full = smallVolume().resolve("new");
        Files.createDirectories(full);
        Path ballast = full.resolve("ballast");
        Guard told =
                LeaseGuard.of(
                        LeaseGuardMode.REQUIRED,
                        Optional.of(program),
                        full,
                        directory,
                        clock,
                        () -> InetSocketAddress.createUnresolved("127.0.0.1", 0));
        try {
            fill(ballast);
            told.armed(clock.nanos() + AWAY.toNanos(), Timing.DEFAULT);
            assertThat(told.missing()).get().asString().contains("its deadline can't be written");
        } finally {
            Files.deleteIfExists(ballast);
        }
        while (told.missing().isPresent()) {
            told.armed(clock.nanos() + AWAY.toNanos(), Timing.DEFAULT);
            Thread.onSpinWait();
        }
        told.end();
    }

    private static Path smallVolume() {
        Optional<Path> volume = Optional.ofNullable(System.getenv("SMALL_VOLUME")).map(Path::of);
        assumeTrue(
                volume.isPresent(),
                "no small volume: tools/test/jvm mounts one if root runs it and may mount");
        return volume.orElseThrow();
    }

    private static void fill(Path ballast) throws IOException {
        byte[] block = new byte[1 << 16];
        try (OutputStream out = Files.newOutputStream(ballast)) {
            while (true) {
                out.write(block);
            }
        } catch (IOException e) {
            assertThat(e).hasMessageContaining("No space left");
        }
    }

    private Process startGuard(Path place) throws IOException {
        Process started =
                new ProcessBuilder(program.toString(), place.toString(), directory.toString())
                        .inheritIO()
                        .start();
        guard = Optional.of(started);
        return started;
    }

    private static void awaitSign(Path place, long after) throws IOException {
        Path sign = place.resolve("guard");
        while (true) {
            String[] words =
                    Files.exists(sign)
                            ? Files.readString(sign, StandardCharsets.US_ASCII).strip().split(" +")
                            : new String[0];
            if (words.length == 2 && Long.parseLong(words[1]) > after) {
                return;
            }
            Thread.onSpinWait();
        }
    }

    private static byte[] joined(byte[] first, byte[] second) {
        byte[] whole = new byte[2 * DeadlineFile.SLOT];
        System.arraycopy(first, 0, whole, 0, DeadlineFile.SLOT);
        System.arraycopy(second, DeadlineFile.SLOT, whole, DeadlineFile.SLOT, DeadlineFile.SLOT);
        return whole;
    }
}
