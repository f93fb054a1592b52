package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.common.sql.Sql;
import io.kumki.common.tls.ServedChain;
import io.kumki.common.tls.TestKeys;
import io.kumki.dcs.FreePort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The files lie behind a symbolic link that is switched, as in a Kubernetes Secret. */
@Tag("release")
class CertificateRenewalIT {

    private final int poolerPort = FreePort.next();

    @Test
    void allPortsTakeARenewedPairAndRefuseAMismatchedOne() throws Exception {
        try (TestCluster cluster = TestCluster.prepare(1, TestCluster.Settings.USUAL)) {
            TestNode node = cluster.nodes.getFirst();
            TestKeys keys = new TestKeys(cluster.home().resolve("keys"));
            keys.certificate("old", "old", "-newkey", "rsa:2048")
                    .certificate("new", "new", "-newkey", "rsa:2048");
            mount(keys, "old", "old");
            String yaml = withTls(cluster.yaml(node), keys);
            node.writeConfig(yaml);
            node.asksOverTls(keys.context("old"));
            node.start();
            cluster.awaitHealthy();
            awaitReported(node, "CN=old");
            node.execute("CREATE ROLE app LOGIN PASSWORD '" + TestNode.PASSWORD + "'");
            // PgBouncer shows its certificate before it can look up passwords
            Await.until(
                    "a login through the pooler",
                    TestCluster.HEALTHY,
                    () -> PooledCluster.refusal(poolerPort, "postgres", "app", "").isEmpty(),
                    node::logTail);
            try (Connection direct = node.connect();
                    Connection pooled =
                            TestPoolers.connect(
                                    poolerPort, "postgres", "app", "&sslmode=require")) {
                node.writeConfig(new YamlFile(yaml).set("postgresql.parameters.ssl", false).text());

                mount(keys, "new", "old");
                Await.until(
                        "the refusal",
                        TestCluster.HEALTHY,
                        () ->
                                metric(node, "files_refused")
                                                .anyMatch(line -> line.endsWith(" 1.0"))
                                        && node.logText().contains("changed TLS files are refused"),
                        node::logTail);
                assertThat(shown(node)).containsOnly("CN=old");
                awaitFinding(node, true);

                mount(keys, "new", "new");
                awaitReported(node, "CN=new");
                assertThat(shown(node)).containsOnly("CN=new");
                awaitFinding(node, false);
                assertThat(metric(node, "files_refused"))
                        .singleElement()
                        .asString()
                        .endsWith(" 0.0");
                assertThat(Sql.textRows(direct, "SHOW ssl"))
                        .isEqualTo(Sql.textRows(pooled, "SELECT 'on'"));
            }
            assertThat(node.logText()).doesNotContain("REST API reopened");
        }
    }

    private String withTls(String yaml, TestKeys keys) {
        String files = keys.file("current/tls");
        return new YamlFile(yaml)
                        .setAll(
                                "restapi",
                                "{certfile: %1$s.crt, keyfile: %1$s.key, cafile: %2$s}"
                                        .formatted(files, keys.file("ca.crt")))
                        .setAll(
                                "postgresql.parameters",
                                "{ssl: true, ssl_cert_file: %1$s.crt, ssl_key_file: %1$s.key}"
                                        .formatted(files))
                        .text()
                + "\npgbouncer: {enabled: true, listen: '127.0.0.1:"
                + poolerPort
                + "'}\n";
    }

    private static void mount(TestKeys keys, String certificate, String key) throws IOException {
        Path directory = Files.createDirectory(Path.of(keys.file(certificate + "-" + key)));
        Files.copy(Path.of(keys.file(certificate + ".crt")), directory.resolve("tls.crt"));
        Files.copy(Path.of(keys.file(key + ".key")), directory.resolve("tls.key"));
        Files.move(
                Files.createSymbolicLink(Path.of(keys.file("next")), directory),
                Path.of(keys.file("current")),
                StandardCopyOption.ATOMIC_MOVE);
    }

    private static void awaitFinding(TestNode node, boolean present) {
        Await.until(
                "the verdict on the files",
                TestCluster.HEALTHY,
                () ->
                        node.json("/verdict")
                                        .required("findings")
                                        .toString()
                                        .contains("can't be used")
                                == present,
                () -> node.json("/verdict").toString());
    }

    private static void awaitReported(TestNode node, String subject) {
        Await.until(
                subject + " on three ports",
                TestCluster.HEALTHY,
                () ->
                        metric(node, "expiry_timestamp_seconds")
                                        .filter(line ->
                                                line.contains(subject)
                                                        && line.contains("127.0.0.1:"))
                                        .count()
                                == 3,
                node::logTail);
    }

    private static Stream<String> metric(TestNode node, String name) {
        return node.send("GET", "/metrics", "")
                .orElseThrow()
                .body()
                .lines()
                .filter(line -> line.startsWith("kumki_certificate_" + name));
    }

    private Stream<String> shown(TestNode node) throws IOException {
        return Stream.of(
                        ServedChain.of(
                                "127.0.0.1", node.restPort, Optional.empty(), TestCluster.HEALTHY),
                        ServedChain.ofPostgres("127.0.0.1", node.pgPort, TestCluster.HEALTHY),
                        ServedChain.ofPostgres("127.0.0.1", poolerPort, TestCluster.HEALTHY))
                .map(chain -> chain.getFirst().getSubjectX500Principal().getName());
    }
}
