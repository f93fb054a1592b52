package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.postgres.InstalledPostgres;
import io.kumki.common.tls.TestKeys;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/**
 * Two nodes whose servers let nobody in without a client certificate: superuser, standby and
 * rewinder each show one of their own, with keys in three forms. The agents, too, answer only each
 * other and clients with a certificate. The servers publish a short IPv6 address.
 */
class TlsIT {

    @Test
    void rolesWithoutPasswordsRunAClusterByTheirCertificates() throws Exception {
        try (TestCluster cluster = TestCluster.prepare(2, TestCluster.Settings.USUAL)) {
            TestKeys keys = keys(cluster);
            for (TestNode node : cluster.nodes) {
                node.writeConfig(restByCertificate(byCertificate(cluster.yaml(node), keys), keys));
                node.set("postgresql.listen", "'::1,127.0.0.1:" + node.pgPort + "'");
                node.set("postgresql.connect_address", "'[::1]:" + node.pgPort + "'");
                node.asksOverTls(keys.context("postgres"));
                node.jdbcOptions =
                        "&sslmode=verify-full&sslfactory=io.kumki.common.tls.LibpqTls"
                                + "&sslrootcert=%s&sslcert=%s&sslkey=%s"
                                        .formatted(
                                                keys.file("ca.crt"),
                                                keys.file("postgres.crt"),
                                                keys.file("postgres.key"));
                node.start();
            }
            cluster.awaitHealthy();
            TestNode first = cluster.leader();
            // on a busy machine, the first handshake can take longer than the leader waits
            AtomicReference<String> answer = new AtomicReference<>("");
            Await.until(
                    "the leader reaches the candidate",
                    Duration.ofSeconds(30),
                    () -> {
                        answer.set(switchover(first, cluster.others(first).getFirst()));
                        return !String.valueOf(answer.get()).contains("no good candidates");
                    },
                    cluster::describe);
            assertThat(answer.get()).contains("Successfully switched over");
            cluster.awaitHealthy();
            TestNode old = cluster.leader();
            TestNode next = cluster.others(old).getFirst();

            assertThatThrownBy(() -> byPassword(old)).hasMessageContaining("client certificate");
            assertThat(
                            old.query(
                                    "SELECT string_agg(DISTINCT usename || ssl || client_dn, ' '"
                                            + " ORDER BY usename || ssl || client_dn)"
                                            + " FROM pg_stat_activity JOIN pg_stat_ssl USING (pid)"))
                    .isEqualTo("postgrestrue/CN=postgres replicatortrue/CN=replicator");

            cluster.killAndExpire(old);
            cluster.awaitLeaderOtherThan(old, Duration.ofSeconds(60));
            diverge(old);
            old.start();
            cluster.awaitHealthy();
            assertThat(cluster.leader()).isSameAs(next);
            assertThat(old.logText()).contains("rewound to").doesNotContain("creating replica\"");
            assertThat(Files.readString(next.data().resolve("log/server.log")))
                    .contains("connection authenticated: identity=\"CN=rewinder\"");
        }
    }

    private static TestKeys keys(TestCluster cluster) {
        TestKeys keys = new TestKeys(cluster.home().resolve("keys"));
        keys.certificate("server", "server", "-newkey", "rsa:2048")
                .certificate("postgres", "postgres", "-newkey", "rsa:2048")
                .certificate("replicator", "replicator", "-newkey", "rsa:2048")
                .certificate(
                        "rewinder",
                        "rewinder",
                        "-newkey",
                        "ec",
                        "-pkeyopt",
                        "ec_paramgen_curve:prime256v1");
        keys.openssl(
                "rsa",
                "-traditional",
                "-in",
                keys.file("postgres.key"),
                "-out",
                keys.file("postgres.pkcs1"));
        keys.openssl(
                "pkcs8",
                "-topk8",
                "-passout",
                "pass:key's pass",
                "-in",
                keys.file("replicator.key"),
                "-out",
                keys.file("replicator.locked"));
        keys.openssl("ec", "-in", keys.file("rewinder.key"), "-out", keys.file("rewinder.sec1"));
        keys.revocationList();
        return keys;
    }

