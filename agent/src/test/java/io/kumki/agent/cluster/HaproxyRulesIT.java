package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What {@code haproxy.cfg} does with answers that real agents seldom give, in this machine's
 * HAProxy and in that of Debian 13.
 */
@Tag("timed")
@ParameterizedClass
@ValueSource(strings = {"/usr/sbin/haproxy", "/var/tmp/kumki-haproxy-new/haproxy"})
class HaproxyRulesIT {

    private static final String ENDED = "ended";

    private final Path program;
    private final Vertx vertx = Vertx.vertx();
    private final MockMember a = new MockMember(vertx, "a");
    private final MockMember b = new MockMember(vertx, "b");
    private final List<Socket> sessions = new ArrayList<>();
    private TestHaproxy haproxy;
    @TempDir Path home;

    HaproxyRulesIT(Path program) {
        this.program = program;
        b.primary = 200;
    }

    @AfterEach
    void end() throws IOException {
        for (Socket session : sessions) {
            session.close();
        }
        if (haproxy != null) {
            haproxy.close();
        }
        vertx.close().await();
    }

    @Test
    void aSecondPrimaryGetsNoClientUntilTheFirstIsGone() throws IOException {
        Socket session = start(UnaryOperator.identity());
        a.primary = 200;
        b.nextDelayMillis.set(2500);
        b.awaitChecks(2);
        for (int i = 0; i < 4; i++) {
            assertThat(server(open(haproxy.writePort))).isEqualTo("b");
        }
        assertThat(server(session)).isEqualTo("b");

        b.primary = MockMember.SILENT;
        b.awaitChecks(1);
        assertThat(server(open(haproxy.writePort))).isEqualTo("a");
        b.primary = 200;
        b.awaitChecks(2);
        assertThat(server(session)).isEqualTo(ENDED);
        assertThat(server(open(haproxy.writePort))).isEqualTo("a");
    }

    @Test
    void aFailedCheckOrADrainMakesOnlyNewConnectionsWait() throws IOException {
        Socket session = start(UnaryOperator.identity());
        b.primary = MockMember.SILENT;
        b.awaitChecks(2);
        Socket waiting = open(haproxy.writePort);
        b.primary = 404;
        b.awaitChecks(2);
        assertThat(server(session)).isEqualTo("b");
        assertThat(b.lastQuery).matches("drain=2s&balancer=[^&]+-\\d+");

        session.close();
        Await.until(
                "the report of the drain",
                TestCluster.HEALTHY,
                () -> b.lastQuery.endsWith("&drained=true"),
                () -> b.lastQuery);
        b.primary = 503;
        a.primary = 200;
        assertThat(server(waiting)).isEqualTo("a");
    }

    @Test
    void aStandbyThatLagsKeepsItsSessionsButADivergedOneLosesThem() throws IOException {
        a.replica = 200;
        a.document = "{\"state\": \"running\", \"role\": \"replica\"}";
        start(UnaryOperator.identity());
        b.awaitChecks(1);
        Socket report = open(haproxy.readPort);
        assertThat(server(report)).isEqualTo("a");

        a.document = withoutReaders("behind");
        a.replica = 503;
        a.awaitChecks(8);
        assertThat(server(open(haproxy.readPort))).isEqualTo("b");
        assertThat(server(report)).isEqualTo("a");

        a.document = withoutReaders("diverged");
        awaitEnd(report);
    }

    @Test
    void aBlackoutEndsNoSessionButTheLossOfOneMachineDoes() throws IOException {
        a.replica = 200;
        Socket write =
                start(file ->
                        TestHaproxy.changed(file, "returned_at) lt 3000", "returned_at) lt 500"));
        b.awaitChecks(1);
        Socket read = open(haproxy.readPort);
        Socket pooled = open(haproxy.pooledPort);
        assertThat(server(read) + server(pooled)).isEqualTo("aa");

        a.vanish();
        b.vanish();
        a.awaitChecks(3);
        assertThat(server(write) + server(read) + server(pooled)).as(haproxy::log).isEqualTo("baa");

        b.primary = 200;
        b.replica = 503;
        b.poolerWorks = true;
        awaitEnd(read);
        awaitEnd(pooled);
        assertThat(server(write) + server(open(haproxy.pooledPort))).isEqualTo("bb");
    }

    @Test
    void aHeldPrimaryKeepsItsSessionsUntilItHasASuccessor() throws IOException {
        Socket write =
                start(file ->
                        TestHaproxy.changed(
                                TestHaproxy.changed(file, "lt 20000", "lt 1"),
                                "stick on int(1)",
                                "use-server b if TRUE"));
        Socket pooled = open(haproxy.pooledPort);
        b.primary = 502;
        b.awaitChecks(6);
        Socket waiting = open(haproxy.writePort);
        assertThat(server(write) + server(pooled)).isEqualTo("bb");

        a.primary = 200;
        assertThat(server(waiting)).isEqualTo("a");
        awaitEnd(write);
        awaitEnd(pooled);
    }

