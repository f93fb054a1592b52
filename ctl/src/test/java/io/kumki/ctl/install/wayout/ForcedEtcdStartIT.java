package io.kumki.ctl.install.wayout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.ctl.console.Console;
import io.kumki.ctl.install.system.LocalProgram;
import io.kumki.ctl.session.Kumkictl;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Surroundings;
import io.kumki.dcs.FreePort;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three real etcd servers lose power, and one continues alone. */
class ForcedEtcdStartIT {
    private static final Duration LIMIT = Duration.ofSeconds(90);
    private final List<Process> processes = new ArrayList<>();

    @TempDir Path home;

    private record Server(String name, String clientUrl, String peerUrl) {
        Server(String name) {
            this(
                    name,
                    "http://127.0.0.1:" + FreePort.next(),
                    "http://127.0.0.1:" + FreePort.next());
        }

        LocalProgram etcdctl(String words) {
            return LocalProgram.run(
                    Map.of(),
                    List.of(
                            ("etcdctl -w json --endpoints " + clientUrl + " " + words)
                                    .split(" ", -1)),
                    "");
        }

        JsonNode answer(String words) {
            return await().atMost(LIMIT)
                    .until(() -> etcdctl(words), LocalProgram::succeeded)
                    .json();
        }
    }

    @AfterEach
    void cutPower() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
    }

    @Test
    void oldServersEndAndANewOneGetsTheSameKeys() throws Exception {
        Server survivor = new Server("a");
        List<Server> old = List.of(survivor, new Server("b"), new Server("c"));
        for (Server server : old) {
            configure(server, old, "new");
            start(server);
        }
        old.forEach(server -> server.answer("get any"));
        survivor.answer("put last write");
        // this writes the database, while the log doesn't yet show that the write is committed
        assertThat(survivor.etcdctl("defrag").succeeded()).isTrue();
        cutPower();

        new ForcedEtcdStart(home.resolve("a.env"), home.resolve("a"), home.resolve("forced.log"))
                .run(
                        "etcd",
                        () -> survivor.etcdctl("member list").json().path("members").size() == 1,
                        session());
        start(survivor);
        survivor.answer("put next write");

        for (Process returned : List.of(start(old.get(1)), start(old.get(2)))) {
            assertThat(returned.waitFor(LIMIT)).as("the end of an old server").isTrue();
        }
        Server added = new Server("d");
        survivor.answer("member add d --peer-urls " + added.peerUrl());
        configure(added, List.of(survivor, added), "existing");
        start(added);
        assertThat(added.answer("get a z").path("kvs"))
                .hasSize(2)
                .isEqualTo(survivor.answer("get a z").path("kvs"));
    }

    /** By its changelog, etcd 3.8 writes no such file. */
    @Test
    void onlyAnEtcdThatWritesSnapshotFilesMustHaveOne() throws IOException {
        Path etcd =
                Files.writeString(
                        home.resolve("etcd"),
                        "[ -z \"$2\" ] || exec echo etcd Version: $1\nexec sleep 60\n");
        ForcedEtcdStart start =
                new ForcedEtcdStart(
                        Files.createFile(home.resolve("a.env")), home, home.resolve("forced.log"));

        start.run("sh " + etcd + " 3.8.0", () -> true, session());
        assertThatThrownBy(() -> start.run("sh " + etcd + " 3.7.5", () -> true, session()))
                .hasMessageContaining("doesn't start alone");
    }

    private void configure(Server server, List<Server> all, String state) throws IOException {
        Files.writeString(
                home.resolve(server.name() + ".env"),
                """
                ETCD_NAME=%1$s
                ETCD_DATA_DIR=%2$s/%1$s
                ETCD_LISTEN_CLIENT_URLS=%3$s
                ETCD_ADVERTISE_CLIENT_URLS=%3$s
                ETCD_LISTEN_PEER_URLS=%4$s
                ETCD_INITIAL_ADVERTISE_PEER_URLS=%4$s
                ETCD_INITIAL_CLUSTER=%5$s
                ETCD_INITIAL_CLUSTER_STATE=%6$s
                """
                        .formatted(
                                server.name(),
                                home,
                                server.clientUrl(),
                                server.peerUrl(),
                                all.stream()
                                        .map(one -> one.name() + "=" + one.peerUrl())
                                        .collect(Collectors.joining(",")),
                                state));
    }

    private Process start(Server server) throws IOException {
        processes.add(
                new ProcessBuilder(
                                "sh",
                                "-ac",
                                ". $0.env; exec etcd >>$0.log 2>&1",
                                home.resolve(server.name()).toString())
                        .start());
        return processes.getLast();
    }

    private Session session() {
        Console console =
                new Console(new BufferedReader(Reader.nullReader()), System.out, System.err, false);
        return new Kumkictl(
                        new Surroundings(
                                console,
                                Map.of(),
                                Clock.systemUTC(),
                                Thread::sleep,
                                new Random(1),
                                (_, _, _, _) -> {
                                    throw new AssertionError("no store is needed");
                                },
                                home))
                .session();
    }
}
