package io.kumki.agent.lease;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import io.kumki.agent.config.LeaseGuardMode;
import io.kumki.agent.host.RuntimeDirectory;
import io.kumki.agent.time.LoopClock;
import io.kumki.agent.time.VertxClock;
import io.kumki.dcs.cluster.ClusterSettings.Timing;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.json.MemberJson;
import io.kumki.ha.model.ShortLease;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real lease guards exchange beats, and hold processes that look like a server. */
@Timeout(60)
class ShortLeaseIT {

    private static final long REVISION = 10;
    private static final int BOUND_BEAT = 2;
    private static final int GRANT = 3;
    private static final int SIGNED_BYTES = 32;

    private static Vertx vertx;
    private static LoopClock clock;
    private static Path program;

    @TempDir private Path directory;
    private final List<Machine> machines = new ArrayList<>();
    private final List<ProcessHandle> server = new ArrayList<>();

    @BeforeAll
    static void compile(@TempDir Path programs) throws Exception {
        program = programs.resolve("kumki-lease-guard");
        run("../tools/build/make-lease-guard", program.toString());
        vertx = Vertx.vertx();
        clock = new VertxClock(vertx, vertx.getOrCreateContext());
    }

    @AfterAll
    static void close() {
        vertx.close().await();
    }

    @AfterEach
    void end() throws IOException {
        for (Machine machine : machines) {
            machine.order(Guard::end);
            ProcessHandle.of(machine.pid()).ifPresent(ProcessHandle::destroyForcibly);
        }
        server.forEach(ProcessHandle::destroyForcibly);
    }

    @Test
    void theServerIsHeldWhileGrantsAreMissingOrRefused() throws Exception {
        Machine primary = new Machine("n1");
        Machine standby = new Machine("n2");
        startServer(primary.data);
        primary.order(guard -> guard.armed(inAnHour(), Timing.DEFAULT));
        primary.beat(REVISION, standby);
        await(() -> standby.report.seen() == REVISION);

        run("kill", "-STOP", String.valueOf(standby.pid()));
        await(() -> primary.report.held() && allAre("T"));
        assertThat(primary.report.missingKeys()).containsExactly(standby.key());
        run("kill", "-CONT", String.valueOf(standby.pid()));
        await(() -> !primary.report.held() && allAre("S"));

        standby.order(guard -> guard.shortLease().close(REVISION));
        await(() -> primary.report.held() && allAre("T"));

        String key = standby.key();
        standby.replaceGuard();
        primary.replaceGuard();
        assertThat(standby.report.closed()).isEqualTo(REVISION);
        assertThat(standby.key()).isEqualTo(key);
        assertThat(primary.report.held()).isTrue();
        assertThat(allAre("T")).isTrue();

        primary.order(guard -> guard.shortLease().waive(OptionalLong.of(inAnHour())));
        await(() -> allAre("S"));
        primary.order(guard -> guard.shortLease().waive(OptionalLong.empty()));
        await(() -> allAre("T"));
        primary.beat(REVISION + 1, standby);
        await(() -> allAre("S") && standby.report.seen() == REVISION + 1);

        standby.order(guard -> guard.shortLease().close(REVISION + 1));
        await(() -> allAre("T"));
        primary.order(guard -> guard.armed(clock.nanos(), Timing.DEFAULT));
        await(() -> server.stream().allMatch(process -> state(process).matches("Z|")));
    }

    @Test
    void onlyANewBeatWithTheRightSignatureIsAnswered() throws Exception {
        Machine standby = new Machine("n2");
        Random random = new Random(1);
        byte[] first = beat(standby.key(), REVISION, 1);
        try (DatagramSocket stranger = new DatagramSocket()) {
            stranger.connect(InetAddress.getLoopbackAddress(), standby.port);
            stranger.setSoTimeout(30_000);
            for (int round = 1; round <= 200; round++) {
                send(stranger, beat(standby.key(), REVISION, round));
                ByteBuffer answer = ByteBuffer.allocate(first.length);
                stranger.receive(new DatagramPacket(answer.array(), answer.capacity()));
                assertThat(answer.getLong(8)).isEqualTo(GRANT);
                assertThat(answer.getLong(16)).isEqualTo(REVISION);
                assertThat(answer.getLong(24)).isEqualTo(round);
                assertThat(answer.getLong(SIGNED_BYTES))
                        .isEqualTo(signature(standby.key(), answer.array()));

                // an answer to one of these would arrive before that of the next round
                byte[] changed = beat(standby.key(), REVISION + 1, round);
                send(stranger, Arrays.copyOf(changed, random.nextInt(changed.length)));
                send(stranger, Arrays.copyOf(changed, changed.length + 1 + random.nextInt(999)));
                changed[random.nextInt(changed.length)] ^= (byte) (1 << random.nextInt(8));
                send(stranger, changed);
                send(stranger, first);
            }
        }
        await(() -> standby.report.seen() == REVISION);
    }