    @Test
    void sessionsOutlastAMissingAgentForALimitedTime() throws IOException {
        a.replica = 200;
        Socket write =
                start(file ->
                        TestHaproxy.changed(file, "lt 20000", "lt 3000")
                                .replace("lt 2800", "lt 1"));
        b.awaitChecks(1);
        Socket read = open(haproxy.readPort);
        assertThat(server(read)).isEqualTo("a");

        a.replica = MockMember.SILENT;
        b.document = "{\"dcs_last_seen\": 0, \"role\": \"uninitialized\"}";
        b.primary = 503;
        a.awaitChecks(5);
        assertThat(server(write) + server(read)).isEqualTo("ba");

        awaitEnd(write);
        awaitEnd(read);
    }

    private static String withoutReaders(String cause) {
        return "{\"state\": \"running\", \"role\": \"replica\", \"no_readers\": \"" + cause + "\"}";
    }

    @Test
    void aStandbyThatIsCutOffFromARunningPrimaryGetsNoNewReaders() throws IOException {
        a.replica = 200;
        a.document = "{\"cluster_unlocked\": true, \"replication_state\": \"streaming\"}";
        start(UnaryOperator.identity());
        a.awaitChecks(4);
        assertThat(server(open(haproxy.readPort))).isEqualTo("a");

        a.document = "{\"cluster_unlocked\": true}";
        awaitReadsFrom("b");

        // in a failover, no standby streams or sees a leader
        b.primary = 503;
        a.awaitChecks(12);
        assertThat(server(open(haproxy.readPort))).isEqualTo("a");
    }

    @Test
    void fullPortsMakeOnlyTheExtraClientsWait() throws IOException {
        Socket session =
                start(file ->
                        TestHaproxy.changed(file, "maxconn 4000", "maxconn 10\n    backlog 100"));
        for (int i = 0; i < 20; i++) {
            open(haproxy.writePort);
            open(haproxy.readPort);
        }
        Socket extra = open(haproxy.writePort);
        b.awaitChecks(3);
        assertThat(server(session)).isEqualTo("b");

        for (Socket other : sessions.subList(0, sessions.indexOf(extra))) {
            other.close();
        }
        assertThat(server(extra)).isEqualTo("b");
    }

    @Test
    void tooFewOpenFilesRefuseOnlyTheExtraClients() throws IOException {
        Socket session =
                start(
                        List.of("prlimit", "--nofile=1024", program.toString()),
                        UnaryOperator.identity());
        a.replica = 200;
        a.document = "{\"state\": \"running\", \"role\": \"replica\"}";
        b.awaitChecks(4);
        awaitReadsFrom("a");
        List<Integer> ports = List.of(haproxy.writePort, haproxy.readPort, haproxy.pooledPort);
        List<Socket> admitted = new ArrayList<>();
        // a client needs two files
        for (int i = 0; i < 600; i++) {
            admit(ports.get(i % ports.size())).ifPresent(admitted::add);
        }
        assertThat(admitted).as(haproxy::log).hasSizeBetween(250, 512);
        assertThat(admitted.stream().map(Socket::getPort)).containsAll(ports);

        b.awaitChecks(4);
        assertThat(server(session)).isEqualTo("b");
        for (Socket client : admitted) {
            assertThat(server(client)).as(haproxy::log).isNotEqualTo(ENDED);
        }

        // the checks still find a new primary, and the room of the old sessions returns
        b.primary = 503;
        a.primary = 200;
        awaitEnd(session);
        Await.until(
                "writes to a",
                TestCluster.HEALTHY,
                () -> server(open(haproxy.writePort)).equals("a"),
                haproxy::log);
    }

    @Test
    void noClientReachesAMemberWithoutAHealthCheck() throws IOException {
        a.nextDelayMillis.set(700);
        Socket session =
                start(file ->
                        TestHaproxy.changed(file, "hard-stop-after 30s", "hard-stop-after 100ms"));

        haproxy.softStop();
        awaitEnd(session);
    }

    /** Returns a session on the primary. */
    private Socket start(UnaryOperator<String> edit) throws IOException {
        return start(List.of(program.toString()), edit);
    }

    private Socket start(List<String> command, UnaryOperator<String> edit) throws IOException {
        haproxy = new TestHaproxy(command, home, List.of(a.target, b.target), edit);
        Socket session = open(haproxy.writePort);
        assertThat(server(session)).as(haproxy::log).isEqualTo("b");
        return session;
    }

    private void awaitReadsFrom(String member) {
        Await.until(
                "reads from " + member,
                TestCluster.HEALTHY,
                () -> server(open(haproxy.readPort)).equals(member),
                haproxy::log);
    }

    private void awaitEnd(Socket session) {
        Await.until(
                "the session's end",
                TestCluster.HEALTHY,
                () -> server(session).equals(ENDED),
                haproxy::log);
    }

    /** A refusal may arrive before the connection's start has returned. */
    private Optional<Socket> admit(int port) throws IOException {
        try {
            Socket client = open(port);
            if (!server(client).equals(ENDED)) {
                return Optional.of(client);
            }
            client.close();
            return Optional.empty();
        } catch (SocketException _) {
            return Optional.empty();
        }
    }

    private Socket open(int port) throws IOException {
        Socket session = new Socket(InetAddress.getLoopbackAddress(), port);
        sessions.add(session);
        session.setSoTimeout((int) TestCluster.HEALTHY.toMillis());
        return session;
    }

    private static String server(Socket session) throws IOException {
        try {
            session.getOutputStream().write('?');
            int name = session.getInputStream().read();
            return name < 0 ? ENDED : Character.toString(name);
        } catch (SocketException _) {
            return ENDED;
        }
    }
}
