package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.common.sql.Sql;
import io.kumki.common.tls.Pem;
import io.kumki.common.tls.ServedChain;
import io.kumki.dcs.TimeLimit;
import io.kumki.health.Finding;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A real cluster from the files of {@code kumkictl init}. The part with systemd is in {@code
 * tools/test/package-init}.
 */
class GeneratedClusterIT {

    private static final Duration LIMIT = Duration.ofSeconds(90);

    private final Path home;
    private final Path directory;
    private final List<GeneratedMachine> machines;
    private final GeneratedMachine first;

    GeneratedClusterIT(@TempDir Path home) {
        this.home = home;
        directory = home.resolve("shop");
        machines = Stream.of(1, 2, 3).map(number -> new GeneratedMachine(number, home)).toList();
        first = machines.getFirst();
    }

    @AfterEach
    void stop() {
        machines.forEach(GeneratedMachine::stop);
    }

    @Test
    void startsSecurelyAndKeepsItsSessionsInARenewal() throws Exception {
        start();

        Await.until(
                "the first backup",
                LIMIT,
                () -> Files.exists(home.resolve("backups/backup/shop/latest")),
                first.node::logTail);
        assertThat(home.resolve("backups/backup/shop/backup.info"))
                .content(StandardCharsets.ISO_8859_1)
                .startsWith("Salted__");
        assertThat(writeToEtcd("etcd").exitCode()).isZero();
        assertThat(writeToEtcd("node").exitCode())
                .as("with a certificate of the clients' CA")
                .isNotZero();

        try (Connection direct = connect("DIRECT_JDBC_URL");
                Connection pooled = connect("POOLER_JDBC_URL")) {
            assertThat(Sql.value(direct, "SHOW synchronous_standby_names").orElseThrow())
                    .contains("pg-");
            renew();
            for (Connection session : List.of(direct, pooled)) {
                assertThat(Sql.value(session, "SELECT current_user || ' ' || pg_is_in_recovery()"))
                        .contains("app false");
            }
        }
        // an agent's last look at its ports may be from before its server's start
        Await.untilAsserted(
                "a current report on the certificates",
                LIMIT,
                () ->
                        assertThat(kumkictl("doctor -f json --skip " + otherChecks()))
                                .isEqualToIgnoringWhitespace("[]"),
                first.node::logTail);
    }

    private static String otherChecks() {
        return EnumSet.complementOf(EnumSet.of(Finding.Check.security, Finding.Check.certificates))
                .stream()
                .map(String::valueOf)
                .collect(Collectors.joining(","));
    }

    private void start() throws IOException {
        kumkictl(
                "init shop %s --pooler transaction --backups %s --directory %s"
                        .formatted(
                                machines.stream()
                                        .map(machine -> machine.node.name + "=" + machine.address)
                                        .collect(Collectors.joining(" ")),
                                Files.createDirectory(home.resolve("backups")),
                                directory));
        for (GeneratedMachine machine : machines) {
            machine.install(directory);
            machine.startEtcd();
            machine.startAgent();
        }
        kumkictl("wait --members 3 --timeout " + TimeLimit.scaled(LIMIT).toSeconds());
    }

    private void renew() throws Exception {
        String old = Files.readString(first.tls("node.crt"));
        kumkictl("certificates renew --directory " + directory);
        for (GeneratedMachine machine : machines) {
            machine.install(directory);
            TestNode.signal("HUP", machine.node.agentPid());
        }
        assertThat(first.tls("node.crt")).content().isNotEqualTo(old);
        for (String port : List.of("2379", "8008", "5432", "6432")) {
            X509Certificate renewed =
                    Pem.certificates(
                                    Files.readString(
                                            first.tls(
                                                    port.equals("2379") ? "etcd.crt" : "node.crt")))
                            .getFirst();
            Await.until(
                    "the new certificate at " + port,
                    LIMIT,
                    () -> served(port).contains(renewed),
                    first.node::logTail);
        }
    }

    private List<X509Certificate> served(String standardPort) throws IOException {
        int port = Objects.requireNonNull(GeneratedMachine.PORTS.get(standardPort));
        return standardPort.matches("5432|6432")
                ? ServedChain.ofPostgres(first.address, port, LIMIT)
                : ServedChain.of(first.address, port, Optional.empty(), LIMIT);
    }

    private Tools.Result writeToEtcd(String pair) {
        return Tools.run(
                LIMIT,
                List.of(
                        "etcdctl",
                        GeneratedMachine.withTestPorts(
                                "--endpoints=https://" + first.address + ":2379"),
                        "--cacert=" + first.tls("etcd-ca.crt"),
                        "--cert=" + first.tls(pair + ".crt"),
                        "--key=" + first.tls(pair + ".key"),
                        "put",
                        "test",
                        "1"));
    }

    private Connection connect(String variable) throws SQLException {
        String url =
                GeneratedMachine.withTestPorts(clientVariable(variable))
                        .replace("ca.crt", directory + "/clients/ca.crt");
        return DriverManager.getConnection(url, "app", clientVariable("PGPASSWORD"));
    }

    private String clientVariable(String name) {
        return Tools.run(
                        LIMIT,
                        List.of(
                                "sh",
                                "-c",
                                ". $0/clients/connections.env; printf %s \"$" + name + "\"",
                                directory.toString()))
                .output();
    }

    private String kumkictl(String words) {
        return InProcessCtl.run(first.node.config(), 0, words);
    }
}