    private static byte[] beat(String key, long revision, long sent) {
        ByteBuffer packet = ByteBuffer.allocate(SIGNED_BYTES + Long.BYTES);
        packet.putInt(hash(key).hashBytes(new byte[0]).asInt()).putInt(1);
        packet.putLong(BOUND_BEAT).putLong(revision).putLong(sent);
        return packet.putLong(signature(key, packet.array())).array();
    }

    private static long signature(String key, byte[] packet) {
        return hash(key).hashBytes(packet, 0, SIGNED_BYTES).asLong();
    }

    private static HashFunction hash(String key) {
        return Hashing.sipHash24(
                Long.parseUnsignedLong(key.substring(0, 16), 16),
                Long.parseUnsignedLong(key.substring(16), 16));
    }

    private static void send(DatagramSocket socket, byte[] bytes) throws IOException {
        socket.send(new DatagramPacket(bytes, bytes.length));
    }

    /** A postmaster with more children than the guard handles in one turn. */
    private void startServer(Path data) throws Exception {
        Files.createSymbolicLink(data.resolve("postgres"), Path.of("/bin/sleep"));
        Process postmaster =
                new ProcessBuilder(
                                "sh",
                                "-c",
                                "for _ in $(seq 40); do ./postgres 99 & done; exec ./postgres 99")
                        .directory(data.toFile())
                        .start();
        server.add(postmaster.toHandle());
        await(() -> postmaster.info().command().orElse("").endsWith("sleep"));
        try (Stream<ProcessHandle> children = postmaster.children()) {
            children.forEach(server::add);
        }
        Files.writeString(data.resolve("postmaster.pid"), postmaster.pid() + "\n");
    }

    private boolean allAre(String state) {
        return server.stream().map(ShortLeaseIT::state).allMatch(state::equals);
    }

    /** Empty for a process that has ended. */
    private static String state(ProcessHandle process) {
        try {
            return Files.readString(Path.of("/proc/" + process.pid() + "/stat")).split(" ", -1)[2];
        } catch (IOException _) {
            return "";
        }
    }

    private static long inAnHour() {
        return clock.nanos() + Duration.ofHours(1).toNanos();
    }

    private static void await(Callable<Boolean> condition) throws Exception {
        while (!condition.call()) {
            Thread.sleep(10);
        }
    }

    private static void run(String... command) throws Exception {
        assertThat(new ProcessBuilder(command).inheritIO().start().waitFor()).isZero();
    }

    /** A guard that grants beats, with the agent's end of its connection. */
    private final class Machine {
        private final MemberName name;
        private final Path data;
        private final int port;
        private final Guard guard;
        private volatile ShortLease report = ShortLease.NONE;
        private volatile boolean wasGone;

        Machine(String name) throws Exception {
            this.name = new MemberName(name);
            this.data = Files.createDirectory(directory.resolve(name));
            try (DatagramSocket free = new DatagramSocket()) {
                this.port = free.getLocalPort();
            }
            InetSocketAddress listen = InetSocketAddress.createUnresolved("0.0.0.0", port);
            this.guard =
                    LeaseGuard.of(
                            LeaseGuardMode.REQUIRED,
                            Optional.of(program),
                            directory,
                            data,
                            clock,
                            () -> listen);
            machines.add(this);
            order(it -> it.shortLease().onReport(this::reported));
            order(Guard::idle);
            await(() -> report.key().isPresent());
            assertThat(report.closed()).isEqualTo(ShortLease.NEW);
            order(it -> it.shortLease().close(1));
            await(() -> report.closed() == 1);
        }

        private void reported(ShortLease next) {
            report = next;
            if (next.key().isEmpty()) {
                wasGone = true;
            }
        }

        void order(Consumer<Guard> order) {
            CompletableFuture.runAsync(() -> order.accept(guard), clock::execute).join();
        }

        void beat(long revision, Machine standby) {
            String key =
                    "{\"api_url\": \"http://127.0.0.1:%d/patroni\", \"guard\": {\"key\": \"%s\"}}"
                            .formatted(standby.port, standby.key());
            Member member = MemberJson.read(standby.name, key, 0).value();
            order(it -> it.shortLease().beat(new ShortLease.Beats(revision, 1, List.of(member))));
        }

        String key() {
            return report.key().orElseThrow();
        }

        long pid() throws IOException {
            Path sign = RuntimeDirectory.of(directory, data).resolve("guard");
            return Long.parseLong(Files.readString(sign).split(" ", -1)[0]);
        }

        void replaceGuard() throws Exception {
            order(_ -> wasGone = false);
            run("kill", "-KILL", String.valueOf(pid()));
            await(() -> wasGone && report.key().isPresent());
        }
    }
}