    private static String switchover(TestNode leader, TestNode candidate) {
        return leader.send(
                        "POST",
                        "/switchover",
                        "{\"leader\": \"%s\", \"candidate\": \"%s\"}"
                                .formatted(leader.name, candidate.name))
                .map(HttpResponse::body)
                .orElse("no answer");
    }

    /** The key is locked, and a member calls as a client with what it serves with. */
    private static String restByCertificate(String yaml, TestKeys keys) {
        return new YamlFile(yaml)
                        .set("restapi.certfile", keys.file("server.crt"))
                        .set("restapi.keyfile", keys.file("server.key"))
                        .set("restapi.cafile", keys.file("ca.crt"))
                        .set("restapi.verify_client", "required")
                        .text()
                + "\nctl: {certfile: %s, keyfile: %s, keyfile_password: \"key's pass\"}\n"
                        .formatted(keys.file("replicator.crt"), keys.file("replicator.locked"));
    }

    private static String byCertificate(String yaml, TestKeys keys) {
        String tls = "sslmode: verify-full, sslrootcert: %s, ".formatted(keys.file("ca.crt"));
        return new YamlFile(yaml)
                .set(
                        "postgresql.authentication.superuser",
                        "{username: postgres, %ssslcert: %s, sslkey: %s, sslcrl: %s}"
                                .formatted(
                                        tls,
                                        keys.file("postgres.crt"),
                                        keys.file("postgres.pkcs1"),
                                        keys.file("ca.crl")))
                .set(
                        "postgresql.authentication.replication",
                        "{username: replicator, %ssslcert: %s, sslkey: %s, sslpassword: \"key's pass\", gssencmode: disable}"
                                .formatted(
                                        tls,
                                        keys.file("replicator.crt"),
                                        keys.file("replicator.locked")))
                .set(
                        "postgresql.authentication.rewind",
                        "{username: rewinder, %ssslcert: %s, sslkey: %s, channel_binding: disable}"
                                .formatted(
                                        tls, keys.file("rewinder.crt"), keys.file("rewinder.sec1")))
                .set(
                        "postgresql.pg_hba",
"""
- hostssl all postgres 127.0.0.1/32 cert
- hostssl all postgres,rewinder ::1/128 cert
- hostssl replication replicator ::1/128 cert
""")
                .setAll(
                        "postgresql.parameters",
"""
ssl: true
ssl_ca_file: %s
ssl_cert_file: %s
ssl_key_file: %s
logging_collector: true
log_connections: true
log_filename: server.log
"""
                                .formatted(
                                        keys.file("ca.crt"),
                                        keys.file("server.crt"),
                                        keys.file("server.key")))
                .text();
    }

    private static void byPassword(TestNode node) throws SQLException {
        DriverManager.getConnection(
                        "jdbc:postgresql://127.0.0.1:" + node.pgPort + "/postgres?sslmode=require",
                        "postgres",
                        TestNode.PASSWORD)
                .close();
    }

    /** Writes to the dead primary what nobody got. */
    static void diverge(TestNode node) throws Exception {
        node.awaitEndOfKilledServer();
        Process single =
                new ProcessBuilder(
                                InstalledPostgres.BIN + "/postgres",
                                "--single",
                                "-D",
                                node.data().toString(),
                                "postgres")
                        .redirectErrorStream(true)
                        .start();
        try (var input = single.getOutputStream()) {
            input.write(
                    "CREATE TABLE of_nobody AS SELECT generate_series(1, 1000)\n"
                            .getBytes(StandardCharsets.US_ASCII));
        }
        String said = new String(single.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(single.waitFor()).as(said).isZero();
    }
}
