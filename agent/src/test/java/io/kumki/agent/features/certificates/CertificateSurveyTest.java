package io.kumki.agent.features.certificates;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.Configs;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.merge.EffectiveConfig;
import io.kumki.common.tls.CertificateInUse;
import io.kumki.common.tls.CertificateReport;
import io.kumki.common.tls.CertificateUse;
import io.kumki.common.tls.TestKeys;
import io.kumki.dcs.FreePort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The report of a member whose PostgreSQL, pooler and etcd don't listen. */
class CertificateSurveyTest {

    @TempDir Path directory;

    @BeforeEach
    void makeCertificate() throws Exception {
        new TestKeys(directory).certificate("n1", "n1", "-newkey", "rsa:2048");
    }

    @ParameterizedTest
    @CsvSource({
        "false, false, UNREACHABLE etcd",
        "false, true, UNREACHABLE etcd",
        "true, false, UNREACHABLE etcd",
        "true, true, 'UNREACHABLE postgres, UNREACHABLE pooler, UNREACHABLE etcd'"
    })
    void aClosedLocalPortCountsOnlyAfterItsProgramHadTimeToStart(
            boolean serverRuns, boolean settled, String expected) throws Exception {
        CertificateReport report = new CertificateSurvey().look(setup(), serverRuns, settled);

        assertThat(problems(report)).isEqualTo(expected);
        assertThat(report.certificates())
                .filteredOn(one -> one.use() == CertificateUse.POSTGRES)
                .extracting(CertificateInUse::where)
                .containsExactly(directory.resolve("n1.crt").toString());
    }

    @Test
    void aMissingFileCountsBeforeTheServerRuns() throws Exception {
        Files.delete(directory.resolve("n1.crt"));

        assertThat(problems(new CertificateSurvey().look(setup(), false, false)))
                .isEqualTo("UNREADABLE postgres, UNREACHABLE etcd");
    }

    private TlsSetup setup() throws Exception {
        NodeConfig node =
                Configs.readingWith(
                                """
                                etcd3: {protocol: https, hosts: ['127.0.0.1:%2$d']}
                                pgbouncer: {enabled: true, listen: '127.0.0.1:%3$d'}
                                postgresql:
                                  listen: 127.0.0.1:%4$d
                                  parameters: {ssl: 'on', ssl_cert_file: %1$s/n1.crt, ssl_key_file: %1$s/n1.key}
                                """
                                        .formatted(
                                                directory,
                                                FreePort.next(),
                                                FreePort.next(),
                                                FreePort.next()))
                        .config();
        PostgresConfig postgres = EffectiveConfig.merge(node, Map.of()).postgres();
        return new TlsSetup(node, postgres, postgres.parameters());
    }

    private static String problems(CertificateReport report) {
        return report.problems().stream()
                .map(problem -> problem.kind() + " " + problem.use().label())
                .collect(Collectors.joining(", "));
    }
}
